#include "domain/auth/authorize.h"

#include <gmock/gmock.h>

#include <ctime>

#include "domain/auth/token.h"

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

TEST(Authorize, run_includes_trigger_but_not_the_reverse) {
  const auto holder = holder_of({R"({"job": {"a": {"capabilities": ["trigger"]},
                                             "b": {"capabilities": ["run"]}}})"});
  EXPECT_EQ(capabilities_on(*holder, "a"), bit(Capability::Trigger));
  EXPECT_EQ(capabilities_on(*holder, "b"), bit(Capability::Trigger) | bit(Capability::Run));
  EXPECT_FALSE(authorize(holder, run_of("a")));
  EXPECT_TRUE(may(*holder_of({kEveryPath}), Capability::Trigger, "a"));
}

TEST(Authorize, users_limit_su) {
  const Grant grant(
      holder_of({R"({"job": {"*": {"capabilities": ["write"], "users": ["app*", "*-ci", "web:www"],
                         "secrets": "*"}}})"}));
  model::Job job;
  job.executor = "http";
  EXPECT_TRUE(grant.check_definition(job));
  job.executor = "shell";
  EXPECT_THAT(grant.check_definition(job).error().message, HasSubstr("must set su to app* or"));
  const auto allows = [&](const std::string& su) {
    job.executor_config = model::StringMap{{"su", su}};
    return grant.check_definition(job).has_value();
  };
  for (const char* su : {"app", "app1:app2", "web:www"}) EXPECT_TRUE(allows(su)) << su;
  for (const char* su : {"", "root", "0", "app:root", "app:0", "root:x-ci", "web", ":app"})
    EXPECT_FALSE(allows(su)) << su;
  EXPECT_FALSE(allows(std::string("root\0-ci", 8)));
  job.executor = "plugin";
  job.secrets.config["su"] = "name";
  EXPECT_FALSE(allows(""));
}

TEST(Authorize, recipients_limit_every_address_of_a_job) {
  const Grant grant(
      holder_of({R"({"job": {"*": {"capabilities": ["write"], "recipients": "*@Example.com",
                                   "processors": "email"}}})"}));
  for (const auto& [list, is_allowed] :
       {std::pair("", true), std::pair("A <a@EXAMPLE.com>; b@example.com", true),
        std::pair("a@example.com, x@evil.test", false),
        std::pair("x@evil.test a@example.com", false),
        std::pair("a@example.com <x@evil.test>", false),
        std::pair("x@evil.test@example.com", false)}) {
    model::Job job;
    job.owner_email = list;
    EXPECT_EQ(grant.check_definition(job).has_value(), is_allowed) << list;
    job.processors["email"]["emails"] = std::exchange(job.owner_email, "");
    EXPECT_EQ(grant.check_definition(job).has_value(), is_allowed) << list;
  }
}

TEST(Authorize, every_caller_but_an_administrator_is_confined) {
  EXPECT_FALSE(Grant(unrestricted_principal()).is_confined());
  EXPECT_TRUE(Grant(holder_of({kEveryPath})).is_confined());
  EXPECT_TRUE(Grant(holder_of({builtin_policies().at("operator")->text})).is_confined());
}

TEST(Authorize, a_caller_is_a_team_unless_its_rules_allow_anything) {
  const auto is_team = [](std::string_view json) { return Grant(holder_of({json})).is_team(); };
  EXPECT_FALSE(Grant(unrestricted_principal()).is_team());
  EXPECT_FALSE(is_team(kEveryPath));
  EXPECT_FALSE(is_team(builtin_policies().at("operator")->text));
  EXPECT_TRUE(is_team(R"({"job": {"*": {"capabilities": ["write"]}}})"));
  EXPECT_TRUE(is_team(R"({"job": {"a-*": {"capabilities": ["write"]}}})"));
  EXPECT_TRUE(is_team(R"({"path": {"/v1/jobs/a": {"capabilities": ["update"]}}})"));
}

// Every pattern is as long as allowed, has 64 alternatives, and fails only at its last byte.
PrincipalPtr holder_of_largest_policies(const std::string& section, const std::string& prefix,
                                        const std::string& capability) {
  std::string json = "{\"" + section + "\":{";
  for (int i = 0; json.size() + 600 < kPolicyLimitBytes; ++i) {
    std::string pattern = prefix + "*{a,b}{a,b}{a,b}{a,b}{a,b}{a,b}";
    while (pattern.size() < Glob::kLimitBytes - 6) pattern += "*a";
    json.append("\"").append(pattern).append(std::to_string(i));
    json.append(R"(":{"capabilities":[")").append(capability).append("\"]},");
  }
  json.back() = '}';
  Principal principal{.kind = Principal::Kind::Token, .name = "t"};
  principal.policies.assign(Token::kPoliciesLimit,
                            std::make_shared<const Policy>(parse_policy(json + "}").value()));
  return std::make_shared<const Principal>(std::move(principal));
}

TEST(Authorize, the_largest_policies_do_not_stall_the_main_loop) {
#if defined(NDEBUG) && !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)
  constexpr std::clock_t kLimit = CLOCKS_PER_SEC / 20;
#else
  constexpr std::clock_t kLimit = CLOCKS_PER_SEC * 5;
#endif
  const auto by_name = holder_of_largest_policies("job", "", "run");
  const auto by_path = holder_of_largest_policies("path", "/v1/jobs/", "create");
  for (const std::size_t size : {model::kNameLimitBytes, Glob::kTextLimitBytes - 9, 60'000UL}) {
    const std::string name(size, 'a');
    for (const PrincipalPtr& holder : {by_name, by_path}) {
      const std::clock_t before = std::clock();
      EXPECT_FALSE(authorize(
          holder, {on_job(Capability::Run), bit(Verb::Create), "/v1/jobs/" + name, name}));
      EXPECT_LT(std::clock() - before, kLimit) << size;
    }
  }
}

}  // namespace
}  // namespace dkron::auth
