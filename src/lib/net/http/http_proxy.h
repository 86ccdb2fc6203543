// Chooses the proxy for a request by the rules of Go's http.ProxyFromEnvironment, which differ from
// libcurl's: upper-case variables win, ALL_PROXY is ignored, NO_PROXY takes ports and CIDR blocks,
// and loopback addresses never use a proxy.
//
// Free functions; thread-safe.
#pragma once

#include <string>
#include <string_view>

namespace dkron::net {

struct ProxySettings {
  std::string http;
  std::string https;
  std::string no_proxy;
};

ProxySettings proxy_settings_from_environment();

// The proxy as a URL for libcurl, with scheme and port. Empty for a direct connection.
std::string choose_proxy(const ProxySettings& settings, std::string_view url);

}  // namespace dkron::net
