// Principal: who is calling, with the policies that they had when they were authenticated.
//
// Immutable and shared between threads.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "domain/auth/policy.h"
#include "lib/base/time.h"

namespace dkron::auth {

class DecisionCache;

struct Principal {
  enum class Kind : std::uint8_t {
    Anonymous,  // No credentials. An administrator if authentication is off.
    Password,
    Token,
    Session,  // A token that a login created.
    Jwt,
    Certificate,
  };
  Kind kind = Kind::Anonymous;
  std::string name{};
  std::string accessor{};  // Of a token or a session.
  bool is_admin = false;
  std::vector<std::string> policy_names{};
  std::vector<PolicyPtr> policies{};  // Those that exist.
  Instant expires_at{};               // Zero: never.
  // Names the token and has a digest of what it may do. A server that forwards a write sends it
  // along, and the leader refuses the write unless its own state gives the same proof. It is not a
  // credential. Empty if no replicated state was involved.
  std::string proof{};
  std::shared_ptr<DecisionCache> decisions{};  // Null unless has_large_policies().

  // How many job names the main loop may check against the policies in one turn, at least 1.
  std::size_t names_per_turn() const;
  bool has_large_policies() const { return names_per_turn() < 256; }

  // For job history and the audit log: "token deploy", "user alice" or "anonymous".
  std::string describe() const;
};
using PrincipalPtr = std::shared_ptr<const Principal>;

// The caller when authentication is off.
const PrincipalPtr& unrestricted_principal();
// A caller without credentials when it is on.
const PrincipalPtr& anonymous_principal();

}  // namespace dkron::auth
