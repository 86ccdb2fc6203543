// The list of the executors that are built into the program.
#pragma once

#include "config/config.h"
#include "executor/registry.h"
#include "net/loop.h"
#include "process/process.h"

namespace dkron::agent {

// Fails if executors-allow names an executor that is not built in.
Result<void> check_allowed_executors(const config::Config& config);

// `loop` and `spawner` must outlive the registry.
void add_builtin_executors(const config::Config& config, net::Loop& loop, process::Spawner& spawner,
                           executor::Registry* registry);

}  // namespace dkron::agent
