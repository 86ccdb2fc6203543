#include "core/state/reports/journal_report.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/state/reports/report_filter.h"
#include "core/state/runs/run_outcome.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/checksum.h"
#include "lib/base/try.h"
#include "storage/store/keys.h"

namespace dkron::state {
namespace {

// One attempt does not show the result of its run. An unfinished one may not have started.
store::ReportedLaunch launch_in_journal(const model::KnownRun& run, const std::string& job) {
  store::ReportedLaunch launch;
  launch.set_uid(run.key.uid);
  launch.set_job(job);
  launch.mutable_run()->set_group(run.key.group);
  launch.mutable_run()->set_is_uncertain(run.lost || run.started_at.is_zero());
  if (run.origin.root_uid != 0) {
    launch.mutable_root()->set_uid(run.origin.root_uid);
    launch.mutable_root()->set_group(run.origin.root_group);
  } else if (!run.scheduled_at.is_zero()) {
    model::set_time(launch.mutable_scheduled_at(), run.scheduled_at);
  }
  return launch;
}

store::ReportedRun run_in_journal(const model::KnownRun& known, const std::string& job,
                                  const std::string& node) {
  store::ReportedRun run;
  run.set_uid(known.key.uid);
  run.set_job(job);
  run.set_group(known.key.group);
  run.set_lacks_values(known.has_values);
  const bool is_step = known.origin.root_uid != 0;
  if (is_step || known.origin.cause == model::RunOrigin::Cause::Schedule) {
    run.mutable_root()->set_uid(is_step ? known.origin.root_uid : known.key.uid);
    run.mutable_root()->set_group(is_step ? known.origin.root_group : known.key.group);
  }
  auto& attempt = *run.add_attempts();
  attempt.set_output(std::string(kUnreportedOutput));
  store::Execution& row = *attempt.mutable_row();
  row.set_group(known.key.group);
  row.set_node(node);
  row.set_attempt(known.key.attempt);
  row.set_target_number(known.origin.target_number);
  row.set_root_group(known.origin.root_group);
  row.set_is_backfill(known.origin.cause == model::RunOrigin::Cause::Backfill);
  if (!known.scheduled_at.is_zero() && known.origin.root_uid == 0)
    model::set_time(row.mutable_scheduled_at(), known.scheduled_at);
  model::set_time(row.mutable_started_at(), known.started_at);
  model::set_time(row.mutable_finished_at(), known.finished_at);
  row.set_success(known.success);
  row.set_lost(known.lost);
  row.set_output_bytes(kUnreportedOutput.size());
  if (known.exit_code) row.set_exit_code(*known.exit_code);
  row.set_http_status(known.http_status);
  return run;
}

// A recovery can rename a server, which keeps its journal.
Result<bool> is_recorded_under_other_name(const store::Reader& reader, const model::KnownRun& run,
                                          const std::string& node) {
  if (run.finished_at.is_zero()) return false;
  DK_ASSIGN(const auto attempts, read_attempts(reader, run.key.uid, run.key.group));
  return std::ranges::any_of(attempts, [&](const store::Execution& row) {
    return row.node() != node && row.attempt() == run.key.attempt &&
           model::get_time(row.started_at()) == run.started_at &&
           model::get_time(row.finished_at()) == run.finished_at;
  });
}

// The runs that a restore before the lost history has undone may have been repaired since, so they
// must not come back. Returns the end of that restore, or zero.
Result<Instant> find_end_of_undone_runs(const store::Reader& reader) {
  DK_ASSIGN(const auto lost, find_lost_history(reader));
  DK_ASSIGN(const auto restore, read_restore(reader));
  const Instant end = model::get_time(restore.decided_until());
  return lost && end <= lost->since && end < lost->recovered_at ? end : Instant();
}

// A little below what a node remembers (node::EndedRuns), since canceled attempts count there too.
constexpr std::size_t kFullJournalRuns = 30'000;
// Between the clocks of a node and of the lost leader.
constexpr Duration kJournalClockMargin = seconds(5);

bool is_of_lost_history(const LostHistory& lost, const model::KnownRun& run) {
  const Instant launched_at = Instant::from_unix_nanos(run.key.group);
  return launched_at <= std::max(lost.until, lost.recovered_at) &&
         (run.finished_at.is_zero() || run.finished_at > lost.since - kJournalClockMargin);
}

// Whether the list of owed work reflects the attempt.
Result<bool> is_taken_in(const store::Reader& reader, const store::JobState& job,
                         const model::KnownRun& run, const std::string& node) {
  using Cause = model::RunOrigin::Cause;
  const Cause cause = run.origin.cause;
  const bool has_root = run.origin.root_uid != 0;
  const bool is_manual = cause == Cause::Manual || cause == Cause::ManualWithInputs;
  const bool has_time = !run.scheduled_at.is_zero();
  if (is_manual && !has_time && !has_root) return true;
  // A journal does not show which steps a backfill or a replay included.
  if ((is_manual || cause == Cause::Backfill) && (has_root || !job.dependent_jobs().empty()))
    return false;
  if (has_root) {
    DK_ASSIGN(const bool is_known, has_run(reader, run.origin.root_uid, run.origin.root_group));
    if (!is_known) return false;
  } else if (cause == Cause::Schedule && run.key.attempt == 1) {
    DK_ASSIGN(const bool is_new, is_new_launch(reader, launch_in_journal(run, job.name())));
    if (!is_new) return true;
  }
  DK_ASSIGN(const auto attempts, read_attempts(reader, run.key.uid, run.key.group));
  DK_ASSIGN(const auto open,
            read_message<store::OpenGroup>(reader, store::keys::group(run.key.uid, run.key.group)));
  const auto is_same = [&](const auto& one) {
    return one.attempt() == run.key.attempt &&
           (one.node() == node ||
            (one.has_started_at() && model::get_time(one.started_at()) == run.started_at));
  };
  return std::ranges::any_of(attempts, is_same) || std::ranges::any_of(open.targets(), is_same);
}

}  // namespace

std::optional<store::RecordJournalsCommand::Journal> describe_journal(
    const LostHistory& lost, const RunTarget& node, const std::vector<model::KnownRun>& runs) {
  Instant last_launch;
  bool reaches_back = runs.size() < kFullJournalRuns;
  for (const model::KnownRun& run : runs) {
    const Instant launched_at = Instant::from_unix_nanos(run.key.group);
    if (launched_at <= lost.recovered_at) last_launch = std::max(last_launch, launched_at);
    reaches_back |= !run.finished_at.is_zero() && run.finished_at <= lost.since;
  }
  if (!reaches_back) return std::nullopt;
  store::RecordJournalsCommand::Journal journal;
  journal.set_node(node.node);
  journal.set_id(node.journal);
  if (!last_launch.is_zero()) model::set_time(journal.mutable_last_launch(), last_launch);
  return journal;
}

Result<std::optional<store::RecordJournalsCommand::Journal>> describe_reported_journal(
    const store::Reader& reader, const RunTarget& node, const std::vector<model::KnownRun>& runs) {
  DK_ASSIGN(auto lost, find_lost_history(reader));
  DK_ASSIGN(const auto unreported,
            find_message<store::RosterNode>(reader, unreported_key(node.node, node.journal)));
  if (!lost || !unreported) return std::nullopt;
  if (unreported->has_until()) lost->since = Instant::from_unix(0);
  auto journal = describe_journal(*lost, node, runs);
  if (!journal) return std::nullopt;
  std::set<std::uint64_t> unclear;
  for (const model::KnownRun& run : runs) {
    const std::uint64_t root = run.origin.root_uid != 0 ? run.origin.root_uid : run.key.uid;
    if (!is_of_lost_history(*lost, run) || unclear.contains(root)) continue;
    DK_ASSIGN(const auto job,
              find_message<store::JobState>(reader, store::keys::state(run.key.uid)));
    if (!job || checksum64(job->name()) != run.job) continue;
    DK_ASSIGN(const bool is_clear, is_taken_in(reader, *job, run, node.node));
    if (!is_clear) unclear.insert(root);
  }
  journal->mutable_unclear_jobs()->Assign(unclear.begin(), unclear.end());
  return journal;
}

Result<std::vector<store::ReportRunsCommand>> plan_journal_report(
    const store::Reader& reader, const std::string& node, const std::vector<model::KnownRun>& runs,
    Instant now) {
  store::ReportRunsCommand all;
  bool is_complete = true;
  DK_ASSIGN(const Instant undone_until, find_end_of_undone_runs(reader));
  for (const model::KnownRun& run : runs) {
    if (Instant::from_unix_nanos(run.key.group) <= undone_until) continue;
    DK_ASSIGN(const auto job, reader.get(store::keys::name_of(run.key.uid)));
    const bool has_result = !run.finished_at.is_zero();
    if (!job || checksum64(*job) != run.job) continue;
    // A journal keeps an attempt that never started as a failure.
    DK_ASSIGN(const auto recorded, read_message<store::Execution>(
                                       reader, store::keys::execution(run.key.uid, run.key.group,
                                                                      node, run.key.attempt)));
    DK_ASSIGN(const bool is_renamed, is_recorded_under_other_name(reader, run, node));
    if (recorded.never_started() || is_renamed) continue;
    *all.add_launches() = launch_in_journal(run, *job);
    if (has_result) *all.add_runs() = run_in_journal(run, *job, node);
    if (!run.started_at.is_zero()) continue;
    DK_ASSIGN(const bool is_known, has_run(reader, run.key.uid, run.key.group));
    DK_ASSIGN(const auto open, read_message<store::OpenGroup>(
                                   reader, store::keys::group(run.key.uid, run.key.group)));
    is_complete = is_complete && is_known && !open.is_recalled();
  }
  DK_TRY(remove_known(reader, now, &all));

  std::vector<store::ReportRunsCommand> pages;
  const auto open_page = [&]() -> store::ReportRunsCommand& {
    if (pages.empty() ||
        pages.back().launches_size() + pages.back().runs_size() == kReportPageLimit) {
      pages.emplace_back().set_reporter(node);
      model::set_time(pages.back().mutable_now(), now);
    }
    return pages.back();
  };
  for (auto& launch : *all.mutable_launches()) *open_page().add_launches() = std::move(launch);
  for (auto& run : *all.mutable_runs()) *open_page().add_runs() = std::move(run);
  if (is_complete) open_page().set_is_last(true);
  return pages;
}

}  // namespace dkron::state
