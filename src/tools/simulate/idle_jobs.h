// Explains why jobs had no run in a simulation.
#pragma once

#include <vector>

#include "tools/simulate/report.h"
#include "tools/simulate/virtual_cluster.h"

namespace dkron::simulate {

// Sets `idleness` for those of one group's jobs that have no run.
void explain_idle_jobs(const Scenario& scenario, const std::vector<ClusterJob>& jobs,
                       Report* report);

}  // namespace dkron::simulate
