#include "core/state/history/run_index.h"

#include <array>

#include "core/state/reasons.h"
#include "core/state/runs/open_run.h"
#include "core/state/runs/run_outcome.h"
#include "domain/model/rows.h"
#include "storage/store/keys.h"

namespace dkron::state {

using store::RunSummary;

std::string run_index_key(int series, std::int64_t time) {
  std::string key = "y/r/" + std::to_string(series);
  store::keys::append_u64(&key, ~static_cast<std::uint64_t>(std::max<std::int64_t>(time + 1, 0)));
  return key;
}

std::int64_t run_index_time(std::string_view key) {
  return static_cast<std::int64_t>(~store::keys::read_u64(key.substr(5)) - 1);
}

bool is_routine(RunSummary::Outcome outcome) {
  return outcome == RunSummary::SUCCESS || outcome == RunSummary::SKIPPED;
}

RunSeries series_of(const RunSummary& summary) {
  if (Duration(summary.length_ns()) >= minutes(1)) return kLongRuns;
  return is_routine(summary.outcome()) ? kRoutineRuns : kProblemRuns;
}

RunSummary summarize_run(const std::string& job, const store::OpenGroup& run, Instant end) {
  RunSummary summary;
  summary.set_uid(run.uid());
  summary.set_job(job);
  summary.set_time(index_time(Instant::from_unix_nanos(run.group())));
  summary.set_length_ns(std::max<std::int64_t>(index_time(end) - summary.time(), 0));
  summary.set_outcome(outcome_of(run));
  summary.set_http_error(http_error_of(run));
  summary.set_kind(run.kind());
  // The row of a reopened run is rebuilt from an execution, which does not record its kind.
  if (run.is_reopened() && run.kind() == store::OpenGroup::MANUAL && run.repeats().empty()) {
    if (run.has_scheduled_at()) summary.set_kind(store::OpenGroup::SCHEDULED);
    if (run.has_root()) summary.set_kind(store::OpenGroup::DEPENDENT);
  }
  summary.set_scheduled_at(index_time(model::get_time(run.scheduled_at())));
  for (const store::Target& target : run.targets()) {
    summary.set_attempts(std::max(summary.attempts(), target.attempt()));
    if (!target.pool().empty()) summary.set_pool(target.pool());
    if (target.node().empty() || (target.has_waiting_since() && !target.has_admitted_at()))
      continue;
    const auto wait =
        std::max<std::int64_t>(index_time(admission_time(run, target)) - summary.time(), 0);
    summary.set_wait_ns(summary.nodes().empty() ? wait : std::min(wait, summary.wait_ns()));
    summary.add_nodes(target.node());
  }
  if (is_step(run)) *summary.mutable_pipeline() = root_of(run);
  return summary;
}

RunSummary summarize_attempts(std::uint64_t uid, const std::string& job,
                              const std::vector<store::Execution>& attempts) {
  store::OpenGroup run = finished_run_of(attempts);
  run.set_uid(uid);
  Instant end;
  for (const store::Execution& row : attempts) {
    run.set_group(row.group());
    if (row.has_scheduled_at()) *run.mutable_scheduled_at() = row.scheduled_at();
    run.set_kind(row.is_backfill()                                 ? store::OpenGroup::BACKFILL
                 : row.root_group() != 0                           ? store::OpenGroup::DEPENDENT
                 : row.has_scheduled_at() && row.repeats().empty() ? store::OpenGroup::SCHEDULED
                                                                   : store::OpenGroup::MANUAL);
    end = std::max(end, model::get_time(row.finished_at()));
  }
  return summarize_run(job, run, end);
}

RunSummary summarize_times(std::uint64_t uid, const std::string& job, const store::LedgerRow& row) {
  RunSummary summary;
  summary.set_uid(uid);
  summary.set_job(job);
  summary.set_time(index_time(model::get_time(row.first())));
  summary.set_length_ns(
      std::max<std::int64_t>(index_time(model::get_time(row.last())) - summary.time(), 0));
  const bool is_blocked =
      row.reason() == store::LedgerRow::BLOCKED || row.reason() == store::LedgerRow::PARENT_LOST;
  const bool is_canceled = row.reason() == store::LedgerRow::CANCELED;
  summary.set_outcome(is_blocked                                  ? RunSummary::BLOCKED
                      : is_cancellation(row.reason())             ? RunSummary::CANCELED
                      : may_have_run(row.reason())                ? RunSummary::UNKNOWN
                      : row.outcome() == store::LedgerRow::MISSED ? RunSummary::MISSED
                                                                  : RunSummary::SKIPPED);
  if (is_blocked || is_canceled) summary.set_kind(store::OpenGroup::DEPENDENT);
  summary.set_reason(row.reason());
  summary.set_count(std::max(row.count(), 1U));
  summary.set_count_is_minimum(row.count_is_minimum());
  summary.set_blocked_by(row.blocked_by_job());
  if (row.reason() == store::LedgerRow::BLOCKED || is_canceled)
    summary.mutable_pipeline()->set_group(row.blocked_by());
  return summary;
}

RunSummary summarize_waiting_times(std::uint64_t uid, const std::string& job,
                                   const store::LedgerRow& row, Instant now) {
  RunSummary summary = summarize_times(uid, job, row);
  summary.set_outcome(RunSummary::WAITING);
  summary.set_length_ns(std::max<std::int64_t>(index_time(now) - summary.time(), 0));
  return summary;
}

// A time whose lost run never started is already listed as that run.
bool is_listed_without_run(const store::LedgerRow& row) {
  using store::LedgerRow;
  return (row.outcome() == LedgerRow::SKIPPED || row.outcome() == LedgerRow::MISSED) &&
         !row.has_no_start() && !has_trait(row.reason(), kStillWaits | kRecordsFailure);
}

}  // namespace dkron::state
