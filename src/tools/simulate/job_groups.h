// Splits the jobs of a scenario into groups that cannot affect each other.
//
// Two jobs are in the same group if one is the other's parent, or if they share a concurrency key
// or a pool. If the scenario has nodes, all jobs form one group.
#pragma once

#include <vector>

#include "lib/base/error.h"
#include "tools/simulate/scenario.h"

namespace dkron::simulate {

// Parents come before their children. Otherwise the order is that of the scenario.
using JobGroup = std::vector<JobNumber>;

// Also checks each job, and that its parents and calendars exist.
Result<std::vector<JobGroup>> split_into_groups(const Scenario& scenario);

}  // namespace dkron::simulate
