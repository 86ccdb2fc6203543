// The policies that exist without being applied. They are not stored, so an upgrade extends them.
#include <utility>

#include "domain/auth/policy.h"
#include "lib/base/assert.h"

namespace dkron::auth {
namespace {

constexpr std::string_view kAdminRules = R"({
  "job": {"*": {"capabilities": ["read", "logs", "run", "cancel", "toggle", "write"],
                "secrets": ["**"], "processors": ["**"]}},
  "path": {"/**": {"capabilities": ["create", "read", "update", "delete", "list"]}}
})";

// What Dkron Pro's default policy grants, and the routes that show or control the same things.
constexpr std::string_view kDefaultRules = R"({
  "job": {"*": {"capabilities": ["read", "logs", "run", "cancel", "toggle", "write"],
                "secrets": ["**"], "processors": ["**"]}},
  "path": {
    "/v1": {"capabilities": ["read"]},
    "/v1/{members,leader,isleader,peers,regions,scheduler,cluster/*}": {"capabilities": ["read"]},
    "/v1/{calendars,calendars/*,pools,pools/*,nodes/load}": {"capabilities": ["read"]},
    "/v1/destinations/*": {"capabilities": ["read"]},
    "/v1/{pause,unpause}": {"capabilities": ["read", "create"]},
    "/v1/leave": {"capabilities": ["create"]}
  }
})";

constexpr std::string_view kOperatorRules = R"({
  "job": {"*": {"capabilities": ["read", "logs", "run", "cancel", "toggle", "write"],
                "secrets": ["**"], "processors": ["**"]}},
  "path": {
    "/{v1,metrics}": {"capabilities": ["read"]},
    "/v1/{members,leader,isleader,peers,regions,scheduler,cluster/*}": {"capabilities": ["read"]},
    "/v1/{recoveries,secrets,nodes/load}": {"capabilities": ["read"]},
    "/v1/{calendars,calendars/*,pools,pools/*}": {"capabilities": ["read", "update", "delete"]},
    "/v1/{pause,unpause}": {"capabilities": ["read", "create"]},
    "/v1/destinations/*": {"capabilities": ["read", "update", "delete"]},
    "/v1/silences/cluster": {"capabilities": ["create"]},
    "/v1/pools/*/{pause,resume}": {"capabilities": ["create"]},
    "/v1/{scheduler/*,nodes/**,leader/transfer}": {"capabilities": ["create"]}
  }
})";

constexpr std::string_view kReadOnlyRules = R"({
  "job": {"*": {"capabilities": ["read", "logs"]}},
  "path": {
    "/{v1,metrics}": {"capabilities": ["read"]},
    "/v1/{members,leader,isleader,peers,regions,scheduler,cluster/*}": {"capabilities": ["read"]},
    "/v1/{recoveries,pause,nodes/load}": {"capabilities": ["read"]},
    "/v1/{calendars,calendars/*,pools,pools/*,destinations/*}": {"capabilities": ["read"]}
  }
})";

PolicyPtr make_builtin(std::string_view rules, bool is_admin = false) {
  auto policy = parse_policy(rules);
  DK_ASSERT(policy && policy->warnings.empty());
  policy->is_admin = is_admin;
  return std::make_shared<const Policy>(std::move(*policy));
}

}  // namespace

const std::map<std::string, PolicyPtr, std::less<>>& builtin_policies() {
  static const std::map<std::string, PolicyPtr, std::less<>> kPolicies{
      {std::string(kAdminPolicy), make_builtin(kAdminRules, true)},
      {"default", make_builtin(kDefaultRules)},
      {"operator", make_builtin(kOperatorRules)},
      {"readonly", make_builtin(kReadOnlyRules)}};
  return kPolicies;
}

}  // namespace dkron::auth
