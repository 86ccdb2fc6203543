#include "domain/config/sections/read_login.h"

#include <gmock/gmock.h>

namespace dkron::config {
namespace {

Result<Login> login_with(const Settings& changes, bool is_acl_enabled = true) {
  Settings settings = merge({}, {}, agent_options()).value();
  settings["oidc-issuer"] = {"https://id.example.com"};
  settings["oidc-client-id"] = {"dkron"};
  settings["oidc-redirect-url"] = {"https://example.com/dkron/v1/auth/oidc/callback"};
  settings["oidc-policy-groups"] = {"admin:cn=ops,dc=example", "readonly:a:b c"};
  for (const auto& [name, value] : changes) settings[name] = value;
  return read_login(settings, is_acl_enabled);
}

TEST(ReadLogin, keeps_groups_as_they_are_written) {
  const Login login = login_with({{"oidc-scopes", {"email,groups"}}}).value();
  EXPECT_THAT(login.oidc.policies_by_group,
              testing::ElementsAre(testing::Pair("a:b c", "readonly"),
                                   testing::Pair("cn=ops,dc=example", "admin")));
  EXPECT_EQ(login.scopes, "openid email groups");
  EXPECT_EQ(login.jwt.audience, "dkron");
}

TEST(ReadLogin, refuses_settings_that_cannot_work) {
  const std::vector<std::pair<Settings, std::string>> cases{
      {{{"oidc-issuer", {"http://id.example.com"}}}, "must be an https URL"},
      {{{"oidc-issuer", {"http://127.0.0.1.example.com"}}}, "must be an https URL"},
      {{{"oidc-issuer", {"http://localhost@example.com"}}}, "must be an https URL"},
      {{{"oidc-issuer", {""}}}, "oidc-client-id requires oidc-issuer"},
      {{{"oidc-client-id", {""}}}, "requires oidc-client-id"},
      {{{"oidc-redirect-url", {"https://example.com/"}}}, "/v1/auth/oidc/callback"},
      {{{"oidc-policy-groups", {"admin:cn=ops", "dc=example"}}}, "in double quotes"},
      {{{"oidc-policy-groups", {"ops@example.com:admin"}}}, "POLICY:GROUP"},
      {{{"oidc-policy-groups", {}}}, "every login would be refused"},
      {{{"jwt-audience", {"ci"}}}, "jwt-audience requires jwt-issuer"},
      {{{"jwt-issuer", {"https://ci.example.com"}}}, "requires jwt-audience"},
      {{{"session-ttl", {"721h"}}}, "session-ttl"}};
  for (const auto& [changes, expected] : cases) {
    const auto login = login_with(changes);
    ASSERT_FALSE(login) << expected;
    EXPECT_THAT(login.error().message, testing::HasSubstr(expected));
  }
  EXPECT_FALSE(login_with({}, false));
}

}  // namespace
}  // namespace dkron::config
