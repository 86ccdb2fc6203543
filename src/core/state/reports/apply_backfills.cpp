// A backfill that only the old servers of a recovery knew leaves its remaining times owed.
#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "core/state/backfill/backfill_rows.h"
#include "core/state/cluster/run_reports.h"
#include "core/state/history/run_index.h"
#include "core/state/owed/rules.h"
#include "core/state/reports/rules.h"
#include "core/state/runs/ledger_notes.h"
#include "core/state/runs/run_outcome.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"

namespace dkron::state {
namespace {

// A second report of an older backfill lists its times again.
constexpr int kRememberedBackfillsLimit = 1'000;

bool is_plausible_backfill(const std::vector<Instant>& times) {
  return times.size() <= kBackfillTimesLimit &&
         std::ranges::adjacent_find(times, std::greater_equal()) == times.end();
}

// Another old server may have been further ahead, or a user may have repeated the backfill here.
Result<void> erase_handled_times(const store::Reader& reader, const store::Backfill& backfill,
                                 std::vector<Instant>* times) {
  const std::int64_t began_at = index_time(model::get_time(backfill.started_at()));
  DK_ASSIGN(auto reported, list_reported_times(reader, backfill.uid()));
  DK_ASSIGN(auto backfilled, list_backfilled_runs(reader, backfill.uid()));
  DK_ASSIGN(const auto cluster, read_cluster(reader));
  if (backfill.request().include_dependents() &&
      cluster_version_of(cluster) >= kSafeDefaultsVersion) {
    // A run of the root says nothing about the steps.
    for (const Instant time : std::exchange(*times, {})) {
      DK_ASSIGN(const auto pipeline, find_pipeline_at(reader, backfill.uid(), time));
      if (!pipeline || pipeline->root().group() < began_at) times->push_back(time);
    }
    return {};
  }
  std::erase_if(*times, [&](Instant time) {
    const store::ReportedTime& run = reported[time];
    const bool has_ended =
        !run.result().empty() && run.result() != result_name(store::RunSummary::RUNNING);
    return (has_ended && run.group() >= began_at) || backfilled[time].group() >= began_at;
  });
  return {};
}

// The recovery that replaced the servers of this epoch, or else the latest one.
const store::Recovery& find_recovery_of(const store::Recoveries& recoveries, std::uint64_t epoch) {
  const auto& list = recoveries.list();
  DK_ASSERT(!list.empty());
  const auto found = std::ranges::find(list, epoch, &store::Recovery::old_epoch);
  return found != list.end() ? *found : *list.rbegin();
}

}  // namespace

Result<void> record_reported_backfill(Txn& txn, const store::ReportRunsCommand& report,
                                      const store::ReportedBackfill& reported) {
  const store::Backfill& backfill = reported.backfill();
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  DK_ASSIGN(const auto recoveries, read_recoveries(txn.batch()));
  DK_ASSIGN(const auto name, txn.batch().get(store::keys::name_of(backfill.uid())));
  if (version < kReportedStepsVersion || recoveries.list().empty() || name != reported.job())
    return {};
  // The recovery itself has listed the times of a backfill that it found in the log.
  DK_ASSIGN(auto reports, txn.read<store::RunReports>(kRunReportsKey));
  if (backfill.id() <= find_recovery_of(recoveries, report.recovery_epoch()).kept_index() ||
      std::ranges::contains(reports.backfills(), backfill.id()))
    return {};
  auto& listed = *reports.mutable_backfills();
  if (listed.size() >= kRememberedBackfillsLimit) listed.erase(listed.begin());
  listed.Add(backfill.id());
  txn.put(kRunReportsKey, reports);
  std::vector<Instant> times = decode_times(reported.times());
  if (!is_plausible_backfill(times)) return {};
  DK_TRY(erase_handled_times(txn.batch(), backfill, &times));
  return owe_backfill_times(txn, backfill, times);
}

}  // namespace dkron::state
