#include "roles/api/request_body.h"

#include <gmock/gmock.h>
#include <re2/re2.h>

#include "roles/api/api_fixture.h"
#include "roles/api/dry_run_rule.h"

namespace dkron::api {
namespace {

class RequestBody : public testing_support::ApiTest {
 protected:
  static constexpr const char* kJob =
      R"({"name": "1", "schedule": "@manually", "executor": "shell", "disabled": false})";

  // "refused", or the added parameters, followed by "!" if there is a warning.
  static std::string outcome(const char* pattern, std::string body, const std::string& query = "") {
    net::Request request = testing_support::request_of(net::Method::Post, "/" + query);
    request.body = std::move(body);
    const auto checked = check_unread_body(find_body_rule(net::Method::Post, pattern), request);
    if (!checked || !check_dry_run(pattern, request)) return "refused";
    std::string text;
    for (const auto& parameter : checked->parameters)
      text.append(parameter.name).append("=").append(parameter.value);
    return text + (checked->warnings.empty() ? "" : "!");
  }
};

TEST_F(RequestBody, no_write_ignores_it_silently_and_harmless_ones_keep_the_status) {
  int unread = 0;
  for (const auto& route : api_.routes()) {
    if (route.first == net::Method::Get) continue;
    SCOPED_TRACE(std::string(net::to_string(route.first)) + " " + route.second);
    std::string path = route.second;
    RE2::GlobalReplace(&path, ":[a-z]+", "1");
    const auto send = [&](const char* body) {
      ask(net::Method::Post, "/v1/unpause");
      add(kJob);
      return ask(route.first, path, body);
    };
    const auto warns = [](const net::Response& response) {
      return !testing_support::header(response, "X-Dkron-Warning").empty();
    };
    if (find_body_rule(route.first, route.second).is_read) {
      // The first takes any bytes, and the others only report on the body.
      if (route.second.ends_with(":page") || route.second == "/v1/validate" ||
          route.second == "/v1/dry-run/jobs" || route.second == "/v1/snapshot/verify")
        continue;
      const net::Response response = send(R"({"surprise": 1})");
      EXPECT_TRUE(response.status >= 400 || warns(response)) << response.body;
      continue;
    }
    ++unread;
    const int status = send("").status;
    EXPECT_FALSE(warns(send("{}")) || warns(send("null")));
    EXPECT_EQ(send(R"({"dry_run": true})").status, 400);
    for (const char* body : {R"({"surprise": 1})", "surprise", kJob}) {
      const net::Response response = send(body);
      EXPECT_TRUE(warns(response)) << body;
      // A few routes have always refused every body.
      const bool is_strict = RE2::PartialMatch(path, "^/v1/(bulk|peers|members|leader|pools/1)/");
      EXPECT_EQ(response.status, is_strict ? 400 : status) << body;
    }
  }
  EXPECT_GT(unread, 30);
}

TEST_F(RequestBody, sets_a_switch_or_is_refused_if_it_fails_to) {
  const char* rotate = "/v1/credentials/rotate/:kind";
  EXPECT_EQ(outcome(rotate, R"({"prepare": true})"), "prepare=true");
  EXPECT_EQ(outcome(rotate, R"({"Prepare": "false", "ticket": 7})"), "prepare=false!");
  EXPECT_EQ(outcome(rotate, R"({"prepare": true})", "?prepare"), "");
  EXPECT_EQ(outcome(rotate, R"({"prepare": true})", "?prepare=0"), "refused");
  EXPECT_EQ(outcome(rotate, R"({"prepare": true, "schedule": null})"), "prepare=true");
  EXPECT_EQ(outcome(rotate, R"({"dry_run": true, "schedule": "@daily"})"), "refused");
  EXPECT_EQ(outcome(rotate, " \n"), "");
  for (const char* body :
       {"prepare=true", "{prepare: true}", R"({"prepared": true})", R"({"prepare": "yes"})",
        R"({} {"prepare": true})", R"({"prepare": false, "prepare": true})", R"({"dryRun": 1})"})
    EXPECT_EQ(outcome(rotate, body), "refused") << body;
}

TEST_F(RequestBody, does_not_decide_which_way_a_job_is_toggled) {
  EXPECT_EQ(outcome("/v1/jobs/:job/toggle", kJob), "!");
  EXPECT_EQ(outcome("/v1/jobs/:job/toggle", R"({"disabled": false})"), "!");
}

TEST_F(RequestBody, is_refused_if_it_names_another_target) {
  EXPECT_EQ(outcome("/v1/leave", R"({"node": "other"})"), "refused");
  EXPECT_EQ(outcome("/v1/busy/cancel", R"({"owner": "a"})", "?all=true"), "refused");
  EXPECT_EQ(outcome("/v1/busy/cancel", R"({"node": "a"})", "?node=a"), "!");
  EXPECT_EQ(outcome("/v1/leave", R"({"node": "", "dry_run": false})"), "!");
}

}  // namespace
}  // namespace dkron::api
