// Recording the launches of a run report, and who has reported.
#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "core/state/cluster/run_reports.h"
#include "core/state/index/due_index.h"
#include "core/state/machine.h"
#include "core/state/owed/rules.h"
#include "core/state/pipelines/rules.h"
#include "core/state/reports/report_filter.h"
#include "core/state/reports/rules.h"
#include "core/state/runs/ledger_notes.h"
#include "core/state/runs/rules.h"
#include "core/state/runs/scheduled_time.h"
#include "core/state/views.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

constexpr int kReportingServersLimit = 64;

// Keeps the newest ones, once the limit is exceeded by a quarter.
Result<void> trim_reported_times(Txn& txn, std::uint64_t uid, store::LedgerNotes* notes) {
  if (notes->reported_times() <= kReportedTimesLimit + kReportedTimesLimit / 4) return {};
  const std::string rows = note_key(kReportedTimeRows, uid);
  std::uint32_t kept = 0;
  std::string last;
  DK_TRY(txn.batch().scan(rows, store::keys::end_of(rows), [&](std::string_view key, auto) {
    last = key;
    return ++kept < kReportedTimesLimit;
  }));
  if (kept > 0) txn.batch().erase_range(last + '\0', store::keys::end_of(rows));
  notes->set_reported_times(kept);
  return {};
}

Result<void> record_reported_time(Txn& txn, const store::ReportedLaunch& launch,
                                  store::JobState* state, store::LedgerNotes* notes) {
  const Instant time = model::get_time(launch.scheduled_at());
  if (!is_recalled_time(*state, time)) *state->mutable_recalled_until() = launch.scheduled_at();
  const std::string key = reported_time_key(launch.uid(), time);
  DK_ASSIGN(const auto known, txn.batch().get(key));
  if (!known) notes->set_reported_times(notes->reported_times() + 1);
  txn.put(key, launch.run());
  DK_TRY(note_reported_launch(txn, launch.uid(), time));
  if (launch.run().is_uncertain())
    return note_uncertain_times(txn, launch.uid(), launch.scheduled_at());
  // The ledger may have this run as lost.
  return call_hooks(&Hooks::start_reported, txn,
                    StartReport{launch.uid(), launch.run().group(), time, true});
}

Result<void> record_launches(Txn& txn, std::uint64_t uid,
                             const std::vector<const store::ReportedLaunch*>& launches,
                             const store::Time& now) {
  DK_ASSIGN(auto job, txn.find_job(uid));
  if (!job) return {};
  store::JobState& state = job->state;
  DK_ASSIGN(auto notes, read_ledger_notes(txn.batch(), uid));
  for (const store::ReportedLaunch* launch : launches) {
    DK_ASSIGN(const bool is_new, is_new_launch(txn.batch(), *launch));
    if (!is_new || launch->job() != state.name()) continue;
    // A time far in the future was launched by a wrong clock.
    if (!launch->has_scheduled_at()) {
      remember_recalled_trigger(txn, launch->root(), launch->run().group(), now, &state);
    } else if (model::get_time(launch->scheduled_at()) <= model::get_time(now) + kClockBack) {
      DK_TRY(record_reported_time(txn, *launch, &state, &notes));
    }
  }
  DK_TRY(trim_reported_times(txn, uid, &notes));
  if (notes.reported_times() > 0) txn.put(note_key(kLedgerNotesRows, uid), notes);
  if (state.has_recalled_until())
    txn.publish(LaunchesReported{uid, model::get_time(state.recalled_until())});
  txn.put_state(job->definition, &state);
  return {};
}

// A committed launch is in the logs of a quorum, and a fenced server votes no more.
void add_reporting_server(const store::ReportRunsCommand& report, const store::Recovery& recovery,
                          store::RunReports* reports) {
  const auto is_missing = [reports](const std::string& server) {
    return !std::ranges::contains(reports->servers(), server);
  };
  if (is_missing(report.reporter()) && reports->servers_size() < kReportingServersLimit)
    reports->add_servers(report.reporter());
  const bool is_of_previous_epoch =
      raft::recovery_count(report.recovery_epoch()) + 1 >= raft::recovery_count(recovery.epoch());
  if (is_of_previous_epoch && !report.voters().empty() &&
      std::ranges::count_if(report.voters(), is_missing) <= report.voters_size() / 2)
    reports->set_is_complete(true);
}

Result<void> doubt_reported_times(Txn& txn, const store::ReportRunsCommand& report) {
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version < kReportedStepsVersion) return {};
  // The pipeline runs that finish must get their entries first.
  DK_TRY(advance_pipelines(txn));
  std::set<std::pair<std::uint64_t, Instant>> times;
  for (const store::ReportedRun& run : report.runs()) {
    if (run.attempts().empty()) continue;
    DK_ASSIGN(const auto pipeline, find_pipeline(txn.batch(), run.root()));
    times.emplace(run.has_root() ? run.root().uid() : run.uid(),
                  pipeline ? model::get_time(pipeline->scheduled_at())
                           : scheduled_time_of(run.attempts(0).row()));
  }
  for (const auto& [uid, time] : times) {
    if (!time.is_zero()) DK_TRY(doubt_reported_time(txn, uid, time));
  }
  return {};
}

void note_report_gaps(const store::ReportRunsCommand& report, store::RunReports* reports) {
  if (reports->covers_from_ns() == 0) return;
  std::set<std::uint64_t> jobs(reports->repaired_jobs().begin(), reports->repaired_jobs().end());
  jobs.insert(report.repaired_jobs().begin(), report.repaired_jobs().end());
  if (report.has_gaps() || jobs.size() > kRepairedJobsLimit) {
    reports->clear_covers_from_ns();
    jobs.clear();
  }
  reports->mutable_repaired_jobs()->Assign(jobs.begin(), jobs.end());
}

Result<Outcome> record_reporter(Txn& txn, const store::ReportRunsCommand& report) {
  store::ReportRunsAnswer answer;
  if (!report.is_fenced_server() && report.is_last())
    txn.batch().put(std::string(kReportedNodeRows) + report.reporter(), "");
  DK_ASSIGN(const auto recoveries, read_recoveries(txn.batch()));
  if (!report.is_fenced_server() || recoveries.list().empty()) return accept(answer);
  const store::Recovery& recovery = *recoveries.list().rbegin();
  DK_ASSIGN(auto reports, txn.read<store::RunReports>(kRunReportsKey));
  if (report.recovery_epoch() == recovery.old_epoch()) answer.set_since_ns(reports.since_ns());
  if (!report.is_last()) return accept(answer);
  const bool was_complete = reports.is_complete();
  add_reporting_server(report, recovery, &reports);
  if (!was_complete) note_report_gaps(report, &reports);
  txn.put(kRunReportsKey, reports);
  if (was_complete || !reports.is_complete()) return accept(answer);
  DK_TRY(resolve_all_doubt(txn, model::get_time(report.now())));
  return accept(answer);
}

// The newest scheduled time up to `until` that has an outcome, or an earlier one. Among very many
// jobs, those that are not due for long are not read.
Result<Instant> find_decided_time(const store::Reader& reader, ClusterVersion version,
                                  Instant until) {
  const std::size_t least_skipped = version >= kReportedStepsVersion ? 16'384 : SIZE_MAX;
  Instant newest = Instant::from_unix(0);
  const auto add = [&](std::string_view, const store::JobState& job) {
    const Instant decided = model::get_time(job.last_instant());
    if (decided <= until) newest = std::max(newest, decided);
    return true;
  };
  DK_ASSIGN(const auto jobs, split_by_due_time(reader, until + hours(24), least_skipped));
  if (jobs.later == 0) DK_TRY(scan_prefix<store::JobState>(reader, "s/", add));
  for (const std::uint64_t uid : jobs.soon) {
    DK_ASSIGN(const auto job, read_message<store::JobState>(reader, store::keys::state(uid)));
    add({}, job);
  }
  return newest;
}

// The old servers of this recovery know nothing of what earlier ones have launched up to this time.
Result<Instant> find_end_of_earlier_losses(const store::Reader& reader) {
  DK_ASSIGN(const auto recoveries, read_recoveries(reader));
  DK_ASSIGN(const auto scheduler, read_scheduler(reader));
  const auto& list = recoveries.list();
  Instant end = std::max(model::get_time(scheduler.takeover_at()), Instant::from_unix_nanos(1));
  if (list.size() < 2) return end;
  const Instant previous = model::get_time(list[list.size() - 2].at());
  const bool is_still_paused =
      scheduler.has_pause() && model::get_time(scheduler.pause().since()) <= previous;
  return std::max(end, is_still_paused ? model::get_time(list.rbegin()->at()) : previous);
}

}  // namespace

Result<void> prepare_report_runs(const PrepareContext& context, store::ReportRunsCommand* command) {
  if (command->reporter().empty()) return invalid("the report does not name its node");
  if (command->launches_size() + command->runs_size() > kReportPageLimit)
    return invalid("a report may have at most " + std::to_string(kReportPageLimit) + " runs");
  model::set_time(command->mutable_now(), context.now);
  return remove_known(context.reader, context.now, command);
}

Result<Outcome> apply_report_runs(Txn& txn, const store::ReportRunsCommand& command) {
  std::map<std::uint64_t, std::vector<const store::ReportedLaunch*>> by_job;
  for (const store::ReportedLaunch& launch : command.launches())
    by_job[launch.uid()].push_back(&launch);
  for (const auto& [uid, launches] : by_job)
    DK_TRY(record_launches(txn, uid, launches, command.now()));
  for (const store::ReportedRun& run : command.runs())
    DK_TRY(record_reported_run(txn, command, run));
  DK_TRY(doubt_reported_times(txn, command));
  for (const store::ReportedBackfill& backfill : command.backfills())
    DK_TRY(record_reported_backfill(txn, command, backfill));
  return record_reporter(txn, command);
}

Result<void> expect_run_reports(Txn& txn, const store::Recovery& recovery) {
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version < kRunReportsVersion) return {};
  DK_ASSIGN(const Instant decided_until,
            find_decided_time(txn.batch(), version, model::get_time(recovery.at())));
  Instant since = decided_until;
  DK_TRY(scan_prefix<store::OpenGroup>(txn.batch(), "g/", [&](auto, const store::OpenGroup& run) {
    since = std::min(since, Instant::from_unix_nanos(run.group()));
    return true;
  }));
  store::RunReports reports;
  reports.set_since_ns(std::max(since - kClockBack, Instant::from_unix(0)).unix_nanos());
  if (version >= kReportedStepsVersion) {
    DK_ASSIGN(const Instant from, find_end_of_earlier_losses(txn.batch()));
    reports.set_covers_from_ns(from.unix_nanos());
    DK_ASSIGN(const auto earlier, txn.read<store::RunReports>(kRunReportsKey));
    *reports.mutable_backfills() = earlier.backfills();
    DK_TRY(record_lost_history(txn, recovery, decided_until, from));
  }
  txn.put(kRunReportsKey, reports);
  txn.batch().erase_range(kReportedNodeRows, store::keys::end_of(kReportedNodeRows));
  return {};
}

}  // namespace dkron::state
