// --context, which selects a cluster for one command.
//
// It takes precedence over the environment: an exported address must not redirect the command, and
// another cluster's token must not reach the context's servers.
#pragma once

#include "tools/cli/command.h"

namespace dkron::cli {

inline constexpr config::Option kContextOption{
    "context", config::Type::String, "",
    "Context to use instead of the current one (environment: DKRON_CONTEXT)"};

// Fails if the context does not exist, or if another flag names a different target. It changes the
// environment of the process, so call it before any thread starts.
Result<void> apply_context_flag(const Found& found, const config::Flags& flags);

}  // namespace dkron::cli
