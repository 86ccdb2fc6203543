#include "domain/config/sections/read_security.h"

#include <re2/re2.h>

#include <algorithm>

#include "domain/config/sections/read_credentials.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"

namespace dkron::config {
namespace {

constexpr std::size_t kAllowListLimit = 256;
constexpr std::size_t kCredentialLimitBytes = 1'024;

Result<std::string> read_allowed_origin(const std::string& text) {
  static const RE2 kOrigin(R"([a-z][a-z0-9+.-]*://(\[[0-9a-f:.]+\]|[a-z0-9._-]+)(:[0-9]{1,5})?)");
  std::string origin = text.ends_with('/') ? text.substr(0, text.size() - 1) : text;
  if (origin != "*" && origin != "self" && !RE2::FullMatch(origin, kOrigin)) {
    return invalid("config: cors-allowed-origins: " + go::quote(origin) +
                   " is not an origin. Use the form https://app.example.com, \"self\" or \"*\"");
  }
  // Browsers omit the default port.
  if (origin.starts_with("http://") && origin.ends_with(":80")) origin.resize(origin.size() - 3);
  if (origin.starts_with("https://") && origin.ends_with(":443")) origin.resize(origin.size() - 4);
  return origin;
}

// A port is dropped, because DNS rebinding depends only on the name.
Result<std::string> read_allowed_host(const std::string& host) {
  static const RE2 kHost(R"((\*|\[[0-9a-f:.]+\]|(?:\*\.)?[a-z0-9._-]*[a-z0-9])\.?(?::[0-9]+)?)");
  std::string name;
  if (RE2::FullMatch(host, kHost, &name)) return name;
  return invalid("config: http-allowed-hosts: " + go::quote(host) +
                 " is not a host name. Use the form dkron.example.com or *.example.com");
}

Result<std::vector<std::string>> read_allow_list(
    const Settings& settings, std::string_view name,
    Result<std::string> (*read_item)(const std::string&)) {
  std::vector<std::string> items;
  for (const std::string& text : settings.at(name)) {
    if (go::trim_space(text).empty()) continue;
    auto item = read_item(ascii_lower(go::trim_space(text)));
    if (!item) return fail(item.error());
    items.push_back(std::move(*item));
  }
  if (items.size() <= kAllowListLimit) return items;
  return invalid("config: " + std::string(name) + " has more than " +
                 std::to_string(kAllowListLimit) + " entries");
}

Result<void> check_basic_credentials(const Security& security) {
  if (security.username.empty() != security.password.empty())
    return invalid("config: username and password must be set together");
  if (security.username.contains(':')) return invalid("config: username must not contain a colon");
  if (std::max(security.username.size(), security.password.size()) > kCredentialLimitBytes)
    return invalid("config: username and password must be at most 1024 bytes long");
  return {};
}

// Dkron Pro's files have the key acl.enabled, which the flag overrides.
bool read_acl_enabled(const Sources& sources, const FileValues& file, const Settings& settings) {
  const auto flag = find_setting(sources, file,
                                 *std::ranges::find(agent_options(), "acl-enabled", &Option::name));
  if (flag && *flag) return read_bool(settings.at("acl-enabled").back());
  // A node that joins with only a token must not be the open one in a secured cluster.
  return read_bool(settings.at("acl.enabled").back()) ||
         (has_managed_credentials(settings) && settings.at("username").back().empty());
}

}  // namespace

Result<Security> read_security(const Sources& sources, const FileValues& file,
                               const Settings& settings) {
  Security security;
  security.username = settings.at("username").back();
  security.password = settings.at("password").back();
  if (auto checked = check_basic_credentials(security); !checked) return fail(checked.error());
  security.acl_enabled = read_acl_enabled(sources, file, settings);
  const auto is_given = [&](std::string_view name) {
    const auto given =
        find_setting(sources, file, *std::ranges::find(agent_options(), name, &Option::name));
    return given && *given && !(*given)->back().empty();
  };
  security.is_acl_turned_off =
      !security.acl_enabled && (is_given("acl-enabled") || is_given("acl.enabled"));
  security.allows_insecure_cluster = read_bool(settings.at("allow-insecure-cluster").back());
  auto origins = read_allow_list(settings, "cors-allowed-origins", read_allowed_origin);
  if (!origins) return fail(origins.error());
  security.allowed_origins = std::move(*origins);
  auto hosts = read_allow_list(settings, "http-allowed-hosts", read_allowed_host);
  if (!hosts) return fail(hosts.error());
  security.allowed_hosts = std::move(*hosts);
  security.audit_enabled = read_bool(settings.at("audit-enabled").back());
  security.audit_file = settings.at("audit-file").back();
  if (!security.audit_enabled && !security.audit_file.empty())
    return invalid("config: audit-file cannot be used with audit-enabled=false");
  return security;
}

}  // namespace dkron::config
