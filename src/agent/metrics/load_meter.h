// LoadMeter: the load and the free memory of this node's cgroup if that has limits, and otherwise
// those of the machine.
//
// The kernel keeps no load average for a cgroup. Its load is the number of CPUs that it uses or is
// throttled on, averaged over a minute in the same way. One worker thread at a time.
#pragma once

#include <optional>
#include <utility>

#include "agent/metrics/cgroup.h"
#include "coordination/cluster/health/machine_load.h"
#include "lib/base/clock.h"

namespace dkron::agent {

class LoadMeter {
 public:
  explicit LoadMeter(const Clock& clock, Path root = "/") : clock_(clock), root_(std::move(root)) {}

  cluster::MachineLoad sample();

 private:
  void update_average(const CgroupUse& use);

  const Clock& clock_;
  const Path root_;
  CgroupUse previous_;
  Duration previous_at_{0};
  std::optional<double> average_;
};

}  // namespace dkron::agent
