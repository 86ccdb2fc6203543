#include "domain/auth/authorize.h"

#include <gmock/gmock.h>

namespace dkron::auth {
namespace {

using testing::HasSubstr;

PrincipalPtr holder_of(std::initializer_list<std::string_view> policies) {
  Principal principal{.kind = Principal::Kind::Token, .name = "t"};
  for (const std::string_view json : policies)
    principal.policies.push_back(std::make_shared<const Policy>(parse_policy(json).value()));
  return std::make_shared<const Principal>(std::move(principal));
}

Action run_of(const std::string& job) {
  return {on_job(Capability::Run), bit(Verb::Create), "/v1/jobs/" + job + "/run", job};
}

constexpr std::string_view kEveryPath =
    R"({"path": {"/**": {"capabilities": ["create", "read", "update", "delete", "list"]}}})";

TEST(Authorize, denies_by_default) {
  EXPECT_EQ(authorize(anonymous_principal(), run_of("a")).error().code, ErrorCode::Unauthenticated);
  EXPECT_EQ(authorize(holder_of({}), run_of("a")).error().code, ErrorCode::Forbidden);
  EXPECT_FALSE(authorize(holder_of({"{}"}), {kByPath, bit(Verb::Read), "/v1/members"}));
  EXPECT_TRUE(authorize(anonymous_principal(), {kOpen}));
  EXPECT_FALSE(Grant().allows(Capability::Read, "a"));
}

TEST(Authorize, no_path_rule_makes_an_administrator) {
  EXPECT_TRUE(authorize(holder_of({kEveryPath}), run_of("a")));
  EXPECT_FALSE(authorize(holder_of({kEveryPath}), {kAdmin, bit(Verb::Read), "/v1/snapshot"}));
}

TEST(Authorize, job_rules_replace_the_path_rules_of_their_own_policy_only) {
  constexpr std::string_view kBoth = R"({"path": {"/**": {"capabilities": ["create"]}},
                                         "job": {"a-*": {"capabilities": ["run"]}}})";
  EXPECT_TRUE(authorize(holder_of({kBoth}), run_of("a-1")));
  EXPECT_EQ(authorize(holder_of({kBoth}), run_of("b")).error().message,
            R"(permission denied: token t lacks the "run" capability on job "b")");
  EXPECT_TRUE(authorize(holder_of({kBoth, kEveryPath}), run_of("b")));
}

TEST(Authorize, one_rule_must_allow_the_whole_definition) {
  const Grant grant(holder_of({R"({"job": {
      "a-*": {"capabilities": ["write"], "executors": ["http"], "secrets": ["a/*"],
              "processors": [], "tags": {"team": ["a", "a-?"]}},
      "a-1*": {"capabilities": ["write"], "executors": ["shell"], "secrets": []}}})"}));
  model::Job job;
  job.name = "a-2";
  job.executor = "http";
  EXPECT_THAT(grant.check_definition(job).error().message, HasSubstr("must set the tag \"team\""));
  job.tags = model::StringMap{{"team", "a:2"}};
  job.secrets.env = {{"X", "a/x"}};
  EXPECT_TRUE(grant.check_definition(job));
  const auto refusal = [&](auto change) {
    model::Job changed = job;
    change(changed);
    const auto checked = grant.check_definition(changed);
    return checked ? "allowed" : checked.error().message;
  };
  EXPECT_THAT(refusal([](auto& j) { j.executor = "shell"; }), HasSubstr("executor \"shell\""));
  EXPECT_THAT(refusal([](auto& j) { j.secrets.config["k"] = "b/x"; }), HasSubstr("\"b/x\""));
  EXPECT_THAT(refusal([](auto& j) { j.processors["files"]; }), HasSubstr("processor"));
  EXPECT_THAT(refusal([](auto& j) { j.metadata.emplace()["notify_webhook"] = "https://a"; }),
              HasSubstr("notify_webhook"));
  EXPECT_THAT(refusal([](auto& j) { j.name = "b"; }), HasSubstr("\"write\""));
  EXPECT_THAT(refusal([](auto& j) { j.name = "a-1", j.executor = "shell"; }), HasSubstr("secret"));
}

}  // namespace
}  // namespace dkron::auth
