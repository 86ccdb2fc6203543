// ChangingGauges: the metrics of standby regions and of pools. A series ends with its subject.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "coordination/cluster/regions/region_status.h"
#include "core/state/pools/pools.h"
#include "lib/telemetry/metrics.h"

namespace dkron::agent {

class ChangingGauges {
 public:
  explicit ChangingGauges(telemetry::Metrics& metrics);
  void show(const cluster::RegionStatus& status,
            const std::map<std::string, state::PoolUsage>& pools);

 private:
  struct Shown {
    std::mutex mutex;
    std::vector<telemetry::Series> series;
  };
  const std::shared_ptr<Shown> shown_ = std::make_shared<Shown>();
};

}  // namespace dkron::agent
