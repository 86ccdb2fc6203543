// Verifier: checks the JWTs of one issuer, and remembers the valid bearer tokens briefly.
//
// Main loop's thread.
#pragma once

#include <functional>
#include <string>
#include <unordered_map>
#include <utility>

#include "domain/auth/authenticator.h"
#include "extensions/oidc/provider.h"

namespace dkron::oidc {

using OnIdentity = std::function<void(Result<auth::Identity>)>;

class Verifier {
 public:
  static constexpr Duration kCachedFor = seconds(30);
  static constexpr std::size_t kCacheLimit = 10'000;

  Verifier(const Clock& clock, config::Issuer issuer, Fetch fetch)
      : clock_(clock), provider_(clock, std::move(issuer), std::move(fetch)) {}

  Provider& provider() { return provider_; }

  // Both may respond at once. The errors are those of identify() and of the Provider.
  void verify_bearer(const std::string& text, OnIdentity done);
  void verify_id_token(const std::string& text, const std::string& nonce, OnIdentity done);

 private:
  void verify(Jwt parsed, OnIdentity done);

  const Clock& clock_;
  Provider provider_;
  std::unordered_map<std::string, auth::Identity> cache_;  // By the hash of the token.
  Duration cache_cleared_at_{0};
};

}  // namespace dkron::oidc
