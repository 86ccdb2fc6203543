#include "roles/api/browser_policy.h"

#include <arpa/inet.h>

#include <algorithm>

#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"

namespace dkron::api {
namespace {

constexpr std::size_t kQuotedHeaderLimitBytes = 100;

std::string lower_header(const net::Request& request, std::string_view name) {
  return ascii_lower(net::find_header(request.headers, name));
}

std::string host_name_of(std::string_view authority) {
  const bool is_ipv6 = authority.starts_with('[');
  std::string_view name =
      authority.substr(0, is_ipv6 ? authority.find(']') + 1 : authority.find(':'));
  if (name.ends_with('.')) name.remove_suffix(1);
  return std::string(name);
}

std::string_view authority_of(std::string_view origin) {
  const std::size_t scheme = origin.find("://");
  return scheme == std::string_view::npos ? std::string_view() : origin.substr(scheme + 3);
}

bool is_ip_literal(const std::string& name) {
  in_addr address{};
  return name.starts_with('[') || inet_pton(AF_INET, name.c_str(), &address) == 1;
}

// DNS rebinding needs a name whose records the attacker controls.
bool is_allowed_host(const std::vector<std::string>& allowed, const std::string& name) {
  if (allowed.empty() || name.empty() || name == "localhost" || is_ip_literal(name)) return true;
  return std::ranges::any_of(allowed, [&name](std::string_view entry) {
    return entry == name || (entry.starts_with('*') && name.ends_with(entry.substr(1)));
  });
}

}  // namespace

bool is_cross_origin(const net::Request& request) {
  const std::string_view site = net::find_header(request.headers, "Sec-Fetch-Site");
  if (site == "same-origin" || site == "none") return false;
  if (!site.empty()) return true;
  const std::string origin = lower_header(request, "Origin");
  if (origin.empty()) return false;
  // A page of another origin cannot set X-Forwarded-Host without a preflight, which is refused.
  const std::string_view authority = authority_of(origin);
  return authority.empty() || (authority != lower_header(request, "Host") &&
                               authority != lower_header(request, "X-Forwarded-Host"));
}

Result<void> BrowserPolicy::check(const net::Request& request, bool is_page) const {
  if (!allowed_hosts.empty()) {
    const std::string host = host_name_of(lower_header(request, "Host"));
    if (!is_allowed_host(allowed_hosts, host)) {
      return fail(ErrorCode::Forbidden, "the host name " +
                                            go::quote(host.substr(0, kQuotedHeaderLimitBytes)) +
                                            " is not allowed; add it to http-allowed-hosts");
    }
  }
  if (!is_cross_origin(request)) return {};
  if (is_page && lower_header(request, "Sec-Fetch-Mode") == "navigate") return {};
  const std::string origin = lower_header(request, "Origin");
  if (std::ranges::any_of(allowed_origins, [&origin](const std::string& entry) {
        return entry == "*" || (entry == origin && entry != "self");
      }))
    return {};
  if (origin.empty())
    return fail(ErrorCode::Forbidden, "requests from other sites are not allowed");
  std::string text = "requests from the origin " +
                     go::quote(origin.substr(0, kQuotedHeaderLimitBytes)) +
                     " are not allowed; add it to cors-allowed-origins";
  // Without that header, the server's own pages are recognized only by the host.
  if (net::find_header(request.headers, "Sec-Fetch-Site").empty())
    text += ". If it is a proxy for this server, make it pass on Host or X-Forwarded-Host instead";
  return fail(ErrorCode::Forbidden, std::move(text));
}

std::string BrowserPolicy::cors_origin(const net::Request& request) const {
  const std::string origin = lower_header(request, "Origin");
  return std::ranges::contains(allowed_origins, origin) ? origin : "*";
}

}  // namespace dkron::api
