// The commands below `dkron notify` that have files of their own.
#pragma once

#include <string>
#include <vector>

#include "tools/cli/command.h"

namespace dkron::cli {

std::vector<Command> destination_commands();
std::vector<Command> silence_commands();

std::string destination_path(const std::string& name);

}  // namespace dkron::cli
