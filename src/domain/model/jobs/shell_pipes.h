// Pipes in the text of a shell command. Pure function, thread-safe.
#pragma once

#include <string_view>

namespace dkron::model {

// Whether the script has the operator `|`, outside of quotes, comments and the patterns of `case`.
bool has_pipe(std::string_view script);

}  // namespace dkron::model
