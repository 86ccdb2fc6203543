// Erasing pipeline runs, a bounded number of rows in each entry.
#include <algorithm>
#include <array>
#include <set>
#include <vector>

#include "core/state/backfill/backfill_rows.h"
#include "core/state/pipelines/rules.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

using store::PipelineRun;

// Finished ones, for each root, and as many again for its backfills.
constexpr int kKeptPipelineRuns = 100;
constexpr std::uint64_t kSmallRunsPerTrim = 16;
constexpr StepId kSmallRunSteps = 64;
// A trim reads the runs that are owed too, so the more there are, the less often it happens.
constexpr std::uint32_t kOwedReadsPerRun = 32;
constexpr std::size_t kRowsTrimmedPerEntry = 6'000;

Result<void> erase_pipeline(Txn& txn, const PipelineRun& run) {
  const std::string steps = step_key(run.root(), "");
  DK_ASSIGN(const std::uint64_t rows, count_rows(txn.batch(), steps));
  txn.trimmed_pipeline_rows() += rows;
  txn.batch().erase_range(steps, store::keys::end_of(steps));
  txn.batch().erase(pipeline_key(run.root()));
  if (!run.has_scheduled_at()) return {};
  const std::string key = pipeline_time_key(run.root().uid(), model::get_time(run.scheduled_at()));
  DK_ASSIGN(const auto time, txn.read<store::PipelineTime>(key));
  if (time.group() == run.root().group() && !time.is_claimed()) txn.batch().erase(key);
  return {};
}

}  // namespace

Result<void> trim_pipelines(Txn& txn, const store::JobState& root, StepId steps) {
  const std::uint64_t runs_per_trim = std::max<std::uint64_t>(
      steps <= kSmallRunSteps ? kSmallRunsPerTrim : 1, root.owed().entries() / kOwedReadsPerRun);
  if (root.pipeline_runs() % runs_per_trim != 0) return {};
  if (txn.trimmed_pipeline_rows() >= kRowsTrimmedPerEntry) return {};
  DK_ASSIGN(auto runs, list_messages<PipelineRun>(txn.batch(), pipelines_of(root.uid())));
  std::ranges::stable_sort(runs, {}, [](const PipelineRun& run) {
    return std::max(model::get_time(run.finished_at()),
                    Instant::from_unix_nanos(run.root().group()));
  });
  std::array<int, 2> counts{};  // The finished runs that have not been passed yet, by kind.
  for (const PipelineRun& run : runs)
    counts.at(run.is_backfill() ? 1 : 0) += is_running(run) || run.is_owed() ? 0 : 1;
  std::set<std::uint64_t> used_graphs, other_graphs;
  for (const PipelineRun& run : runs) {
    const bool is_kept = is_running(run) || run.is_owed() ||
                         counts.at(run.is_backfill() ? 1 : 0)-- <= kKeptPipelineRuns ||
                         run.is_active() || run.root().group() == root.pipelines().failed_run() ||
                         txn.changed_pipelines().contains({root.uid(), run.root().group()}) ||
                         txn.trimmed_pipeline_rows() >= kRowsTrimmedPerEntry;
    (is_kept ? used_graphs : other_graphs).insert(run.graph_id());
    if (!is_kept) DK_TRY(erase_pipeline(txn, run));
  }
  txn.trimmed_pipeline_rows() += runs.size();
  for (const std::uint64_t id : other_graphs) {
    if (!used_graphs.contains(id)) txn.batch().erase(graph_key(root.uid(), id));
  }
  return {};
}

Result<void> erase_steps_of_root(Txn& txn, std::uint64_t uid, std::int64_t first_run) {
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  const std::string rows = steps_of(uid);
  store::Root rest;
  rest.set_uid(uid);
  rest.set_group(first_run);
  std::vector<std::string> keys;
  bool is_left = false;
  DK_TRY(txn.batch().scan(
      step_key(rest, ""), store::keys::end_of(rows), [&](std::string_view key, std::string_view) {
        rest.set_group(static_cast<std::int64_t>(store::keys::read_u64(key.substr(rows.size()))));
        is_left = version >= kPipelineGraphVersion &&
                  ++txn.trimmed_pipeline_rows() > kRowsTrimmedPerEntry;
        if (!is_left) keys.emplace_back(key);
        return !is_left;
      }));
  for (const std::string& key : keys) txn.batch().erase(key);
  return is_left ? open_pipeline_follow_up(txn, rest, {}) : Result<void>();
}

}  // namespace dkron::state
