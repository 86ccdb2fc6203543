#include "lib/net/http/http_proxy.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <optional>

#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"
#include "lib/net/http/http_url.h"

namespace dkron::net {
namespace {

// IPv4 addresses are mapped to ::ffff:a.b.c.d.
using IpBytes = std::array<unsigned char, 16>;
constexpr std::int64_t kIpBits = 128;
constexpr std::int64_t kMappedPrefixBits = 96;

std::optional<IpBytes> parse_ip_bytes(std::string_view text) {
  const std::string mapped = (text.find(':') == text.npos ? "::ffff:" : "") + std::string(text);
  IpBytes bytes{};
  const bool has_separator = text.find_first_of(".:") != text.npos;
  if (!has_separator || ::inet_pton(AF_INET6, mapped.c_str(), bytes.data()) != 1)
    return std::nullopt;
  return bytes;
}

bool is_in_block(const IpBytes& ip, std::string_view block) {
  const std::size_t slash = block.find('/');
  const auto base = parse_ip_bytes(block.substr(0, slash));
  const auto length = go::parse_int(block.substr(slash + 1));
  const std::int64_t skipped = block.find(':') == block.npos ? kMappedPrefixBits : 0;
  if (!base || !length || *length < 0 || *length > kIpBits - skipped) return false;
  for (std::size_t bit = 0; bit < static_cast<std::size_t>(*length + skipped); ++bit) {
    if (((ip[bit / 8] ^ (*base)[bit / 8]) & (0x80 >> (bit % 8))) != 0) return false;
  }
  return true;
}

struct ProxyTarget {
  std::string host;
  std::string port;
  std::optional<IpBytes> ip;
};

// `entry` is one item of NO_PROXY, in lower case.
bool is_exempted_by(std::string_view entry, const ProxyTarget& target) {
  if (entry == "*") return true;
  if (entry.find('/') != entry.npos) return target.ip && is_in_block(*target.ip, entry);
  const std::size_t colon = entry.rfind(':');
  if (colon != entry.npos && !entry.ends_with(']') && !parse_ip_bytes(entry)) {
    const std::string_view port = entry.substr(colon + 1);
    if (!port.empty() && port != target.port) return false;
    entry = entry.substr(0, colon);
  }
  if (entry.starts_with('[') && entry.ends_with(']')) entry = entry.substr(1, entry.size() - 2);
  if (entry.empty()) return false;
  if (target.ip) return parse_ip_bytes(entry) == target.ip;
  if (entry.starts_with("*.")) entry.remove_prefix(1);
  if (entry.starts_with('.')) return target.host.ends_with(entry);
  return target.host == entry || target.host.ends_with("." + std::string(entry));
}

bool is_exempted(std::string_view no_proxy, const ProxyTarget& target) {
  if (target.host == "localhost") return true;
  if (target.ip && (is_in_block(*target.ip, "127.0.0.0/8") || is_in_block(*target.ip, "::1/128")))
    return true;
  while (!no_proxy.empty()) {
    const std::string_view entry = no_proxy.substr(0, no_proxy.find(','));
    if (is_exempted_by(ascii_lower(go::trim_space(entry)), target)) return true;
    no_proxy.remove_prefix(std::min(entry.size() + 1, no_proxy.size()));
  }
  return false;
}

// libcurl would use port 1080 for HTTP proxies, and resolve names locally for SOCKS5.
std::string to_curl_proxy(std::string proxy) {
  if (proxy.find("://") == proxy.npos) proxy.insert(0, "http://");
  const std::size_t start = proxy.find("://") + 3;
  proxy.resize(std::min(proxy.find('/', start), proxy.size()));
  const std::string scheme = url_scheme(proxy);
  if (scheme == "socks5") return "socks5h://" + proxy.substr(start);
  if (scheme == "http" && url_port(proxy) == "80" && !proxy.ends_with(":80")) proxy += ":80";
  return proxy;
}

std::string first_variable(const char* upper, const char* lower) {
  for (const char* name : {upper, lower}) {
    const char* value = std::getenv(name);
    if (value != nullptr && *value != '\0') return value;
  }
  return "";
}

}  // namespace

ProxySettings proxy_settings_from_environment() {
  return {first_variable("HTTP_PROXY", "http_proxy"), first_variable("HTTPS_PROXY", "https_proxy"),
          first_variable("NO_PROXY", "no_proxy")};
}

std::string choose_proxy(const ProxySettings& settings, std::string_view url) {
  const std::string& proxy = url_scheme(url) == "https" ? settings.https : settings.http;
  if (proxy.empty()) return "";
  const std::string host = url_host(url);
  if (is_exempted(settings.no_proxy, {host, url_port(url), parse_ip_bytes(host)})) return "";
  return with_escaped_user(to_curl_proxy(proxy));
}

}  // namespace dkron::net
