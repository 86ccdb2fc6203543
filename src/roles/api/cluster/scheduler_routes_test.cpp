#include <boost/json.hpp>

#include "roles/api/api_fixture.h"

namespace dkron::api {
namespace {

class SchedulerRoutes : public testing_support::ApiTest {
 protected:
  std::vector<Member> members() override { return members_; }
  boost::json::value get(const std::string& target) {
    return boost::json::parse(ask(net::Method::Get, target).body);
  }
  boost::json::value post(const std::string& target, const std::string& body = "") {
    const auto response = ask(net::Method::Post, target, body);
    EXPECT_EQ(response.status, 200) << response.body;
    return boost::json::parse(response.body);
  }
  std::vector<Member> members_{{"n1", "127.0.0.1", 8946, {}}};
};

TEST_F(SchedulerRoutes, pause_and_resume_are_idempotent_and_list_the_due_jobs) {
  bench_.set_job(state::testing_support::job_named("a"));
  bench_.aim_at("a", 0);
  EXPECT_EQ(post("/v1/scheduler/pause").at("changed"), true);
  EXPECT_EQ(post("/v1/scheduler/pause").at("changed"), false);
  EXPECT_EQ(get("/v1/scheduler").at("due_jobs").at(0).at("runs"), 1);
  EXPECT_EQ(get("/v1/cluster/health").at("warnings").as_array().size(), 1U);
  const auto resumed = post("/v1/scheduler/resume", R"({"missed": "skip"})");
  EXPECT_EQ(resumed.at("due_jobs").at(0).at("runs"), 0);
  EXPECT_EQ(post("/v1/scheduler/resume?missed=policy").at("changed"), false);
  EXPECT_EQ(get("/v1/scheduler").at("paused"), false);
}

TEST_F(SchedulerRoutes, a_resume_that_is_not_understood_changes_nothing) {
  post("/v1/scheduler/pause");
  for (const std::string query :
       {"?missed=all", "?missed=", "?missed=%zz", "?mised=skip", "?dry_run=true"})
    EXPECT_EQ(ask(net::Method::Post, "/v1/scheduler/resume" + query).status, 400) << query;
  for (const char* body :
       {"skip", "[]", R"({"missed": 1})", R"({"mised": "skip"})", R"({"missed": "policy"})"}) {
    EXPECT_EQ(ask(net::Method::Post, "/v1/scheduler/resume?missed=skip", body).status, 400) << body;
  }
  EXPECT_EQ(get("/v1/scheduler").at("paused"), true);
}

TEST_F(SchedulerRoutes, only_a_known_node_is_drained_but_one_that_is_gone_is_undrained) {
  EXPECT_EQ(ask(net::Method::Post, "/v1/nodes/n2/drain").status, 404);
  EXPECT_EQ(post("/v1/nodes/n1/undrain").at("changed"), false);
  EXPECT_EQ(post("/v1/nodes/n1/drain").at("active_runs"), 0);
  EXPECT_EQ(get("/v1/members").at(0).at("drained"), true);
  members_.clear();
  EXPECT_EQ(get("/v1/cluster/health").at("drained_nodes").at(0), "n1");
  EXPECT_EQ(post("/v1/nodes/n1/undrain").at("changed"), true);
  EXPECT_EQ(ask(net::Method::Post, "/v1/nodes/n1/undrain").status, 404);
}

}  // namespace
}  // namespace dkron::api
