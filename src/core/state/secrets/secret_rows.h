// The rows of secrets, and the copy of them that a server keeps in memory. Thread-safe.
#pragma once

#include <string_view>

#include "core/state/changes.h"
#include "domain/secrets/vault.h"
#include "storage/store/store.h"

namespace dkron::state {

inline constexpr std::string_view kSecretRows = "v/";
inline constexpr std::string_view kSecretUsageKey = "v/!usage";  // No secret can have this name.

bool is_readable_secret_row(std::string_view key, std::string_view value);

Result<secrets::SecretTable> load_secret_table(const store::Reader& reader);
void update_secret_table(const SecretChanged& change, secrets::SecretTable* table);

}  // namespace dkron::state
