#include "domain/config/sections/read_login.h"

#include <re2/re2.h>

#include <algorithm>

#include "lib/base/text/go_text.h"

namespace dkron::config {
namespace {

constexpr std::size_t kPolicyGroupsLimit = 1'000;
constexpr std::size_t kLoginUrlLimitBytes = 2'048;

std::string login_text(const Settings& settings, std::string_view name) {
  const List& values = settings.at(name);
  return values.empty() ? "" : values.back();
}

// A setting without a default that has no effect unless `needed` is set.
Result<void> refuse_without(const Settings& settings, std::string_view prefix,
                            const std::string& needed) {
  for (const Option& option : agent_options()) {
    if (option.name.starts_with(prefix) && login_text(settings, option.name) != option.standard)
      return invalid("config: " + std::string(option.name).append(" requires ").append(needed));
  }
  return {};
}

Result<std::string> read_login_url(const Settings& settings, const std::string& name) {
  std::string url = login_text(settings, name);
  if (is_protected_url(url) && !url.contains('?')) return url;
  return invalid("config: " + name +
                 " must be an https URL without credentials, query or fragment. http is allowed "
                 "only for loopback addresses");
}

// The policy comes first because it cannot contain a colon. So a group may contain anything, and
// one that was split at a comma by mistake is noticed.
Result<void> read_policy_groups(const Settings& settings, const std::string& name, Issuer* issuer) {
  static const RE2 kEntry(R"((?s)([\w-][\w.-]{0,127}):(.+))");
  const auto malformed = [&name](const std::string& entry) {
    return invalid("config: " + name + ": " + go::quote(entry) +
                   " is not of the form POLICY:GROUP. If the group contains a comma, put the "
                   "flag's value in double quotes, or use a list in the configuration file");
  };
  for (const std::string& entry : settings.at(name)) {
    if (entry.empty()) continue;
    std::string policy;
    std::string group;
    if (!RE2::FullMatch(entry, kEntry, &policy, &group)) return malformed(entry);
    issuer->policies_by_group.emplace(std::move(group), std::move(policy));
  }
  if (issuer->policies_by_group.empty())
    return invalid("config: " + name + " is not set, so every login would be refused");
  if (issuer->policies_by_group.size() > kPolicyGroupsLimit)
    return invalid("config: " + name + " has more than 1000 entries");
  return {};
}

Result<void> read_oidc(const Settings& settings, Login* login) {
  if (login_text(settings, "oidc-issuer").empty())
    return refuse_without(settings, "oidc-", "oidc-issuer");
  const auto issuer = read_login_url(settings, "oidc-issuer");
  if (!issuer) return fail(issuer.error());
  login->oidc = {.url = *issuer,
                 .audience = login_text(settings, "oidc-client-id"),
                 .ca_file = login_text(settings, "oidc-ca-file"),
                 .groups_claim = login_text(settings, "oidc-groups-claim"),
                 .name_claim = login_text(settings, "oidc-name-claim"),
                 .is_audience_client = true};
  if (login->oidc.audience.empty()) return invalid("config: oidc-issuer requires oidc-client-id");
  login->client_secret = login_text(settings, "oidc-client-secret");
  const std::string callback = "/" + std::string(kOidcCallbackPath);
  if (!login_text(settings, "oidc-redirect-url").ends_with(callback)) {
    return invalid("config: oidc-redirect-url must be the address at which browsers reach " +
                   callback + ", such as https://dkron.example.com" + callback);
  }
  const auto redirect = read_login_url(settings, "oidc-redirect-url");
  if (!redirect) return fail(redirect.error());
  login->redirect_url = *redirect;
  login->scopes = login_text(settings, "oidc-scopes");
  std::ranges::replace(login->scopes, ',', ' ');
  if ((" " + login->scopes + " ").find(" openid ") == std::string::npos)
    login->scopes.insert(0, "openid ");
  return read_policy_groups(settings, "oidc-policy-groups", &login->oidc);
}

// Another issuer inherits nothing, because its groups may have the same names as the provider's.
Result<void> read_jwt(const Settings& settings, Login* login) {
  if (login_text(settings, "jwt-issuer").empty()) {
    login->jwt = login->oidc;
    return refuse_without(settings, "jwt-", "jwt-issuer");
  }
  const auto issuer = read_login_url(settings, "jwt-issuer");
  if (!issuer) return fail(issuer.error());
  login->jwt = {.url = *issuer,
                .audience = login_text(settings, "jwt-audience"),
                .ca_file = login_text(settings, "jwt-ca-file"),
                .groups_claim = login_text(settings, "jwt-groups-claim")};
  if (login->jwt.audience.empty()) return invalid("config: jwt-issuer requires jwt-audience");
  return read_policy_groups(settings, "jwt-policy-groups", &login->jwt);
}

}  // namespace

bool is_protected_url(std::string_view url) {
  static const RE2 kUrl(R"((https://([\w.-]+|\[[0-9a-fA-F:.]+\])|)"
                        R"(http://(localhost|127(\.\d{1,3}){3}|\[::1\]))(:\d{1,5})?(/[!$-~]*)?)");
  return url.size() <= kLoginUrlLimitBytes && RE2::FullMatch(std::string(url), kUrl);
}

Result<Login> read_login(const Settings& settings, bool is_acl_enabled) {
  Login login;
  const auto ttl = read_duration(login_text(settings, "session-ttl"));
  if (!ttl || *ttl < seconds(1) || *ttl > hours(720))
    return invalid("config: session-ttl must be between 1s and 720h");
  login.session_ttl = *ttl;
  if (auto read = read_oidc(settings, &login); !read) return fail(read.error());
  if (auto read = read_jwt(settings, &login); !read) return fail(read.error());
  if (!is_acl_enabled && !login.jwt.url.empty())
    return invalid("config: oidc-issuer and jwt-issuer require acl-enabled");
  return login;
}

}  // namespace dkron::config
