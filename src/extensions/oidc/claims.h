// Turns the claims of a JWT whose signature has been verified into an identity.
//
// Pure functions, thread-safe.
#pragma once

#include <boost/json/object.hpp>

#include "domain/auth/authenticator.h"
#include "domain/config/login_settings.h"

namespace dkron::oidc {

// How far the issuer's clock may be ahead. Expiry has no such allowance.
inline constexpr Duration kClockSkew = seconds(60);

Result<void> check_issuer(const boost::json::object& claims, const config::Issuer& issuer);

// Unauthenticated if the token is not for this cluster or not valid now. Forbidden if none of its
// groups has a policy.
Result<auth::Identity> identify(const boost::json::object& claims, const config::Issuer& issuer,
                                Instant now);

}  // namespace dkron::oidc
