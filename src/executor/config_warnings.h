// Warnings about the executor and the `executor_config` of a job that is accepted.
//
// Pure function of the descriptors, thread-safe.
#pragma once

#include <string>
#include <vector>

#include "executor/registry.h"

namespace dkron::executor {

std::vector<std::string> config_warnings(const Registry& registry, const std::string& executor,
                                         const Config& config);

}  // namespace dkron::executor
