#include "tools/cli/backup/snapshot_secrets.h"

#include <algorithm>
#include <boost/json.hpp>

#include "agent/secret_store.h"
#include "coordination/trust/key_set.h"
#include "core/archive/compare.h"
#include "core/state/nodes/registry.h"
#include "lib/base/text/lists.h"
#include "lib/base/try.h"
#include "tools/cli/jobs/job_support.h"
#include "tools/cli/setup/kit_file.h"

namespace dkron::cli {
namespace {

template <class CanDecrypt>
Result<std::string> list_undecryptable(const Path& snapshot, const std::string& holder,
                                       const CanDecrypt& can_decrypt) {
  state::SecretsByKey counts;
  std::vector<std::string> names;
  DK_TRY(archive::decode(snapshot, [&](const archive::Row& row) {
    if (!row.key.starts_with(state::kSecretRows) || row.key == state::kSecretUsageKey) return;
    const std::string name = row.key.substr(state::kSecretRows.size());
    store::Secret secret;
    if (secret.ParseFromString(row.value) &&
        (!secret.has_value() || can_decrypt(name, secret.value())))
      return;
    state::count_secret(row.key, row.value, &counts);
    if (names.size() == archive::Difference::kNamesLimit) names.emplace_back("...");
    if (names.size() < archive::Difference::kNamesLimit) names.push_back(name);
  }));
  if (names.empty()) return std::string();
  return holder + " cannot decrypt " + state::describe_undecryptable(counts, {}) +
         " of the snapshot: " + joined(names) +
         ". Jobs that use them fail until the servers have the right key";
}

}  // namespace

Result<std::optional<secrets::Keyring>> read_key_file(const Flags& flags) {
  if (!flags.has("secrets-key-file")) return std::nullopt;
  config::Config server;
  server.server = true;
  server.secrets_key_file = flags.get("secrets-key-file", {&kSecretsKeyFile, 1});
  // A pipe can be read only once.
  std::error_code error;
  const bool is_file = std::filesystem::is_regular_file(server.secrets_key_file, error);
  if (const auto kit = is_file ? read_kit_file(server.secrets_key_file) : invalid("")) {
    DK_ASSIGN(auto keys, secrets::Keyring::parse(trust::secrets_keys_text(kit->keys())));
    return std::optional(std::move(keys));
  }
  std::vector<std::string> ignored;
  DK_ASSIGN(auto keys, agent::read_secrets_keys(server, &ignored));
  return std::optional(std::move(keys));
}

Result<std::string> check_secrets(const Path& snapshot, const secrets::Keyring& keys) {
  return list_undecryptable(snapshot, "the key file", [&keys](const auto& name, const auto& value) {
    return keys.open(name, value).has_value();
  });
}

Result<std::string> check_secrets(const Path& snapshot, const archive::Contents& contents,
                                  const ApiClient& server) {
  if (contents.secrets.empty()) return std::string();
  const auto status = server.call("GET", "/v1/recovery").and_then(object_from);
  if (!status || !status->contains("secret_keys")) {
    return "the server did not report its keys, so it may be unable to decrypt " +
           state::describe_undecryptable(contents.secrets, {}) +
           " of the snapshot. Check with --secrets-key-file";
  }
  const json::array& ids = array_in(*status, "secret_keys");
  return list_undecryptable(snapshot, text_of(*status, "node"),
                            [&ids](const auto&, const auto& value) {
                              return std::ranges::contains(ids, json::value(value.key_id()));
                            });
}

Result<bool> lacks_authority(const Path& snapshot, const store::KeySet& kit) {
  const auto authorities = trust::keys_of(kit, trust::Key::CA);
  bool is_lacking = false;
  DK_TRY(archive::decode(snapshot, [&](const archive::Row& row) {
    store::RegisteredNode node;
    if (!row.key.starts_with(state::kNodeRows) || !node.ParseFromString(row.value)) return;
    is_lacking |= !node.authority().empty() &&
                  !std::ranges::contains(authorities, node.authority(), &trust::Key::id);
  }));
  return is_lacking;
}

}  // namespace dkron::cli
