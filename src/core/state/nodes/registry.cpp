#include "core/state/nodes/registry.h"

#include <algorithm>

#include "core/state/subject_builder.h"
#include "lib/base/text/go_text.h"

namespace dkron::state {

const store::RegisteredNode* Registry::find(const std::string& name) const {
  const auto found = nodes.find(name);
  return found == nodes.end() ? nullptr : &found->second;
}

bool Registry::has(const std::string& name, const std::string& key) const {
  const store::RegisteredNode* node = find(name);
  return node != nullptr && std::ranges::contains(node->keys(), key);
}

void Registry::apply(const RegistryChanged& change) {
  const auto update = [&change](std::string_view prefix, auto* table) {
    if (!change.key.starts_with(prefix)) return;
    const std::string name = change.key.substr(prefix.size());
    if (change.row.empty() || !(*table)[name].ParseFromString(change.row)) table->erase(name);
  };
  update(kNodeRows, &nodes);
  update(kJoinTokenRows, &tokens);
  if (!change.key.starts_with(kRevokedKeyRows)) return;
  const std::string name = parse_as<store::RevokedKey>(change.row).name();
  revoked[change.key.substr(kRevokedKeyRows.size())] = name;
  revoked_names.insert(name);
}

Result<Registry> load_registry(const store::Reader& reader) {
  Registry registry;
  for (const std::string_view prefix : {kNodeRows, kRevokedKeyRows, kJoinTokenRows}) {
    DK_TRY(reader.scan(prefix, store::keys::end_of(prefix),
                       [&registry](std::string_view key, std::string_view row) {
                         registry.apply({std::string(key), std::string(row)});
                         return true;
                       }));
  }
  return registry;
}

std::string_view join_token_state(const store::JoinToken& token, std::int64_t now,
                                  std::uint64_t recovery_epoch) {
  if (token.recovery_epoch() != recovery_epoch) return "void";
  if (token.expires_at() <= now) return "expired";
  return token.used() >= token.uses() ? "used" : "valid";
}

std::string name_taken_text(const std::string& name) {
  return "the name " + go::quote(name) +
         " is already taken by another node. Choose another --node-name, or, if this machine "
         "replaces that node, first run `dkron node remove` with that name";
}

}  // namespace dkron::state
