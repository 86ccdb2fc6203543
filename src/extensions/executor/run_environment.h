// The environment variables of a run, for executors that start a program. Entries have the form
// NAME=value. Pure functions, thread-safe.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "extensions/executor/executor.h"

namespace dkron::executor {

// The setting `env`: a comma-separated list, or a JSON object or list, whose values can have
// commas.
Result<std::vector<std::string>> parse_env(std::string_view text);

// In order of increasing precedence: the defaults of a pipeline's root, `inherited`, `own`, the
// variables that describe the run, its other inputs and its secrets.
std::vector<std::string> make_environment(const std::vector<std::string>& inherited,
                                          const std::vector<std::string>& own,
                                          const RunContext& context);

// Of entries with the same name only the last stays, as exec.Cmd does it.
std::vector<std::string> merge_environment(std::vector<std::string> entries);

// Rejects inputs that cannot be variables, or that have a reserved name.
Result<void> check_environment_inputs(const model::RunInputs& inputs);

}  // namespace dkron::executor
