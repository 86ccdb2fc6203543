// Warnings about the executor and the `executor_config` of a job that is accepted.
//
// Pure function of the descriptors, thread-safe.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "extensions/executor/registry.h"

namespace dkron::executor {

// How far `given` is from `name`; npos when it is too far to be a misspelling.
std::size_t typo_distance(std::string_view given, std::string_view name);

// Why every run with these settings fails, if it does. It is the first of config_warnings().
std::optional<std::string> find_config_failure(const Registry& registry,
                                               const std::string& executor, const Config& config);

// The rest of config_warnings().
std::vector<std::string> setting_warnings(const Registry& registry, const std::string& executor,
                                          const Config& config);

std::vector<std::string> config_warnings(const Registry& registry, const std::string& executor,
                                         const Config& config);

}  // namespace dkron::executor
