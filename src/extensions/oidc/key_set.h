// KeySet: the public keys of an issuer (RFC 7517), and the check of a signature against them.
//
// An immutable value.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "extensions/oidc/jwt.h"

namespace dkron::oidc {

class KeySet {
 public:
  static constexpr std::size_t kKeyLimit = 100;
  // How many keys a token is tried against, if it names none or several have its key ID.
  static constexpr std::size_t kAttemptLimit = 4;

  // Skips keys that are not for signatures, of an unknown type, or too weak. The set may be empty,
  // because an issuer must be able to withdraw its last key.
  static Result<KeySet> parse(std::string_view json);

  Result<void> verify(const Jwt& jwt) const;

 private:
  struct Key;
  static std::shared_ptr<const Key> import_key(const boost::json::object& jwk);

  std::vector<std::shared_ptr<const Key>> keys_;
};

}  // namespace dkron::oidc
