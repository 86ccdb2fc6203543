#include "agent/metrics/standby_gauges.h"

namespace dkron::agent {

StandbyGauges::StandbyGauges(telemetry::Metrics& metrics) {
  metrics.add_series([shown = shown_] {
    const std::lock_guard lock(shown->mutex);
    return shown->series;
  });
}

void StandbyGauges::show(const cluster::RegionStatus& status) {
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
  const std::lock_guard lock(shown_->mutex);
  shown_->series = {lag, ready};
  std::erase_if(shown_->series, [](const auto& series) { return series.values.empty(); });
}

}  // namespace dkron::agent
