#include "core/state/reports/fenced_report.h"

#include <algorithm>
#include <utility>

#include "core/state/backfill/backfill_rows.h"
#include "core/state/history/run_index.h"
#include "core/state/owed/owed_rows.h"
#include "core/state/pipelines/pipeline_rows.h"
#include "core/state/reports/report_filter.h"
#include "core/state/runs/open_run.h"
#include "core/state/runs/run_history.h"
#include "core/state/runs/run_outcome.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"

namespace dkron::state {
namespace {

// The first row with this prefix from `cursor` on, which moves past it.
template <class Row>
Result<std::optional<Row>> read_at_cursor(const store::Reader& reader, const std::string& prefix,
                                          std::string* cursor) {
  std::optional<Row> found;
  const std::string from = std::max(prefix, *cursor);
  DK_TRY(scan_rows<Row>(reader, from, store::keys::end_of(prefix), [&](auto key, Row row) {
    *cursor = std::string(key) + '\0';
    found = std::move(row);
    return false;
  }));
  return found;
}

store::ReportedLaunch launch_of_run(std::uint64_t uid, const std::string& job, std::int64_t group) {
  store::ReportedLaunch launch;
  launch.set_uid(uid);
  launch.set_job(job);
  launch.mutable_run()->set_group(group);
  return launch;
}

bool is_repair(store::OpenGroup::Kind kind, bool has_scheduled_time) {
  return kind == store::OpenGroup::BACKFILL ||
         (kind == store::OpenGroup::MANUAL && has_scheduled_time);
}

// A journal may report one of them as if it were the result of the run.
bool has_several_attempts(const store::OpenGroup& run) {
  return run.targets_size() > 1 || std::ranges::any_of(run.targets(), [](const auto& target) {
           return target.attempt() > 1 || target.phase() == store::Target::RETRY_PENDING;
         });
}

void add_open_attempts(const store::OpenGroup& open, store::ReportedRun* run) {
  for (int index = 0; index < open.targets_size(); ++index) {
    const store::Target& target = open.targets(index);
    if (target.phase() != store::Target::OPEN) continue;
    auto& attempt = *run->add_attempts();
    attempt.set_journal(target.journal());
    store::Execution& row = *attempt.mutable_row();
    row.set_group(open.group());
    row.set_node(target.node());
    row.set_attempt(target.attempt());
    row.set_target_number(target.number() != 0 ? target.number()
                                               : static_cast<std::uint32_t>(index + 1));
    if (target.has_started_at()) *row.mutable_started_at() = target.started_at();
  }
  *run->mutable_values() = open.step().produced();
}

Result<void> add_step_facts(const store::Reader& reader, const store::Execution& row,
                            store::ReportedRun* run) {
  const store::Root root = root_of(row);
  *run->mutable_root() = root;
  run->set_has_ended(true);
  DK_TRY(scan_rows<store::FollowUp>(
      reader, store::keys::follow_up(root.uid(), 0), store::keys::follow_up(root.uid(), INT64_MAX),
      [run](std::string_view, const store::FollowUp& pending) {
        if (pending.parent().uid() == run->uid() && pending.parent().group() == run->group())
          run->set_is_unfinished(true);
        return !run->is_unfinished();
      }));
  DK_ASSIGN(const auto step, read_message<store::PipelineStep>(reader, step_key(root, run->job())));
  run->set_lacks_values(step.group() != run->group());
  if (!run->lacks_values()) *run->mutable_values() = step.values();
  return {};
}

}  // namespace

Result<store::ReportRunsCommand> FencedReport::next_page() {
  DK_ASSERT(phase_ != Phase::Finished);
  store::ReportRunsCommand page;
  std::size_t bytes = 0;
  while (phase_ != Phase::Finished && bytes < kPageBytes &&
         page.launches_size() + page.runs_size() < kReportPageLimit) {
    if (!launches_.empty()) {
      bytes += launches_.front().ByteSizeLong();
      *page.add_launches() = std::move(launches_.front());
      launches_.pop_front();
    } else if (!runs_.empty()) {
      bytes += runs_.front().ByteSizeLong();
      *page.add_runs() = std::move(runs_.front());
      runs_.pop_front();
    } else if (backfill_) {
      bytes += backfill_->ByteSizeLong();
      *page.add_backfills() = *std::exchange(backfill_, std::nullopt);
    } else if (!groups_.empty()) {
      DK_ASSIGN(auto run, read_run(groups_.extract(groups_.begin()).value()));
      runs_.push_back(std::move(run));
    } else {
      const bool is_by_job = phase_ == Phase::Ledgers || phase_ == Phase::Results;
      DK_ASSIGN(const bool has_more, is_by_job ? read_next_job() : read_next_index_row());
      if (has_more) continue;
      phase_ = static_cast<Phase>(static_cast<int>(phase_) + 1);
      cursor_.clear();
    }
  }
  page.set_is_last(phase_ == Phase::Finished);
  if (page.is_last()) DK_TRY(add_gaps(&page));
  return page;
}

// The launch of a time that already has an outcome may be taken for the known one, and marks and
// dismissals are not reported at all.
Result<void> FencedReport::add_gaps(store::ReportRunsCommand* page) {
  DK_TRY(scan_prefix<store::OwedClosures>(
      reader_, std::string(kOwedClosureRows), [this](std::string_view key, const auto& closures) {
        if (std::ranges::any_of(closures.list(), [this](const auto& closure) {
              return index_time(model::get_time(closure.at())) >= since_ns_;
            }))
          repaired_.insert(store::keys::read_u64(key.substr(kOwedClosureRows.size())));
        return true;
      }));
  DK_ASSIGN(const auto index, read_message<store::RunIndexState>(reader_, kRunIndexKey));
  page->set_has_gaps(repaired_.size() > kRepairedJobsLimit ||
                     std::ranges::any_of(index.series(), [this](const auto& series) {
                       return series.complete_since() > since_ns_;
                     }));
  if (!page->has_gaps()) page->mutable_repaired_jobs()->Assign(repaired_.begin(), repaired_.end());
  return {};
}

Result<bool> FencedReport::read_next_job() {
  DK_ASSIGN(auto job, read_at_cursor<store::JobState>(reader_, "s/", &cursor_));
  if (!job) return false;
  job_ = std::move(*job);
  DK_TRY(phase_ == Phase::Ledgers ? read_launches() : read_groups());
  if (phase_ == Phase::Ledgers) DK_TRY(read_backfill());
  return true;
}

// The times of a catch-up are owed in any case.
Result<void> FencedReport::read_backfill() {
  DK_ASSIGN(auto backfill, find_backfill(reader_, job_.uid()));
  if (!backfill || backfill->status() != store::Backfill::RUNNING ||
      backfill->request().missed_only())
    return {};
  DK_ASSIGN(const auto times, read_backfill_times(reader_, job_.uid()));
  DK_ASSIGN(const auto runs, list_backfilled_runs(reader_, job_.uid()));
  std::vector<Instant> unfinished;
  for (std::size_t position = 0; position < times.size(); ++position) {
    const auto run = runs.find(times[position]);
    if (position >= backfill->launched() || (run != runs.end() && run->second.result().empty()))
      unfinished.push_back(times[position]);
  }
  // The list of times is erased when the last one is launched.
  for (const auto& [time, run] : runs) {
    if (times.empty() && run.result().empty() && !run.finishes_owed()) unfinished.push_back(time);
  }
  store::ReportedBackfill& reported = backfill_.emplace();
  reported.set_job(job_.name());
  *reported.mutable_times() = encode_times(unfinished);
  *reported.mutable_backfill() = std::move(*backfill);
  return {};
}

// The last launches in the log may never have been committed, or dispatched.
Result<void> FencedReport::read_launches() {
  const std::uint64_t uid = job_.uid();
  DK_ASSIGN(const auto open, list_messages<store::OpenGroup>(reader_, store::keys::groups_of(uid)));
  std::set<std::int64_t> open_groups;
  for (const store::OpenGroup& run : open) {
    const bool has_started = std::ranges::any_of(run.targets(), &store::Target::has_started_at);
    open_groups.insert(run.group());
    if (is_repair(run.kind(), run.has_scheduled_at()) || has_several_attempts(run))
      repaired_.insert(root_of(run).uid());
    if (is_unstarted(run)) continue;
    store::ReportedLaunch launch = launch_of_run(uid, job_.name(), run.group());
    launch.mutable_run()->set_is_uncertain(!has_started);
    if (run.has_root()) {
      *launch.mutable_root() = run.root();
    } else if (run.has_scheduled_at()) {
      *launch.mutable_scheduled_at() = run.scheduled_at();
    }
    launches_.push_back(std::move(launch));
  }
  return scan_prefix<store::LedgerRow>(
      reader_, store::keys::ledger_of(uid), [&](auto, const store::LedgerRow& row) {
        if (row.group() == 0 || row.group() < since_ns_ || open_groups.contains(row.group()) ||
            work_of(row) == Work::NotStarted)
          return true;
        auto& launch = launches_.emplace_back(launch_of_run(uid, job_.name(), row.group()));
        *launch.mutable_scheduled_at() = row.last();
        launch.mutable_run()->set_is_uncertain(work_of(row) == Work::Unknown);
        return true;
      });
}

Result<bool> FencedReport::read_next_index_row() {
  DK_ASSIGN(const auto row, read_at_cursor<store::RunSummaries>(reader_, "y/r/", &cursor_));
  if (!row) return false;
  // Each series is ordered from new to old.
  if (run_index_time(cursor_) < since_ns_)
    cursor_ = store::keys::end_of(cursor_.substr(0, std::string_view("y/r/0").size()));
  for (const store::RunSummary& run : row->list()) {
    if (run.nodes().empty() || run.time() < since_ns_) continue;
    DK_TRY(phase_ == Phase::IndexedLaunches ? add_indexed_launch(run) : add_indexed_success(run));
  }
  return true;
}

// The run index adds the results, and the runs without a ledger row: those of children, of
// backfills, of trimmed rows, and of one-off jobs that were deleted after their run.
Result<void> FencedReport::add_indexed_launch(const store::RunSummary& run) {
  if (is_repair(run.kind(), run.scheduled_at() != 0))
    repaired_.insert(run.has_pipeline() ? run.pipeline().uid() : run.uid());
  store::ReportedLaunch launch = launch_of_run(run.uid(), run.job(), run.time());
  if (run.has_pipeline() && run.pipeline().uid() != run.uid()) {
    *launch.mutable_root() = run.pipeline();
  } else if (run.scheduled_at() != 0) {
    const Instant time = Instant::from_unix_nanos(run.scheduled_at());
    DK_ASSIGN(const auto recorded,
              read_message<store::LedgerRow>(reader_, store::keys::ledger(run.uid(), time)));
    const bool has_succeeded = run.outcome() == store::RunSummary::SUCCESS;
    if (recorded.has_no_start() && !has_succeeded) return {};
    model::set_time(launch.mutable_scheduled_at(), time);
    launch.mutable_run()->set_is_uncertain(!has_succeeded && recorded.group() != run.time());
    launch.mutable_run()->set_result(std::string(result_name(run.outcome())));
  }
  launches_.push_back(std::move(launch));
  return {};
}

// The cluster must not retry a success whose executions were trimmed, or deleted with their job. A
// summary does not say which of several nodes needed a retry.
Result<void> FencedReport::add_indexed_success(const store::RunSummary& summary) {
  if (summary.outcome() != store::RunSummary::SUCCESS ||
      (summary.nodes_size() > 1 && summary.attempts() > 1))
    return {};
  store::ReportedRun run;
  run.set_uid(summary.uid());
  run.set_job(summary.job());
  run.set_group(summary.time());
  run.set_lacks_values(true);
  if (summary.has_pipeline()) *run.mutable_root() = summary.pipeline();
  store::Execution row;
  row.set_group(summary.time());
  row.set_attempt(summary.attempts());
  row.set_success(true);
  row.set_is_backfill(summary.kind() == store::OpenGroup::BACKFILL);
  row.set_output_bytes(kUnreportedOutput.size());
  if (summary.pipeline().uid() != summary.uid()) row.set_root_group(summary.pipeline().group());
  const Instant launched_at = Instant::from_unix_nanos(summary.time());
  model::set_time(row.mutable_started_at(), launched_at + Duration(summary.wait_ns()));
  model::set_time(row.mutable_finished_at(), launched_at + Duration(summary.length_ns()));
  if (summary.scheduled_at() != 0)
    model::set_time(row.mutable_scheduled_at(), Instant::from_unix_nanos(summary.scheduled_at()));
  for (const std::string& node : summary.nodes()) {
    DK_ASSIGN(const auto kept,
              reader_.get(store::keys::execution(run.uid(), run.group(), node, row.attempt())));
    if (kept) continue;
    row.set_node(node);
    auto& attempt = *run.add_attempts();
    *attempt.mutable_row() = row;
    attempt.set_output(std::string(kUnreportedOutput));
  }
  if (!run.attempts().empty()) runs_.push_back(std::move(run));
  return {};
}

Result<void> FencedReport::read_groups() {
  const auto add = [this](std::string_view, const auto& row) {
    groups_.insert(row.group());
    return true;
  };
  const std::uint64_t uid = job_.uid();
  DK_TRY(scan_prefix<store::OpenGroup>(reader_, store::keys::groups_of(uid), add));
  return scan_rows<store::Execution>(reader_, store::keys::executions_from(uid, since_ns_),
                                     store::keys::end_of(store::keys::executions_of(uid)), add);
}

Result<store::ReportedRun> FencedReport::read_run(std::int64_t group) const {
  const std::uint64_t uid = job_.uid();
  store::ReportedRun run;
  run.set_uid(uid);
  run.set_job(job_.name());
  run.set_group(group);
  DK_ASSIGN(auto rows, read_attempts(reader_, uid, group));
  std::ranges::stable_sort(rows, {}, &store::Execution::attempt);
  std::size_t bytes = 0;
  for (const store::Execution& row : rows) {
    if (row.node().empty()) continue;
    DK_ASSIGN(auto output, read_output(reader_, uid, row));
    auto& attempt = *run.add_attempts();
    *attempt.mutable_row() = row;
    attempt.mutable_row()->clear_short_output();
    attempt.set_output(std::move(output));
    bytes += attempt.ByteSizeLong();
    if (bytes <= kPageBytes) continue;
    attempt.set_output(std::string(kUnreportedOutput));
    attempt.mutable_row()->clear_inputs();
  }
  DK_ASSIGN(const auto open,
            find_message<store::OpenGroup>(reader_, store::keys::group(uid, group)));
  DK_ASSIGN(const auto follow_up, reader_.get(store::keys::follow_up(uid, group)));
  run.set_is_unfinished(open || follow_up);
  if (open) {
    add_open_attempts(*open, &run);
  } else if (!rows.empty() && rows.back().root_uid() != 0) {
    DK_TRY(add_step_facts(reader_, rows.back(), &run));
  }
  return run;
}

}  // namespace dkron::state
