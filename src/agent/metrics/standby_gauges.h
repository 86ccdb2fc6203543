// StandbyGauges: the metrics of the standby regions. A series ends when its region becomes active.
#pragma once

#include <memory>
#include <mutex>
#include <vector>

#include "coordination/cluster/regions/region_status.h"
#include "lib/telemetry/metrics.h"

namespace dkron::agent {

class StandbyGauges {
 public:
  explicit StandbyGauges(telemetry::Metrics& metrics);
  void show(const cluster::RegionStatus& status);

 private:
  struct Shown {
    std::mutex mutex;
    std::vector<telemetry::Series> series;
  };
  const std::shared_ptr<Shown> shown_ = std::make_shared<Shown>();
};

}  // namespace dkron::agent
