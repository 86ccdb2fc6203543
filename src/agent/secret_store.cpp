#include "agent/secret_store.h"

#include <algorithm>
#include <filesystem>

#include "core/state/secrets/secret_rows.h"
#include "lib/base/log.h"
#include "lib/base/paths.h"
#include "lib/base/text/base64.h"
#include "lib/base/try.h"

namespace dkron::agent {
namespace {

void warn_about_key_file(const config::Config& config, const secrets::Keyring& keys,
                         std::vector<std::string>* warnings) {
  const Path& file = config.secrets_key_file;
  const auto warn = [&file, warnings](const char* text) {
    warnings->push_back("secrets-key-file " + file.string() + " " + text);
  };
  std::error_code error;
  const auto permissions = std::filesystem::status(file, error).permissions();
  if (!error && (permissions & std::filesystem::perms::others_read) != std::filesystem::perms::none)
    warn("can be read by every user of this machine; set its mode to 600");
  if (is_inside_directory(file, config.snapshots.directory))
    warn("is in snapshot-dir, so a copy of that directory reveals the secrets; move the file");
  if (keys.has_key(decode_base64(config.encrypt).value_or("")))
    warn("contains the gossip key, which every agent has; use a key of its own");
}

}  // namespace

Result<secrets::Keyring> read_secrets_keys(const config::Config& config,
                                           std::vector<std::string>* warnings) {
  const Path& file = config.secrets_key_file;
  if (file.empty()) return secrets::Keyring();
  if (!config.server) {
    warnings->emplace_back("secrets-key-file is ignored on an agent; keep the key on servers only");
    return secrets::Keyring();
  }
  const auto unusable = [](const std::string& why) {
    return invalid("config: cannot use secrets-key-file: " + why);
  };
  std::error_code error;
  // A missing path is not shown, because it may be the key itself.
  const auto status = std::filesystem::status(file, error);
  if (error) return unusable(error.message());
  // Opening a pipe would block.
  if (!std::filesystem::is_regular_file(status))
    return unusable(file.string() + " is not a regular file");
  auto text = read_file(file, secrets::Keyring::kFileLimitBytes);
  if (!text) return unusable(text.error().message);
  auto keys = secrets::Keyring::parse(std::move(*text));
  if (!keys) return unusable(file.string() + ": " + keys.error().message);
  warn_about_key_file(config, *keys, warnings);
  return keys;
}

Result<void> SecretStore::load_keys(const config::Config& config) {
  std::vector<std::string> warnings;
  auto keys = read_secrets_keys(config, &warnings);
  if (!keys) return fail(keys.error());
  for (const std::string& warning : warnings) log::warning("config: " + warning);
  if (!keys->is_empty()) log::info("secrets: Loaded the keys", {{"first_key", keys->first_id()}});
  if (config.is_witness) vault_.set_witness();
  file_keys_ = std::move(*keys);
  vault_.set_keys(managed_keys_.followed_by(file_keys_));
  return {};
}

Result<void> SecretStore::set_managed_keys(std::string text) {
  DK_ASSIGN(managed_keys_, secrets::Keyring::parse(std::move(text)));
  vault_.set_keys(managed_keys_.followed_by(file_keys_));
  return {};
}

Result<void> SecretStore::load_table(const store::Reader& reader) {
  return state::load_secret_table(reader).transform(
      [this](secrets::SecretTable table) { vault_.table() = std::move(table); });
}

// Changes that were applied before the table was loaded arrive later, in order, so the table ends
// in the same state.
Result<void> SecretStore::follow(server::Replica& replica) {
  replica.subscribe(server::Replica::Stage::BeforeIndex, [this, &replica](const auto& change) {
    if (const auto* secret = std::get_if<state::SecretChanged>(&change))
      state::update_secret_table(*secret, &vault_.table());
    if (!std::holds_alternative<state::StateReplaced>(change)) return;
    if (const auto loaded = load_table(replica.store().reader()); !loaded)
      log::error("secrets: Could not load the secrets", {{"error", loaded.error()}});
  });
  return load_table(replica.store().reader());
}

std::size_t SecretStore::count_undecryptable() const {
  if (vault_.is_witness()) return 0;
  const auto count = std::ranges::count_if(vault_.table(), [this](const auto& entry) {
    return !vault_.keys().has_id(entry.second.value().key_id());
  });
  return static_cast<std::size_t>(count);
}

}  // namespace dkron::agent
