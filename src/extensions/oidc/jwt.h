// Jwt: a signed JSON Web Token (RFC 7519) that has been parsed but not verified.
//
// Values and pure functions, thread-safe.
#pragma once

#include <boost/json/object.hpp>
#include <cstddef>
#include <string>
#include <string_view>

#include "lib/base/error.h"

namespace dkron::oidc {

struct Jwt {
  static constexpr std::size_t kLimitBytes = std::size_t{64} * 1024;

  std::string text;
  std::string algorithm;
  std::string key_type;  // The one that the algorithm needs: "RSA" or the name of a curve.
  std::string key_id;    // May be empty.
  std::size_t signature_bytes = 0;
  boost::json::object claims;
};

// Accepts only asymmetric algorithms. Keys and key URLs in the header are never used.
Result<Jwt> parse_jwt(std::string_view text);

// Unauthenticated: "the JWT is not valid: " followed by `reason`.
std::unexpected<Error> refuse_jwt(const std::string& reason);

}  // namespace dkron::oidc
