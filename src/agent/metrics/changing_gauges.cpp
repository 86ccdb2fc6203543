#include "agent/metrics/changing_gauges.h"

namespace dkron::agent {

ChangingGauges::ChangingGauges(telemetry::Metrics& metrics) {
  metrics.add_series([shown = shown_] {
    const std::lock_guard lock(shown->mutex);
    return shown->series;
  });
}

void ChangingGauges::show(const cluster::RegionStatus& status,
                          const std::map<std::string, state::PoolUsage>& pools) {
  telemetry::Series lag{.name = "dkron.standby_lag_seconds",
                        .help = "Age of the oldest change that a standby region may lack."};
  telemetry::Series ready{.name = "dkron.standby_ready",
                          .help = "1 if a failover to the region would work now, otherwise 0."};
  for (const auto& [name, region] : status.regions) {
    if (name == status.active) continue;
    const telemetry::Labels labels{{"region", name}};
    if (region.lag) lag.values.emplace_back(labels, to_seconds(*region.lag));
    ready.values.emplace_back(labels, region.problems.empty() ? 1 : 0);
  }
  telemetry::Series running{.name = "dkron.pool_running",
                            .help = "Attempts that hold a slot of the pool. Leader only."};
  telemetry::Series waiting{
      .name = "dkron.pool_waiting",
      .help = "Attempts that wait for a slot; unlabeled for jobs without a pool. Leader only."};
  telemetry::Series paused{.name = "dkron.pool_paused",
                           .help = "1 if the pool is paused, otherwise 0. Leader only."};
  for (const auto& [name, pool] : pools) {
    const auto labels = name.empty() ? telemetry::Labels() : telemetry::Labels{{"pool", name}};
    if (!name.empty()) running.values.emplace_back(labels, static_cast<double>(pool.running));
    if (!name.empty()) paused.values.emplace_back(labels, pool.is_paused ? 1 : 0);
    waiting.values.emplace_back(labels, static_cast<double>(pool.waiting));
  }
  const std::lock_guard lock(shown_->mutex);
  shown_->series = {lag, ready, running, waiting, paused};
  std::erase_if(shown_->series, [](const auto& series) { return series.values.empty(); });
}

}  // namespace dkron::agent
