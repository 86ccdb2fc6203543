// How a node gets its first credentials without a join token, and the recovery kit. Blocks.
#pragma once

#include <string>

#include "coordination/trust/credential_store.h"
#include "domain/config/config.h"

namespace dkron::trust {

struct FirstServer {
  std::string name;
  Duration lifetime{0};  // 0: that of the kit, or the default.
  // For a restore. Agents whose certificates were valid at `snapshot_time` can still renew them.
  const store::RecoveryKit* kit = nullptr;
  Instant snapshot_time{};
};
// Conflict if the store already has credentials.
Result<Credentials> create_first_server(const CredentialStore& store, const FirstServer& server);

// Whether the settings name manual credentials.
bool can_adopt(const config::Config& config);
// Imports them. Once the node has credentials, it reads only ca-key-file and client-crl-file.
Result<void> adopt(const config::Config& config, Credentials* credentials);

// The file is text, so that it fits into a password manager. It has a checksum.
Result<std::string> format_kit(const Credentials& server);
Result<store::RecoveryKit> parse_kit(std::string saved);

}  // namespace dkron::trust
