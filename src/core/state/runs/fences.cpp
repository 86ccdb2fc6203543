// The fences of attempts (DKRON_FENCE).
//
// A fence follows the log index. A recovery or a restore cannot know how far the previous log went,
// or will still go behind a partition, so it moves the fence to a number derived from the clock.
// That number grows by four million each second, which no cluster's fences do.
#include <algorithm>

#include "core/state/runs/rules.h"
#include "domain/model/rows.h"
#include "storage/store/keys.h"

namespace dkron::state {
namespace {

constexpr Instant kFenceOrigin = Instant::from_unix(1'767'225'600);  // 2026-01-01
constexpr std::uint64_t kFencesPerMillisecond = 4'096;
// Keeps fences below 2^53, so that a JSON number represents them exactly.
constexpr Instant kLastFenceTime = Instant::from_unix(3'786'912'000);  // 2090-01-01
// For a clock that is behind that of the previous recovery.
constexpr std::uint64_t kBlindFenceStep = std::uint64_t{1} << 32;

}  // namespace

Result<std::uint64_t> next_fence(Txn& txn, store::JobState* state) {
  DK_ASSIGN(const auto* cluster, txn.view_cluster());
  const std::uint64_t offset = cluster_version_of(*cluster) >= 9 ? cluster->fence_offset() : 0;
  state->set_last_fence(std::max(offset + txn.index(), state->last_fence() + 1));
  return state->last_fence();
}

Result<void> raise_fence(Txn& txn, Instant now) {
  DK_ASSIGN(auto cluster, txn.cluster());
  const Duration elapsed = std::clamp(now, kFenceOrigin, kLastFenceTime) - kFenceOrigin;
  const auto fence = static_cast<std::uint64_t>(elapsed / milliseconds(1)) * kFencesPerMillisecond;
  const std::uint64_t offset = cluster.fence_offset();
  cluster.set_fence_offset(fence <= offset ? offset + kBlindFenceStep
                                           : std::max(offset + txn.index(), fence) - txn.index());
  txn.put(store::keys::kCluster, cluster);
  return {};
}

// One server applies it offline, so it may run at any cluster version.
Result<Outcome> apply_raise_fence(Txn& txn, const store::RaiseFenceCommand& command) {
  DK_TRY(raise_fence(txn, model::get_time(command.now())));
  DK_ASSIGN(const auto cluster, txn.cluster());
  if (cluster_version_of(cluster) >= 9) return Outcome{};
  // Earlier versions ignore the offset, but continue from each job's last fence.
  DK_ASSIGN(auto jobs, list_messages<store::JobState>(txn.batch(), "s/"));
  for (store::JobState& job : jobs) {
    job.set_last_fence(std::max(job.last_fence(), cluster.fence_offset() + txn.index()));
    txn.put(store::keys::state(job.uid()), job);
  }
  return Outcome{};
}

}  // namespace dkron::state
