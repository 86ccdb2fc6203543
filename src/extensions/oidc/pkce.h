// The secret of one login, and the values that are derived from it (RFC 7636).
//
// Whoever starts a login keeps the verifier: a browser in a cookie, `dkron login` in memory. The
// state and the nonce follow from it, so servers keep nothing and any of them can finish a login.
// Thread-safe.
#pragma once

#include <string>
#include <string_view>

namespace dkron::oidc {

// Where `dkron login` waits for the browser, on 127.0.0.1.
inline constexpr std::string_view kLoopbackPath = "/dkron-login";

std::string make_verifier();
std::string challenge_of(std::string_view verifier);
std::string state_of(std::string_view challenge);
std::string nonce_of(std::string_view challenge);
// Whether the text has the form that these functions return.
bool is_pkce_value(std::string_view text);

}  // namespace dkron::oidc
