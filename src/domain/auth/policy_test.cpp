#include "domain/auth/policy.h"
#include "domain/auth/explicit_limits.h"

#include <gmock/gmock.h>

namespace dkron::auth {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

std::string policy_error(std::string_view json) {
  const auto policy = parse_policy(json);
  return policy ? "accepted" : policy.error().message;
}

TEST(Policy, reads_path_rules_and_job_rules) {
  const auto policy = parse_policy(R"({
    "path": {"/v1/members": {"capabilities": ["read", "list"]}},
    "job": {"a-*": {"capabilities": ["write"], "executors": "http", "tags": {"team": ["a"]}}}})");
  ASSERT_TRUE(policy) << policy.error().message;
  EXPECT_EQ(policy->paths.at(0).verbs, bit(Verb::Read) | bit(Verb::List));
  EXPECT_EQ(policy->jobs->at(0).capabilities, bit(Capability::Write));
  EXPECT_EQ(policy->jobs->at(0).executors->at(0).text(), "http");
  EXPECT_TRUE(policy->jobs->at(0).secrets.value().empty());
  EXPECT_EQ(policy->jobs->at(0).processors.value().at(0).text(), "log");
  EXPECT_TRUE(policy->warnings.empty());
}

TEST(Policy, explicit_limits_keep_the_meaning_and_the_layout) {
  const std::string upgraded = with_explicit_limits(
      R"({"job": {"a": {"capabilities": ["write"] }, "b": {"capabilities": ["read"]}}})");
  EXPECT_EQ(upgraded, R"({"job": {"a": {"capabilities": ["write"], "secrets": ["**"], )"
                      R"("processors": ["**"] }, "b": {"capabilities": ["read"]}}})");
  EXPECT_FALSE(parse_policy(upgraded)->jobs->at(0).has_limits());
  EXPECT_EQ(with_explicit_limits(upgraded), upgraded);
  EXPECT_EQ(with_explicit_limits("{"), "{");

  std::string largest = R"({"job":{"0":{})";
  for (int i = 1; largest.size() + 40 < kPolicyLimitBytes; ++i)
    largest += ",\"" + std::to_string(i) + R"(":{"capabilities":["write"]})";
  EXPECT_TRUE(parse_stored_policy(with_explicit_limits(largest + "}}"), Omitted::Safe));
}

TEST(Policy, an_update_keeps_processors_and_must_name_the_secrets) {
  const auto rule = [](const std::string& fields) {
    return R"({"job": {"a": {"capabilities": ["write"])" + fields + "}}}";
  };
  const std::string stored = rule(R"(, "secrets": ["a/*"], "processors": "files")");
  EXPECT_THAT(with_kept_limits(rule(""), stored).error().message,
              HasSubstr(R"(add "secrets": ["a/*"] to the rule)"));
  EXPECT_EQ(with_kept_limits(rule(R"(, "secrets": [])"), stored).value(),
            rule(R"(, "secrets": [], "processors": "files")"));
  for (const std::string& other : {std::string(), rule(""), rule(R"(, "secrets": [ ])")})
    EXPECT_EQ(with_kept_limits(rule(""), other).value(), rule(""));
}

TEST(Policy, a_mistake_is_an_error_with_its_position) {
  EXPECT_EQ(policy_error("{\n \"jobs\": {}}"),
            R"(line 2, column 2: unknown field "jobs"; expected "path" and "job")");
  EXPECT_THAT(policy_error(R"({"job":{"a":{"capabilities":["create"]}}})"),
              HasSubstr("unknown capability \"create\""));
  EXPECT_THAT(policy_error(R"({"job":{"a":{"executor":["http"]}}})"), HasSubstr("unknown field"));
  EXPECT_THAT(policy_error(R"({"job":{"a":{},"a":{}}})"), HasSubstr("appears twice"));
  EXPECT_THAT(policy_error(R"({"job":{"Billing":{}}})"), HasSubstr("capital letters"));
  EXPECT_THAT(policy_error(R"({"job":{"a":{"secrets":null}}})"), HasSubstr("expected a string"));
  EXPECT_THAT(policy_error(R"({"path":{"v1/jobs":{}}})"), HasSubstr("start with a slash"));
  EXPECT_THAT(policy_error("{} {}"), HasSubstr("after the policy"));
  EXPECT_THAT(policy_error("[]"), HasSubstr("must be a JSON object"));
  EXPECT_EQ(policy_error(" "), "the policy is empty");
  EXPECT_THAT(policy_error("{}" + std::string(kPolicyLimitBytes, ' ')), HasSubstr("64 KiB"));
}

TEST(Policy, warns_of_rules_that_have_no_effect) {
  const auto policy = parse_policy(R"({"path": {"/v1/jobs": {"capabilities": ["read"]}},
    "job": {"a": {"capabilities": ["run"], "executors": []}}})");
  EXPECT_THAT(policy->warnings, ElementsAre(HasSubstr("limits"), HasSubstr("/v1/jobs")));
}

TEST(Policy, only_the_builtin_admin_policy_makes_an_administrator) {
  for (const auto& [name, policy] : builtin_policies()) {
    EXPECT_EQ(policy->is_admin, name == kAdminPolicy);
    EXPECT_FALSE(parse_policy(policy->text)->is_admin);
  }
}

}  // namespace
}  // namespace dkron::auth
