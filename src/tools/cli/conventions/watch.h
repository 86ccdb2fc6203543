// --watch, which repeats a command that shows a list or a status.
//
// On a terminal, each table replaces the previous one. Otherwise, and for JSON and YAML, the output
// is appended whenever it changes. Blocking; it redirects the standard streams while the command
// runs.
#pragma once

#include "tools/cli/command.h"

namespace dkron::cli {

inline constexpr config::Option kWatchOption{"watch", config::Type::Bool, "",
                                             "Refresh every 2 seconds until interrupted"};

// Returns if the first try fails, if the credentials are refused, or if the output is closed. It
// shows any other error and continues, so that it outlasts a failover.
Result<int> watch_command(const Found& found, const config::Flags& flags);

}  // namespace dkron::cli
