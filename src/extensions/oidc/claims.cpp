#include "extensions/oidc/claims.h"

#include <algorithm>
#include <boost/json.hpp>
#include <set>

#include "domain/model/unicode.h"
#include "extensions/oidc/encoding.h"
#include "extensions/oidc/jwt.h"
#include "lib/base/text/saved_text.h"

namespace dkron::oidc {
namespace {

// The strings of a claim that is a string or a list.
std::vector<std::string> claim_strings(const boost::json::value& claims, const std::string& name) {
  boost::system::error_code ignored;
  const boost::json::value* claim = name.starts_with('/') ? claims.find_pointer(name, ignored)
                                                          : claims.get_object().if_contains(name);
  std::vector<std::string> strings;
  if (claim != nullptr && claim->is_string()) strings.emplace_back(claim->get_string());
  if (claim == nullptr || !claim->is_array()) return strings;
  for (const boost::json::value& item : claim->get_array()) {
    if (item.is_string()) strings.emplace_back(item.get_string());
  }
  return strings;
}

std::optional<Instant> claim_time(const boost::json::object& claims, std::string_view name) {
  const boost::json::value* claim = claims.if_contains(name);
  if (claim == nullptr || !claim->is_number()) return std::nullopt;
  return Instant::from_unix(static_cast<std::int64_t>(
      std::clamp(claim->to_number<double>(), 0.0, static_cast<double>(Instant::kLastSeconds))));
}

Result<Instant> check_validity(const boost::json::object& claims, Instant now) {
  const auto expiry = claim_time(claims, "exp");
  if (!expiry) return refuse_jwt("it has no expiry time (exp)");
  if (*expiry <= now) return refuse_jwt("it expired at " + format_rfc3339(*expiry));
  if (!claims.contains("nbf")) return *expiry;
  const auto start = claim_time(claims, "nbf");
  if (!start) return refuse_jwt("its start time (nbf) is not a number");
  if (*start > now + kClockSkew)
    return refuse_jwt("it cannot be used before " + format_rfc3339(*start));
  return *expiry;
}

Result<void> check_audience(const boost::json::value& claims, const config::Issuer& issuer) {
  const std::vector<std::string> audiences = claim_strings(claims, "aud");
  if (!std::ranges::contains(audiences, issuer.audience))
    return refuse_jwt("its audience (aud) does not include " + quote_briefly(issuer.audience));
  const bool needs_party = audiences.size() > 1 || claims.get_object().contains("azp");
  if (issuer.is_audience_client && needs_party &&
      string_of(claims.get_object(), "azp") != issuer.audience)
    return refuse_jwt("its authorized party (azp) is not " + quote_briefly(issuer.audience));
  return {};
}

// The name must be fit to be a token's name.
std::string identity_name(const boost::json::value& claims, const config::Issuer& issuer) {
  const std::vector<std::string> names = claim_strings(claims, issuer.name_claim);
  const std::string name = escape_control_characters(
      names.empty() || names[0].empty() ? string_of(claims.get_object(), "sub") : names[0]);
  return std::string(model::whole_characters(name.substr(0, auth::Token::kNameLimitBytes)));
}

Result<std::vector<std::string>> map_groups(const boost::json::value& claims,
                                            const config::Issuer& issuer, const std::string& name) {
  const std::vector<std::string> groups = claim_strings(claims, issuer.groups_claim);
  std::set<std::string> policies;
  for (const std::string& group : groups) {
    const auto [begin, end] = issuer.policies_by_group.equal_range(group);
    for (auto entry = begin; entry != end; ++entry) policies.insert(entry->second);
  }
  const auto deny = [&name](const std::string& reason) {
    return fail(ErrorCode::Forbidden, "permission denied: " + name + " " + reason);
  };
  const std::string claim = "the claim " + quote_briefly(issuer.groups_claim);
  if (groups.empty())
    return deny("has no groups in " + claim + ". Ask an administrator to check the provider");
  if (policies.empty())
    return deny("has no group in " + claim + " that is mapped to a policy. Ask an administrator");
  if (policies.size() > auth::Token::kPoliciesLimit)
    return deny("has groups that are mapped to more than 32 policies");
  return std::vector<std::string>(policies.begin(), policies.end());
}

}  // namespace

Result<void> check_issuer(const boost::json::object& claims, const config::Issuer& issuer) {
  const std::string named = string_of(claims, "iss");
  if (named == issuer.url) return {};
  return refuse_jwt("its issuer " + quote_briefly(named) + " is not trusted");
}

Result<auth::Identity> identify(const boost::json::object& claims, const config::Issuer& issuer,
                                Instant now) {
  const boost::json::value document = claims;
  if (auto checked = check_issuer(claims, issuer); !checked) return fail(checked.error());
  if (auto checked = check_audience(document, issuer); !checked) return fail(checked.error());
  const auto expiry = check_validity(claims, now);
  if (!expiry) return fail(expiry.error());
  if (string_of(claims, "sub").empty()) return refuse_jwt("it has no subject (sub)");
  std::string name = identity_name(document, issuer);
  auto policies = map_groups(document, issuer, name);
  if (!policies) return fail(policies.error());
  return auth::Identity{std::move(name), std::move(*policies), *expiry};
}

}  // namespace dkron::oidc
