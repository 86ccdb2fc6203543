#include "core/state/reports/journal_report.h"

#include <algorithm>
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

}  // namespace

Result<std::vector<store::ReportRunsCommand>> plan_journal_report(
    const store::Reader& reader, const std::string& node, const std::vector<model::KnownRun>& runs,
    Instant now) {
  store::ReportRunsCommand all;
  bool is_complete = true;
  for (const model::KnownRun& run : runs) {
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
