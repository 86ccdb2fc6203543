// The settings for single sign-on, JWT bearer tokens and sessions.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "lib/base/time.h"

namespace dkron::config {

inline constexpr std::string_view kOidcCallbackPath = "v1/auth/oidc/callback";

// An identity provider, and what its tokens must say.
struct Issuer {
  std::string url{};  // Empty: not configured.
  std::string audience{};
  std::string ca_file{};
  // A claim's name, or a JSON pointer if it starts with a slash.
  std::string groups_claim = "groups";
  std::string name_claim = "sub";
  std::multimap<std::string, std::string> policies_by_group{};
  // The audience is an OAuth client, so a token that another client requested is refused.
  bool is_audience_client = false;
};

struct Login {
  Issuer oidc{};  // Its audience is the client ID.
  std::string client_secret{};
  std::string redirect_url{};  // Ends with kOidcCallbackPath.
  std::string scopes{};        // Separated by spaces.
  Issuer jwt{};
  Duration session_ttl = hours(8);
};

// Whether the URL is https, or http on a loopback address, and has no credentials or fragment.
bool is_protected_url(std::string_view url);

}  // namespace dkron::config
