// Simulates a scenario with the launcher, the runner and the apply rules of a real leader.
//
// Starts no process and touches neither the disk nor the network, except to read time zones. The
// same scenario always gives the same report. Blocks; runs on the caller's thread.
#pragma once

#include <functional>

#include "lib/base/error.h"
#include "tools/simulate/report.h"
#include "tools/simulate/scenario.h"

namespace dkron::simulate {

// Called many times a second with the part of the range that is done, from 0 to 1.
using OnProgress = std::function<void(double)>;

// Fails for a scenario beyond the limits of scenario.h, and for jobs that a cluster would refuse.
Result<Report> simulate(const Scenario& scenario, const OnProgress& on_progress = {});

}  // namespace dkron::simulate
