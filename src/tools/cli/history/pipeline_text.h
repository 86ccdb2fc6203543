// Pipeline runs as the command line prints them. The arguments are responses of the REST API.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "tools/cli/api_command.h"

namespace dkron::cli {

// The strings in a list field.
std::vector<std::string> strings_in(const json::object& object, std::string_view field);
// "a, b and 12 more".
std::string step_names_text(const std::vector<std::string>& names);

extern const Table kPipelineTable;
extern const Table kPipelineRunTable;
extern const Table kStepTable;
// The tree of steps, and what to do next. Commands in it name `job`, which the user may read.
std::string pipeline_text(const json::object& run, const std::string& job);
// Lines that say how to continue the run, or why that is not possible.
std::vector<std::string> resume_advice(const json::object& run, const std::string& job);

}  // namespace dkron::cli
