// What a node with managed credentials does before its daemon starts. Blocks.
#pragma once

#include <functional>

#include "coordination/trust/credential_store.h"
#include "domain/config/config.h"

namespace dkron::agent {

trust::CredentialStore credential_store_of(const config::Config& config);

// Adopts manual credentials, or joins with the token, for which it waits as long as it takes.
// `on_waiting` gets the reason about once a second.
using OnWaiting = std::function<void(const Error&)>;
Result<void> obtain_credentials(const config::Config& config, const OnWaiting& on_waiting);

// Loads the settings, with the name, the role and the servers that the credentials know.
using LoadSettings = std::function<Result<config::Loaded>(const config::Sources&)>;
Result<config::Loaded> load_with_credentials(const config::Sources& sources,
                                             const LoadSettings& load);

// For --check-config. It changes nothing.
Result<void> check_credentials(const config::Config& config);

}  // namespace dkron::agent
