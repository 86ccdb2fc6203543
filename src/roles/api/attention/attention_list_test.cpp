#include <array>
#include <bit>
#include <boost/json.hpp>
#include <cstddef>
#include <set>

#include "lib/base/random.h"
#include "lib/base/test_seed.h"
#include "lib/base/text/lists.h"
#include "roles/api/api_fixture.h"
#include "roles/api/jobs/job_troubles.h"

namespace dkron::api {
namespace {

class AttentionRoute : public testing_support::ApiTest {
 protected:
  cluster::ClusterFacts cluster_facts(const model::RaftConfiguration&) const override {
    cluster::ClusterFacts facts{.reported = findings_};
    auto& server = facts.peers.servers.emplace_back();
    server.node_name = server.id = "node1";
    server.is_leader = server.is_voter = true;
    server.member_status = "alive";
    return facts;
  }

  void run_once(const std::string& name, bool success, std::uint32_t http_status = 0,
                const std::string& expected = "") {
    store::JobDefinition job = state::testing_support::job_named(name);
    job.set_schedule("@manually");
    job.set_executor("http");
    (*job.mutable_executor_config()->mutable_entries())["expectCode"] = expected;
    store::SetJobCommand save;
    *save.mutable_definition() = job;
    bench_.apply(state::Kind::SetJob, save);
    follow();
    store::ManualRunCommand run;
    run.set_name(name);
    run.set_group(++group_);
    run.add_targets("n1");
    bench_.apply(state::Kind::ManualRun, run);
    store::DoneCommand done = bench_.done_of(name, 0, success);
    done.set_group(group_);
    done.set_http_status(http_status);
    ASSERT_EQ(bench_.apply(state::Kind::Done, done).code, ErrorCode::Ok);
    follow();
  }
  boost::json::value get(const std::string& target) {
    return boost::json::parse(ask(net::Method::Get, target).body);
  }
  std::string codes(const std::string& query = "") {
    return joined(get("/v1/attention" + query).at("entries").as_array(), " ",
                  [](const auto& entry) { return std::string(entry.at("code").as_string()); });
  }

  cluster::Findings findings_;
  std::int64_t group_ = 1'000;
};

TEST_F(AttentionRoute, a_server_that_is_behind_calls_no_job_late) {
  bench_.set_job(state::testing_support::job_named("due"));
  follow();
  bench_.aim_at("due", -1'000'000'000);
  follow();
  EXPECT_EQ(get("/v1/jobs?attention=late").as_array().size(), 1U);
  index_.set_behind(true);
  EXPECT_EQ(get("/v1/jobs?attention=late").as_array().size(), 0U);
  EXPECT_EQ(get("/v1/attention").at("counts").at("late"), 0);
  EXPECT_EQ(get("/v1/attention").at("headline"), "This server is behind the leader");
}

TEST_F(AttentionRoute, one_late_job_hides_neither_the_others_nor_the_cluster) {
  for (int i = 0; i < 21; ++i) run_once("failing" + std::to_string(i), false);
  bench_.set_job(state::testing_support::job_named("late"));
  follow();
  bench_.aim_at("late", -1'000'000'000);
  follow();
  findings_ = {cluster::make_finding("backup_off", "", "none"),
               cluster::make_finding("clock_skew", "node1", "ahead")};
  EXPECT_EQ(get("/v1/attention").at("headline"), "A clock is wrong, and 22 jobs need attention");
  EXPECT_EQ(codes("?limit=3"), "clock_skew failing failing late backup_off");
  EXPECT_EQ(get("/v1/jobs?attention=any").as_array().size(), 22U);
  EXPECT_EQ(get("/v1/jobs?attention=unsuccessful").as_array().size(), 21U);
  EXPECT_EQ(get("/v1/cluster/health?with_attention=true").at("attention"), get("/v1/attention"));
  bench_.pause(0);
  EXPECT_EQ(codes("?limit=2"), "scheduler_paused clock_skew failing failing backup_off");
  EXPECT_EQ(ask(net::Method::Get, "/v1/attention?ownr=a").status, 400);
}

TEST_F(AttentionRoute, a_job_lists_its_troubles_on_request_with_the_worst_first) {
  const auto troubles = [this](const std::string& name) {
    const auto job = get("/v1/jobs/" + name + "?with_troubles=true");
    EXPECT_EQ(get("/v1/jobs?with_troubles=true&id=" + name).at(0), job);
    return boost::json::serialize(job.at("troubles"));
  };
  run_once("fine", true);
  run_once("a", false);
  EXPECT_EQ(troubles("fine"), "[]");
  EXPECT_EQ(troubles("a"), R"(["failing"])");
  bench_.set_job(state::testing_support::job_named("a"));
  follow();
  bench_.aim_at("a", -1'000'000'000);
  follow();
  EXPECT_EQ(troubles("a"), R"(["failing","late"])");
  EXPECT_EQ(get("/v1/jobs?attention=late").as_array().size(), 1U);
  bench_.pause(0);  // The job does not change, so its cached JSON stays valid.
  EXPECT_EQ(troubles("a"), R"(["failing"])");
  EXPECT_FALSE(get("/v1/jobs/a").as_object().contains("troubles"));
  EXPECT_FALSE(get("/v1/jobs").at(0).as_object().contains("troubles"));
  const auto list = ask(net::Method::Get, "/v1/jobs?with_troubles=true");
  EXPECT_EQ(testing_support::header(list, "X-Dkron-Warning"), "");
  add(ask(net::Method::Get, "/v1/jobs/fine?with_troubles=true").body);
}

TEST_F(AttentionRoute, the_advised_catch_up_reaches_back_to_the_first_missed_time) {
  using state::testing_support::kStart;
  const std::uint64_t uid = bench_.set_job(state::testing_support::job_named("a"));
  follow();
  const Instant first = Instant::from_unix(kStart - 1'000'000'000);
  bench_.aim_at("a", -1'000'000'000);
  store::MissCommand miss;
  miss.set_uid(uid);
  miss.set_schedule_revision(bench_.definition("a").schedule_revision());
  model::set_time(miss.mutable_first(), first);
  model::set_time(miss.mutable_last(), system_clock().wall() - hours(1));
  miss.set_count(2);
  miss.set_reason(store::LedgerRow::OUTSIDE_WINDOW);
  ASSERT_EQ(bench_.apply(state::Kind::Miss, miss).code, ErrorCode::Ok);
  follow();
  EXPECT_EQ(get("/v1/attention").at("entries").at(0).at("next_step").as_string(),
            "Run `dkron catch-up a --since " + format_rfc3339(first) + "`");
}

TEST_F(AttentionRoute, an_accepted_http_error_is_shown_on_its_run_and_needs_no_attention) {
  bench_.raise_version(state::kHttpStatusVersion);
  run_once("a", true, 500);
  run_once("gone", true, 404, "404");
  EXPECT_EQ(get("/v1/recent-runs?job=gone").at("gone").at(0).at("http_error"), 404);
  EXPECT_EQ(get("/v1/attention").at("headline"), "No jobs need attention");
}

// The index keeps its own test of which jobs can have a trouble, so that it need not read them all.
TEST(JobTroubles, the_index_visits_every_job_that_has_one) {
  SeededRandom random(test_seed());
  const Instant now = Instant::from_unix(1'800'000'000);
  const auto draw_time = [&] { return now + seconds(random.below(4)) - seconds(2); };
  std::set<Trouble> seen;
  for (int round = 0; round < 2'000; ++round) {
    state::JobSummary job;
    job.uid = job.version = 1;
    job.name = "a";
    // Each flag alone, whatever its name, so that a new one is covered too.
    const std::uint64_t bit = random.below(8 * sizeof(state::JobFlags) - 24);  // Without the lane.
    std::array<std::uint8_t, sizeof(state::JobFlags)> bytes{};
    bytes.at(bit / 8) = static_cast<std::uint8_t>(1U << bit % 8);
    static_cast<state::JobFlags&>(job) = std::bit_cast<state::JobFlags>(bytes);
    job.status = static_cast<state::Status>(random.below(4));
    job.next = draw_time();
    job.last_success = draw_time();
    job.last_missed = draw_time();
    const TroubleKind* worst = worst_trouble(job, now);
    if (worst == nullptr) continue;
    seen.insert(worst->trouble);
    state::JobIndex index;
    index.apply(state::JobChanged{job});
    bool is_visited = false;
    index.visit_notable(now, [&is_visited](const state::JobSummary&) { is_visited = true; });
    ASSERT_TRUE(is_visited) << worst->code;
  }
  EXPECT_EQ(seen.size(), kTroubleKinds.size());
}

}  // namespace
}  // namespace dkron::api
