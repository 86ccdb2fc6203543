// Registry: the nodes that have joined with managed credentials, their revoked keys, and the join
// tokens (docs/internals/credentials.md). A plain value, which a server keeps in memory.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "core/state/changes.h"
#include "storage/store/store.h"
#include "trust.pb.h"

namespace dkron::state {

inline constexpr std::string_view kNodeRows = "z/n/";
inline constexpr std::string_view kRevokedKeyRows = "z/r/";
inline constexpr std::string_view kJoinTokenRows = "m/join/";

struct Registry {
  std::map<std::string, store::RegisteredNode> nodes;
  std::map<std::string, std::string> revoked;  // The name of each key's node.
  std::set<std::string> revoked_names;
  std::map<std::string, store::JoinToken> tokens;

  const store::RegisteredNode* find(const std::string& name) const;
  bool has(const std::string& name, const std::string& key) const;
  bool is_removed(const std::string& name) const {
    return revoked_names.contains(name) && !nodes.contains(name);
  }
  void apply(const RegistryChanged& change);
};

Result<Registry> load_registry(const store::Reader& reader);

inline std::string join_token_id(const std::string& secret_hash) {
  return secret_hash.substr(0, 16);
}

// "valid", "expired", "used", or "void" after a recovery.
std::string_view join_token_state(const store::JoinToken& token, std::int64_t now,
                                  std::uint64_t recovery_epoch);

inline const char* role_of(const store::NodeIdentity& identity) {
  if (identity.is_witness()) return "witness";
  return identity.is_server() ? "server" : "agent";
}

inline bool has_same_role(const store::NodeIdentity& a, const store::NodeIdentity& b) {
  return a.is_server() == b.is_server() && a.is_witness() == b.is_witness();
}

// A server's token also admits a witness, which gets less.
inline bool admits_role(const store::NodeIdentity& grant, const store::NodeIdentity& node) {
  return has_same_role(grant, node) || (grant.is_server() && node.is_server() && node.is_witness());
}

std::string name_taken_text(const std::string& name);

}  // namespace dkron::state
