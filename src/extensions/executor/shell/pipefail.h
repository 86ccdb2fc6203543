// Runs a shell command so that a pipe fails if any of its parts does. Thread-safe.
#pragma once

#include <string>
#include <string_view>

#include "extensions/executor/executor.h"

namespace dkron::executor {

// For `sh -c`. Its arguments are the command, the command's $0, and the command's arguments.
// Older versions of dash lack the option. With xpg_echo, the echo of bash works like theirs.
inline constexpr std::string_view kPipefailScript =
    R"(/bin/sh -o pipefail -c : 2>/dev/null && exec /bin/sh -o pipefail -c "$@"; )"
    R"(for b in /bin/bash /usr/bin/bash /usr/local/bin/bash; do )"
    R"([ -x $b ] && exec $b -O xpg_echo -o pipefail -c "$@"; done; )"
    R"(echo "pipefail: /bin/sh lacks this option, and bash is not installed; )"
    R"(install it, or set pipefail to false" >&2; exit 127)";

bool needs_pipefail(const Config& config);
// The same as one command, for a node that does not know the setting.
std::string with_pipefail(std::string_view command);

}  // namespace dkron::executor
