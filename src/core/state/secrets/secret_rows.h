// The rows of secrets, and the copy of them that a server keeps in memory. Thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/state/changes.h"
#include "domain/secrets/vault.h"
#include "storage/store/store.h"

namespace dkron::state {

inline constexpr std::string_view kSecretRows = "v/";
inline constexpr std::string_view kSecretUsageKey = "v/!usage";  // No secret can have this name.

// The encrypted addresses of destinations are among the secrets, under names of their own.
bool is_destination_secret(std::string_view name);

bool is_readable_secret_row(std::string_view key, std::string_view value);

Result<secrets::SecretTable> load_secret_table(const store::Reader& reader);
void update_secret_table(const SecretChanged& change, secrets::SecretTable* table);

// The number of secrets that each key encrypts, by the key's ID.
using SecretsByKey = std::map<std::string, std::uint64_t>;
// Ignores rows that are not secrets.
void count_secret(std::string_view key, std::string_view value, SecretsByKey* counts);
// Those that `key_ids` cannot decrypt, as "2 secrets (key 1a2b3c)". Empty if there are none.
std::string describe_undecryptable(SecretsByKey counts, const std::vector<std::string>& key_ids);

}  // namespace dkron::state
