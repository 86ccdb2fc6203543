#include <boost/json.hpp>

#include "roles/api/api_fixture.h"

namespace dkron::api {
namespace {

class RecentRunsTest : public testing_support::ApiTest {
 protected:
  net::Response ask_recent(const std::string& query) {
    return ask(net::Method::Get, "/v1/recent-runs" + query);
  }
  // "GROUP RESULT" for each run of the job "a".
  std::vector<std::string> results() {
    const auto jobs = boost::json::parse(ask_recent("?job=a").body);
    std::vector<std::string> texts;
    for (const auto& run : jobs.at("a").as_array()) {
      std::string& text = texts.emplace_back(run.at("group").as_string());
      text.append(" ").append(run.at("result").as_string());
      EXPECT_EQ(run.at("finished_at").is_null(), run.at("result") == "running");
    }
    return texts;
  }
};

TEST_F(RecentRunsTest, a_run_has_one_result_for_all_its_nodes) {
  add(R"({"name":"a","schedule":"@every 1s"})");
  for (const std::int64_t group : {1, 2, 3}) {
    bench_.launch("a", group, {"n1", "n2"});
    bench_.finish("a", group, group < 3, "n1");
    bench_.finish("a", group, group < 2, "n2");
  }
  EXPECT_EQ(results(), (std::vector<std::string>{"3 failed", "2 partially_failed", "1 success"}));
}

TEST_F(RecentRunsTest, a_run_that_waits_for_a_retry_is_running) {
  add(R"({"name":"a","schedule":"@every 1s","retries":1})");
  bench_.launch("a", 1);
  bench_.finish("a", 1, false);
  EXPECT_EQ(results(), std::vector<std::string>{"1 running"});
}

TEST_F(RecentRunsTest, only_the_newest_ten_runs_are_listed) {
  add(R"({"name":"a","schedule":"@every 1s"})");
  for (std::int64_t group = 1; group <= 12; ++group) {
    bench_.launch("a", group);
    bench_.finish("a", group, true);
  }
  const auto texts = results();
  ASSERT_EQ(texts.size(), 10U);
  EXPECT_EQ(texts.front(), "12 success");
}

TEST_F(RecentRunsTest, unknown_jobs_are_left_out_and_their_number_is_limited) {
  add(R"({"name":"a","schedule":"@every 1s"})");
  std::string query = "?job=a";
  for (int i = 1; i < 100; ++i) query += "&job=gone";
  EXPECT_EQ(ask_recent(query).body, R"({"a":[]})");
  EXPECT_EQ(ask_recent(query + "&job=b").status, 400);
  EXPECT_EQ(ask_recent("").status, 400);
}

}  // namespace
}  // namespace dkron::api
