#include "core/state/secrets/secret_rows.h"

#include <string>

#include "core/state/typed_rows.h"
#include "domain/alerts/address.h"
#include "lib/base/text/lists.h"
#include "lib/base/try.h"
#include "storage/store/keys.h"

namespace dkron::state {

bool is_destination_secret(std::string_view name) {
  return name.starts_with(alerts::kSecretNamePrefix);
}

bool is_readable_secret_row(std::string_view key, std::string_view value) {
  const int size = static_cast<int>(value.size());
  if (key == kSecretUsageKey) return store::SecretUsage().ParseFromArray(value.data(), size);
  store::Secret secret;
  return model::check_secret_name(key.substr(kSecretRows.size())) &&
         secret.ParseFromArray(value.data(), size) && secrets::plain_size_of(secret.value());
}

// A row that cannot be decoded is kept without a value, so that it fails only its own runs.
Result<secrets::SecretTable> load_secret_table(const store::Reader& reader) {
  secrets::SecretTable table;
  DK_TRY(reader.scan(kSecretRows, store::keys::end_of(kSecretRows),
                     [&table](std::string_view key, std::string_view value) {
                       if (key == kSecretUsageKey) return true;
                       update_secret_table(
                           {std::string(key.substr(kSecretRows.size())), std::string(value)},
                           &table);
                       return true;
                     }));
  return table;
}

void update_secret_table(const SecretChanged& change, secrets::SecretTable* table) {
  store::Secret& secret = (*table)[change.name];
  const bool is_readable = secret.ParseFromString(change.row);
  if (!is_readable) secret.Clear();
  const bool is_plain = is_readable && is_destination_secret(change.name) && !secret.has_value();
  if (change.row.empty() || is_plain) table->erase(change.name);
}

void count_secret(std::string_view key, std::string_view value, SecretsByKey* counts) {
  if (!key.starts_with(kSecretRows) || key == kSecretUsageKey) return;
  if (store::Secret secret; parse_into(value, &secret) && secret.has_value())
    ++(*counts)[secret.value().key_id()];
}

std::string describe_undecryptable(SecretsByKey counts, const std::vector<std::string>& key_ids) {
  for (const std::string& id : key_ids) counts.erase(id);
  if (counts.empty()) return {};
  std::uint64_t total = 0;
  for (const auto& [id, count] : counts) total += count;
  return std::to_string(total) + (total == 1 ? " secret" : " secrets") +
         (counts.size() == 1 ? " (key " : " (keys ") +
         joined(counts, ", ", &SecretsByKey::value_type::first) + ")";
}

}  // namespace dkron::state
