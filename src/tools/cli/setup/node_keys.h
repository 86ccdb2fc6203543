// The secrets keys of the server on this machine, for commands that work while it is stopped.
// Blocking; one thread.
#pragma once

#include <optional>

#include "domain/config/config.h"
#include "domain/secrets/keyring.h"
#include "tools/cli/api_command.h"

namespace dkron::cli {

// The settings that a server would have with the same --config and environment.
Result<config::Loaded> load_server_settings(const Flags& flags);

// The keys of that server, if `data_dir` is its data directory. Nullopt if it is not, or if the
// settings name no keys. Keys that cannot be read cause a warning, because an outage must not wait.
std::optional<secrets::Keyring> find_own_keys(const Path& data_dir, const Flags& flags);

}  // namespace dkron::cli
