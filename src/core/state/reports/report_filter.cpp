#include "core/state/reports/report_filter.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "core/state/backfill/backfill_rows.h"
#include "core/state/machine.h"
#include "core/state/pipelines/pipeline_rows.h"
#include "core/state/runs/ledger_notes.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

// For a ledger row or a backfilled run.
template <class Row>
bool accounts_for(const std::optional<Row>& row, const store::ReportedTime& run) {
  if (!row || row->group() == 0) return false;
  if (row->group() != run.group()) return work_of(*row) == Work::Started;
  return work_of(*row) != Work::Unknown || run.is_uncertain();
}

// The row of a step outlives its executions.
Result<bool> may_be_known(const store::Reader& reader, const store::Execution& reported) {
  DK_ASSIGN(const auto cluster, read_cluster(reader));
  if (cluster_version_of(cluster) < kSafeDefaultsVersion || reported.root_uid() == 0) return true;
  DK_ASSIGN(const auto step, read_message<store::PipelineStep>(
                                 reader, step_key(root_of(reported), reported.job_name())));
  return step.group() >= reported.group();
}

class ReportFilter {
 public:
  ReportFilter(const store::Reader& reader, Instant now) : reader_(reader), now_(now) {}

  template <class Items>
  Result<void> filter(Items* items) {
    Items kept;
    for (auto& item : *items) {
      DK_ASSIGN(const auto job,
                find_message<store::JobState>(reader_, store::keys::state(item.uid())));
      if (!job || job->name() != item.job()) continue;
      DK_ASSIGN(const bool is_kept, is_new(*job, item));
      if (is_kept) *kept.Add() = std::move(item);
    }
    items->Swap(&kept);
    return {};
  }

 private:
  using Ranges = std::map<Instant, Instant>;  // The first time of each ledger row, by its last.

  Result<bool> is_new(const store::JobState& job, const store::ReportedRun& run) const {
    for (const auto& attempt : run.attempts()) {
      DK_ASSIGN(const auto record, find_attempt_record(reader_, job, attempt.row()));
      DK_ASSIGN(const auto partial, find_without_step(reader_, job.uid(), attempt.row()));
      if (record != AttemptRecord::Final || partial) return true;
    }
    return brings_values(reader_, run);
  }

  // A node remembers runs whose ledger rows have been trimmed.
  Result<bool> is_new(const store::JobState& job, const store::ReportedLaunch& launch) {
    DK_ASSIGN(const bool is_missing, is_new_launch(reader_, launch));
    const Instant time = model::get_time(launch.scheduled_at());
    if (!is_missing || !launch.has_scheduled_at() || time > model::get_time(job.last_instant()))
      return is_missing;
    if (job.ledger_rows() < kLedgerRowsLimit && now_ - time < kLedgerAgeLimit) return true;
    if (std::exchange(ranges_uid_, job.uid()) != job.uid()) {
      DK_ASSIGN(const auto ledger, list_ledger(reader_, job.uid(), 0, UINT64_MAX));
      ranges_.clear();
      for (const store::LedgerRow& row : ledger.rows)
        ranges_[model::get_time(row.last())] = model::get_time(row.first());
    }
    const auto range = ranges_.lower_bound(time);
    return range != ranges_.end() && range->second <= time;
  }

  const store::Reader& reader_;
  const Instant now_;
  std::uint64_t ranges_uid_ = 0;
  Ranges ranges_;
};

}  // namespace

Result<bool> is_new_launch(const store::Reader& reader, const store::ReportedLaunch& launch) {
  const std::uint64_t uid = launch.uid();
  const store::ReportedTime& run = launch.run();
  if (!launch.has_scheduled_at()) {
    DK_ASSIGN(const bool is_known, has_run(reader, uid, run.group()));
    return launch.has_root() && !is_known;
  }
  const Instant time = model::get_time(launch.scheduled_at());
  DK_ASSIGN(const auto row, find_message<store::LedgerRow>(reader, store::keys::ledger(uid, time)));
  DK_ASSIGN(const auto backfilled,
            find_message<store::BackfilledRun>(reader, store::keys::backfilled(uid, time)));
  // A run that is open here may still end as lost.
  DK_ASSIGN(const auto open, reader.get(store::keys::group(uid, run.group())));
  const bool ends_open_run = open && !run.is_uncertain() && !run.result().empty();
  if (!ends_open_run && (accounts_for(row, run) || accounts_for(backfilled, run))) return false;
  DK_ASSIGN(const auto known,
            find_message<store::ReportedTime>(reader, reported_time_key(uid, time)));
  if (!known) return true;
  return !run.is_uncertain() &&
         (known->is_uncertain() || (known->result().empty() && !run.result().empty()));
}

Result<AttemptRecord> find_attempt_record(const store::Reader& reader, const store::JobState& job,
                                          const store::Execution& reported) {
  const std::int64_t group = reported.group();
  DK_ASSIGN(const auto row, find_message<store::Execution>(
                                reader, store::keys::execution(job.uid(), group, reported.node(),
                                                               reported.attempt())));
  if (row) {
    const bool has_result = reported.has_finished_at() && !reported.lost();
    return row->lost() && has_result ? AttemptRecord::Lost : AttemptRecord::Final;
  }
  DK_ASSIGN(const auto open, reader.get(store::keys::group(job.uid(), group)));
  // The executions of backfills are trimmed before older ones.
  DK_ASSIGN(const bool is_of_known_backfill, reported.is_backfill() && job.oldest_group() != 0
                                                 ? may_be_known(reader, reported)
                                                 : false);
  const bool may_be_trimmed =
      group <= std::max(job.oldest_group(), job.erased_group()) || is_of_known_backfill;
  return may_be_trimmed && !open ? AttemptRecord::Final : AttemptRecord::Missing;
}

Result<std::optional<store::Execution>> find_without_step(const store::Reader& reader,
                                                          std::uint64_t uid,
                                                          const store::Execution& reported) {
  if (!reported.has_step() && reported.manual_work() == 0) return std::nullopt;
  DK_ASSIGN(auto row, find_message<store::Execution>(
                          reader, store::keys::execution(uid, reported.group(), reported.node(),
                                                         reported.attempt())));
  if (!row || row->has_step() || row->manual_work() != 0) return std::nullopt;
  // A journal does not show that a manual run or a backfill has begun a pipeline run.
  DK_ASSIGN(const auto cluster, read_cluster(reader));
  if (row->root_uid() == 0 && cluster_version_of(cluster) < kSafeDefaultsVersion) row.reset();
  return row;
}

Result<bool> has_values(const store::Reader& reader, const store::ReportedRun& run) {
  DK_ASSIGN(const auto cluster, read_cluster(reader));
  const auto is_lost = [](const auto& one) { return one.row().lost() && !one.row().has_retry(); };
  return !run.lacks_values() && (cluster_version_of(cluster) < kSafeDefaultsVersion ||
                                 std::ranges::none_of(run.attempts(), is_lost));
}

Result<bool> brings_values(const store::Reader& reader, const store::ReportedRun& run) {
  if (!run.has_ended() || run.values().empty()) return false;
  DK_ASSIGN(const auto cluster, read_cluster(reader));
  DK_ASSIGN(const auto step,
            read_message<store::PipelineStep>(reader, step_key(run.root(), run.job())));
  if (cluster_version_of(cluster) < kSafeDefaultsVersion || step.group() != run.group() ||
      step.reason() != store::LedgerRow::FAILOVER)
    return false;
  return has_values(reader, run);
}

Result<void> remove_known(const store::Reader& reader, Instant now,
                          store::ReportRunsCommand* report) {
  ReportFilter filter(reader, now);
  DK_TRY(filter.filter(report->mutable_launches()));
  return filter.filter(report->mutable_runs());
}

}  // namespace dkron::state
