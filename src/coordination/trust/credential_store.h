// CredentialStore: a node's credentials directory.
//
// The file "state" is the record. The other files, except the node's key, are derived from it, and
// any update repairs them. Updates take a lock, so a command can run beside the node. Blocks.
#pragma once

#include <functional>
#include <string>

#include "coordination/trust/key_set.h"
#include "lib/base/file.h"

namespace dkron::trust {

inline constexpr std::size_t kCredentialFileLimitBytes = std::size_t{2} * 1024 * 1024;

struct Credentials {
  store::NodeCredentials
      state{};  // Decrypted. Until the node has joined, the certificate is self-signed.
  std::string private_key{};
  std::string fingerprint{};  // Of that key.

  bool has_joined() const { return !state.keys().keys().empty(); }
  bool is_removed() const { return is_revoked(state.keys(), fingerprint); }
};

class CredentialStore {
 public:
  // `secrets_key_file` is the setting. If it names a file elsewhere, that file encrypts the state.
  explicit CredentialStore(Path directory, const Path& secrets_key_file = {});

  bool has_joined() const;
  bool has_external_key() const { return !external_key_.empty(); }
  // Without decrypting it.
  Result<store::NodeCredentials> read_state() const;
  Result<Credentials> load() const;

  // Creates the directory and the node's key if they are missing, and stores the change durably.
  using Change = std::function<Result<void>(Credentials*)>;
  Result<Credentials> update(const Change& change) const;

  // Deletes the state and the node's key.
  Result<void> forget() const;

 private:
  Result<void> decrypt(KeySet* keys) const;
  Result<void> save(store::NodeCredentials state) const;

  Path directory_;
  Path external_key_;
};

}  // namespace dkron::trust
