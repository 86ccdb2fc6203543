// How `dkron secret set` gets a value from standard input.
#pragma once

#include <string>

#include "lib/base/error.h"

namespace dkron::cli {

// Text as `echo` or an editor wrote it: drops a byte order mark, and the line end of a single line.
// A value with several lines keeps its last line end, which PEM files need.
Result<std::string> secret_from_text(std::string text);

// From a terminal, it asks for one line and does not show it. Otherwise it reads to the end.
Result<std::string> read_secret_input(const std::string& name);

}  // namespace dkron::cli
