// SecretStore: fills a server's vault with the keys of its secrets-key-file and with the secrets of
// its replica. On an agent, the vault stays empty. Main loop's thread.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "domain/config/config.h"
#include "domain/secrets/vault.h"
#include "roles/server/replica.h"

namespace dkron::agent {

// Empty if the node has no key file. Blocks for a short read.
Result<secrets::Keyring> read_secrets_keys(const config::Config& config,
                                           std::vector<std::string>* warnings);

class SecretStore {
 public:
  explicit SecretStore(const std::string& node_name) : vault_(node_name) {}

  // At a start and a reload. After an error, the earlier keys stay in use.
  Result<void> load_keys(const config::Config& config);
  // In the format of a key file. They come before the keys of secrets-key-file.
  Result<void> set_managed_keys(std::string text);
  Result<void> follow(server::Replica& replica);

  const secrets::Vault& vault() const { return vault_; }
  std::size_t count_undecryptable() const;

 private:
  Result<void> load_table(const store::Reader& reader);

  secrets::Vault vault_;
  secrets::Keyring managed_keys_;
  secrets::Keyring file_keys_;
};

}  // namespace dkron::agent
