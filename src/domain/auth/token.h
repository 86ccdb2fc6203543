// Token: an ACL token without its secret, and the credentials that callers present.
//
// Values and functions without state, thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/error.h"
#include "lib/base/time.h"

namespace dkron::auth {

struct Token {
  static constexpr std::size_t kNameLimitBytes = 128;
  static constexpr std::size_t kPoliciesLimit = 32;

  std::string accessor{};
  std::string secret_hash{};
  std::string name{};
  bool is_management = false;
  std::vector<std::string> policies{};
  Instant created_at{};
  Instant expires_at{};  // Zero: never.
  std::string created_by{};
  bool is_session = false;
};

// A version 4 UUID from the kernel's generator, for accessors and secrets.
std::string random_uuid();
inline constexpr std::size_t kSecretHashBytes = 32;
// Secrets are random, so a fast hash without a salt is enough.
std::string hash_secret(std::string_view secret);
// For a secret that a gRPC client has chosen.
Result<void> check_chosen_secret(std::string_view secret);
// The time taken depends only on the lengths.
bool is_same_secret(std::string_view a, std::string_view b);

struct Credentials {
  static constexpr std::size_t kLimitBytes = std::size_t{16} * 1024;
  enum class Kind : std::uint8_t { None, Bearer, Basic };
  Kind kind = Kind::None;
  std::string secret{};  // For Basic, "user:password".
};
// Reads the value of an Authorization header. Unauthenticated if it is malformed.
Result<Credentials> parse_authorization(std::string_view header);

}  // namespace dkron::auth
