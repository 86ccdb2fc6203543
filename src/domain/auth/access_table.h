// AccessTable: this server's copy of all tokens and policies, in memory.
//
// It follows the replicated state, so checking a token needs neither a leader nor the disk. Main
// loop's thread.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "domain/auth/principal.h"
#include "domain/auth/token.h"

namespace dkron::auth {

using TokenPtr = std::shared_ptr<const Token>;
// Too slow for the main loop if there are many.
void sort_oldest_first(std::vector<TokenPtr>* tokens);

struct NamedPolicy {
  std::string name;
  PolicyPtr policy;
  bool is_builtin = false;
};

class AccessTable {
 public:
  void set_token(Token token);
  void erase_token(const std::string& accessor);
  // Empty rules erase the policy. Rules that this build cannot read grant nothing.
  void set_policy(const std::string& name, const std::string& rules,
                  Omitted omitted = Omitted::Safe);
  void set_bootstraps(std::uint64_t count) { bootstraps_ = count; }

  std::uint64_t bootstraps() const { return bootstraps_; }
  const Token* find_token(const std::string& accessor) const;
  std::vector<TokenPtr> tokens() const;  // In no order; see sort_oldest_first().
  PolicyPtr find_policy(std::string_view name) const;
  bool is_builtin(std::string_view name) const;  // And not replaced.
  std::vector<NamedPolicy> policies() const;     // By name.

  // Null if there is no such token. Expiry is left to the caller.
  PrincipalPtr principal_of_secret(std::string_view secret) const;
  PrincipalPtr principal_of_accessor(const std::string& accessor) const;
  // Fills in the policies, `is_admin` and the proof of a principal that has no stored token.
  Principal with_policies(Principal principal) const;
  // Whether this table gives the principal of that proof the same permissions.
  bool confirms(std::string_view proof) const;

 private:
  // Every request looks one up, so it takes as few cache misses as possible.
  using Hash = std::array<char, kSecretHashBytes>;
  struct FirstBytes {
    std::size_t operator()(const Hash& hash) const noexcept;
  };
  struct Login {
    // Built on first use, and again after a policy has changed.
    mutable PrincipalPtr principal{};
    mutable std::uint64_t policy_changes = 0;
    std::string accessor{};
  };
  static Hash key_of(std::string_view secret_hash);
  PrincipalPtr principal_of_hash(std::string_view secret_hash) const;

  std::unordered_map<std::string, TokenPtr> tokens_;  // By accessor.
  std::unordered_map<Hash, Login, FirstBytes> logins_;
  std::map<std::string, PolicyPtr, std::less<>> policies_;
  std::uint64_t policy_changes_ = 0;
  std::uint64_t bootstraps_ = 0;
};

}  // namespace dkron::auth
