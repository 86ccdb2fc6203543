// The examples in the help of each command. They use the jobs, pools and nodes of `dkron demo`, and
// tests/integration/interfaces/test_help_examples.py runs them there. Pure functions.
#pragma once

#include <string>

#include "tools/cli/command.h"

namespace dkron::cli {

// Each example is a comment and a shell command, with `indent` before both. A group that has none
// of its own shows one for each of its first commands.
std::string examples_text(const Found& found, const std::string& indent);

}  // namespace dkron::cli
