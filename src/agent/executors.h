// The list of the executors that are built into the program.
#pragma once

#include <string>
#include <vector>

#include "domain/config/config.h"
#include "extensions/executor/registry.h"
#include "lib/net/loop.h"
#include "lib/process/process.h"

namespace dkron::agent {

// Fails if executors-allow names an executor that is neither built in nor one of `plugins`.
Result<void> check_allowed_executors(const std::vector<std::string>& allowed,
                                     const std::vector<std::string>& plugins);

// `loop` and `spawner` must outlive the registry. The first function creates no executor.
void describe_builtin_executors(const config::Config& config, net::Loop& loop,
                                process::Spawner& spawner, executor::Registry* registry);
void add_builtin_executors(const config::Config& config, net::Loop& loop, process::Spawner& spawner,
                           executor::Registry* registry);

}  // namespace dkron::agent
