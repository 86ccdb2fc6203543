// Vault: a server's keys, and its copy of the encrypted secrets.
//
// The secrets are kept in memory so that dispatching a run never waits for the disk. A value is
// decrypted only for the moment of its use. Main loop's thread.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "domain/model/secrets.h"
#include "domain/secrets/keyring.h"

namespace dkron::secrets {

using SecretTable = std::map<std::string, store::Secret>;

class Vault {
 public:
  static constexpr std::size_t kRunLimitBytes = std::size_t{256} * 1024;
  // Of the values in one command, which bounds both a log entry and a turn of the main loop.
  static constexpr std::size_t kBatchBytes = std::size_t{256} * 1024;

  explicit Vault(std::string server_name) : server_name_(std::move(server_name)) {}

  void set_keys(Keyring keys) { keys_ = std::move(keys); }
  // A witness has no keys, and needs none.
  void set_witness() { is_witness_ = true; }
  bool is_witness() const { return is_witness_; }
  const Keyring& keys() const { return keys_; }
  SecretTable& table() { return table_; }
  const SecretTable& table() const { return table_; }

  // Conflict, with advice, if this server has no key.
  Result<void> check_has_key() const;
  // Checks the name and the value, and encrypts the value.
  Result<store::SetSecretCommand> seal(const std::string& name, std::string_view value) const;

  // The values for a run, or why it must fail.
  model::RunSecrets open(const model::JobSecrets& references) const;
  // Why a run would fail, or empty. A witness can tell only whether the secrets exist.
  std::string find_obstacle(const model::JobSecrets& references) const;

  // The next secrets after `*last_name` that do not use the first key, encrypted with it. It has
  // no entries at the end. Advances `*last_name`, and adds those it must skip to `undecryptable`.
  store::ReencryptSecretsCommand reencrypt_next(std::string* last_name,
                                                std::vector<std::string>* undecryptable) const;

 private:
  Result<std::string> open_one(const std::string& name) const;

  const std::string server_name_;
  Keyring keys_;
  bool is_witness_ = false;
  SecretTable table_;
};

}  // namespace dkron::secrets
