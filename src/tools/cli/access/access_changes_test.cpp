#include "tools/cli/access/access_changes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace dkron::cli {
namespace {

TEST(AccessChanges, lists_only_what_changes) {
  const std::vector<ListedPolicy> policies{
      {"open", R"({"job": {"a*": {"capabilities": ["write"]}}})"},
      {"closed",
       R"({"job": {"a*": {"capabilities": ["write"], "secrets": [], "processors": []}}})"},
      {"trigger", R"({"job": {"*": {"capabilities": ["trigger"]}}})"}};
  const std::vector<auth::Token> tokens{{.accessor = "root", .is_management = true},
                                        {.accessor = "admin", .policies = {"admin"}},
                                        {.accessor = "ci", .policies = {"trigger"}},
                                        {.accessor = "ops", .policies = {"operator"}},
                                        {.accessor = "viewer", .policies = {"readonly"}}};
  std::vector<model::Job> jobs(4);
  jobs[0].name = "plain";
  jobs[1].name = "login";
  jobs[1].executor = "known";
  jobs[1].executor_config = model::StringMap{{"password", "hunter2"}};
  jobs[2].name = "client";
  jobs[2].executor = "known";
  jobs[2].executor_config = model::StringMap{{"keyFile", "/etc/client.pem"}};
  jobs[3].name = "logged";
  jobs[3].processors["files"];
  executor::Registry executors;
  executors.add({.name = "known",
                 .make = [] { return std::unique_ptr<executor::Executor>(); },
                 .settings = {executor::file_setting("keyFile", "", "")}});

  std::vector<std::string> found;
  for (const AccessChange& one : find_access_changes(policies, tokens, jobs, executors))
    found.push_back(one.kind + " " + one.name + ": " + one.change);

  using testing::StartsWith;
  EXPECT_THAT(found, testing::ElementsAre(
                         StartsWith("policy open:"), StartsWith("job login: its credentials"),
                         StartsWith("job client: once"), StartsWith("job logged: the processor"),
                         StartsWith("token ops: the jobs that it saves are confined"),
                         StartsWith("token viewer: credentials")));
  EXPECT_EQ(find_access_changes({}, {}, jobs, executors).size(), 1U);
}

}  // namespace
}  // namespace dkron::cli
