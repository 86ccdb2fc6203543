// Whether the secrets of a snapshot can be decrypted. Values are never shown.
#pragma once

#include <optional>
#include <string>

#include "core/archive/verify.h"
#include "domain/secrets/keyring.h"
#include "tools/cli/api_command.h"
#include "trust.pb.h"

namespace dkron::cli {

inline constexpr Option kSecretsKeyFile{"secrets-key-file", Type::String, "",
                                        "Check the secrets against this key file or recovery kit"};

// Nullopt without kSecretsKeyFile.
Result<std::optional<secrets::Keyring>> read_key_file(const Flags& flags);

// These return a sentence for the operator, which is empty if every secret can be decrypted.
Result<std::string> check_secrets(const Path& snapshot, const secrets::Keyring& keys);
Result<std::string> check_secrets(const Path& snapshot, const archive::Contents& contents,
                                  const ApiClient& server);

// Whether a node of the snapshot uses a CA that is not in the kit.
Result<bool> lacks_authority(const Path& snapshot, const store::KeySet& kit);

}  // namespace dkron::cli
