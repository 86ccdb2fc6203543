#include "coordination/recover/online/online_plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "coordination/recover/online/recovery_service.h"
#include "coordination/rpc/client/fake_client.h"

namespace dkron::recover {
namespace {

class OnlinePlanTest : public testing::Test {
 protected:
  static rpc::Standing server(const std::string& name, std::uint64_t last_index = 10) {
    rpc::Standing standing;
    standing.node_name = name;
    standing.address = name + ":6868";
    standing.cluster_id = 7;
    standing.last_index = last_index;
    standing.log_term = 1;
    return standing;
  }

  // In a cluster of s1 to s5.
  static Result<OnlinePlan> plan_for(const Survey& survey, std::int64_t now = 1'000,
                                     const Outlook& outlook = {}) {
    const auto survivors = find_survivors(survey);
    if (!survivors) return fail(survivors.error());
    std::vector<Inspection> reports;
    for (const rpc::Standing& survivor : *survivors) {
      Inspection& report = reports.emplace_back();
      report.node_name = survivor.node_name;
      report.cluster_id = survivor.cluster_id;
      report.fenced_by = survivor.fenced_by;
      report.last_term = 1;
      report.last_index = report.certain_index = survivor.last_index;
      report.digest = std::to_string(survivor.last_index);
      report.news_at = Instant::from_unix(955);
      report.outlook = outlook;
      for (const std::string name : {"s1", "s2", "s3", "s4", "s5"})
        report.configuration.push_back({0, name, name + ":6868", true});
    }
    return make_online_plan(survey, reports, Instant::from_unix(now));
  }

  static std::string refusal_of(const Survey& survey) {
    const auto plan = plan_for(survey);
    return !plan && plan.error().code == ErrorCode::Conflict ? plan.error().message : "";
  }
};

TEST_F(OnlinePlanTest, chooses_the_longest_log_whichever_survivor_is_asked) {
  const auto plan = plan_for({{server("s1", 10), server("s2", 12)}, {}});
  ASSERT_TRUE(plan) << plan.error().message;
  EXPECT_EQ(plan->chosen_address, "s2:6868");
  ASSERT_EQ(plan->order.followers.size(), 1U);
  EXPECT_EQ(plan->order.followers.at("s1").index, 10U);
  EXPECT_THAT(to_json(*plan), testing::HasSubstr("\"stale_seconds\":45"));
  EXPECT_EQ(plan_for({{server("s2", 12), server("s1", 10)}, {}}, 2'000)->plan.id, plan->plan.id);
  EXPECT_NE(plan_for({{server("s2", 12)}, {}})->plan.id, plan->plan.id);
}

TEST_F(OnlinePlanTest, is_refused_while_quorum_exists) {
  EXPECT_THAT(refusal_of({{server("s1"), server("s2"), server("s3")}, {}}),
              testing::HasSubstr("form a quorum"));
}

TEST_F(OnlinePlanTest, is_refused_while_any_member_sees_a_leader) {
  rpc::Standing led = server("s2");
  led.has_leader = true;
  EXPECT_THAT(refusal_of({{server("s1"), led}, {}}), testing::HasSubstr("s2 has a leader"));
  EXPECT_THAT(refusal_of({{server("s1")}, {led}}), testing::HasSubstr("another member"));
}

TEST_F(OnlinePlanTest, is_refused_after_another_recovery_until_the_server_is_fenced) {
  rpc::Standing recovered = server("s2");
  recovered.recovery_epoch = 99;
  recovered.has_leader = true;
  EXPECT_THAT(refusal_of({{server("s1"), recovered}, {}}), testing::HasSubstr("already recovered"));

  Survey survey{{server("s1"), server("s3"), server("s4")}, {}};
  for (rpc::Standing& fenced : survey.reachable) fenced.fenced_by = 99;
  survey.reachable.push_back(recovered);
  const auto undo = plan_for(survey);
  ASSERT_TRUE(undo) << undo.error().message;
  EXPECT_EQ(undo->order.overruled_epoch, 99U);
  EXPECT_FALSE(undo->order.followers.contains("s2"));
  EXPECT_THAT(to_json(*undo), testing::HasSubstr("undoes that recovery"));
}

TEST_F(OnlinePlanTest, an_empty_server_can_coordinate) {
  rpc::Standing empty = server("new", 0);
  empty.cluster_id = 0;
  EXPECT_THAT(refusal_of({{empty}, {}}), testing::HasSubstr("no reachable server has data"));
  EXPECT_EQ(plan_for({{empty, server("s2")}, {}})->order.node_name, "s2");
}

TEST_F(OnlinePlanTest, the_chosen_server_refuses_an_order_when_it_has_changed) {
  const rpc::RecoveryOrder order = plan_for({{server("s1")}, {}})->order;
  EXPECT_TRUE(check_order(order, server("s1")));
  EXPECT_FALSE(check_order(order, server("s1", 11)));
  EXPECT_FALSE(check_order(order, server("s2")));
  rpc::Standing changed = server("s1");
  changed.has_leader = true;
  EXPECT_FALSE(check_order(order, changed));
  changed = server("s1");
  changed.log_term = 2;
  EXPECT_FALSE(check_order(order, changed));
  changed = server("s1");
  changed.fenced_by = 99;
  EXPECT_FALSE(check_order(order, changed));
}

TEST_F(OnlinePlanTest, a_survey_finds_servers_that_only_another_survivor_knows) {
  rpc::test::FakeRecoveryClient client;
  std::optional<Survey> survey;
  take_survey(client, server("s1"), {.other_servers = {"s1:6868", "s2:6868"}},
              [&survey](Survey found) { survey = std::move(found); });
  ASSERT_EQ(client.probes.size(), 1U);
  rpc::Standing second = server("s2");
  second.servers = {{0, "s1", "s1:6868", true}, {0, "s6", "s6:6868", true}};
  client.probes[0].second(second);
  ASSERT_EQ(client.probes.size(), 2U);
  EXPECT_FALSE(survey);
  client.probes[1].second(server("s6"));
  EXPECT_EQ(survey.value_or(Survey()).reachable.size(), 3U);
}

TEST_F(OnlinePlanTest, expires_before_a_promised_run_would_be_missed) {
  Outlook outlook{true, {{"brief", {}, 1, false, 1}, {"nightly", {}, 1, false, 1}}, 2};
  outlook.deadlines = {{"brief", Instant::from_unix(1'005)},
                       {"nightly", Instant::from_unix(1'050)}};
  const Survey survey{{server("s1")}, {}};
  const OnlinePlan read = plan_for(survey, 1'000, outlook).value();
  EXPECT_THAT(to_json(read), testing::HasSubstr("nightly: will run once"));
  EXPECT_THAT(to_json(read), testing::HasSubstr("brief: may run once"));
  const auto confirm_at = [&](std::int64_t now, bool is_paused, const std::string& id) {
    OnlinePlan current = plan_for(survey, now, outlook).value();
    current.order.is_paused = is_paused;
    return confirm(id, Instant::from_unix(now), &current);
  };
  EXPECT_TRUE(confirm_at(1'040, false, read.plan.id));
  EXPECT_THAT(confirm_at(1'041, false, read.plan.id).error().message,
              testing::HasSubstr("outdated"));
  EXPECT_TRUE(confirm_at(1'041, true, read.plan.id));
  EXPECT_FALSE(confirm_at(1'000, false, read.plan.id + "x"));
}

TEST_F(OnlinePlanTest, a_refusal_quotes_why_a_live_server_is_unreachable) {
  rpc::test::FakeRecoveryClient client;
  rpc::Standing own = server("s1");
  own.servers = {{0, "s2", "s2:6868", true}};
  Survey survey;
  take_survey(client, own, {{"s2:6868"}}, [&survey](Survey found) { survey = std::move(found); });
  client.probes.at(0).second(fail(ErrorCode::Unavailable, "its certificate has expired"));
  EXPECT_THAT(refusal_for_live_servers(survey, {"s2"}).message,
              testing::HasSubstr("s2 (its certificate has expired)"));
}

}  // namespace
}  // namespace dkron::recover
