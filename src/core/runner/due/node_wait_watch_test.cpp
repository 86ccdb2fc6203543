// on_no_node: waiting for a node within the missed-run window.
#include "core/runner/due/node_wait_watch.h"

#include <gmock/gmock.h>

#include "core/runner/leader_fixture.h"

namespace dkron::runner {
namespace {

using testing::ElementsAre;

// The job "a" is due after ten seconds, on n1, and its step "b" runs on n2.
class NodeWindowTest : public testing_support::LeaderFixture {
 protected:
  void start(const std::string& absent_node) {
    store::SetClusterVersionCommand version;
    version.set_version(state::kMaxClusterVersion);
    bench_.apply(state::Kind::SetClusterVersion, version);
    publish();
    store::SetJobCommand root;
    store::JobDefinition& job = *root.mutable_definition() = testing_support::job_named("a");
    job.set_schedule(schedule_);
    job.set_concurrency(concurrency_);
    job.set_on_no_node("wait");
    job.mutable_missed_runs()->set_window_ns(Duration(minutes(5)).count());
    model::set_time(root.mutable_now(), leader_.clock.wall());
    model::set_time(root.mutable_next(), leader_.clock.wall() + seconds(10));
    ASSERT_EQ(bench_.apply(state::Kind::SetJob, root).code, ErrorCode::Ok);
    publish();
    store::JobDefinition step = testing_support::job_named("b", "a");
    (*step.mutable_tags()->mutable_entries())["node"] = "n2";
    bench_.set_job(step);
    publish();
    leader_.nodes.dead.insert(absent_node);
    become_leader();
  }
  // n1 fails right after the launch, and never receives the attempt.
  void start_undelivered() {
    start("n2");
    pass_until(10);
    leader_.nodes.dead.insert("n1");
    runner_.move(leader_.nodes.dispatched.at(0), [] { ADD_FAILURE() << "the attempt stays"; });
    settle();
  }
  bool needs_attention(const std::string& job) const { return bench_.state(job).waits_for_node(); }

  std::string schedule_ = "@every 1h";
  std::string concurrency_ = "allow";
};

TEST_F(NodeWindowTest, a_time_waits_across_a_failover_and_needs_attention_after_a_minute) {
  start("n1");
  pass_until(68);
  EXPECT_FALSE(needs_attention("a"));
  pass_until(73);
  EXPECT_TRUE(needs_attention("a"));
  step_down();
  become_leader();
  for (int second = 74; second < 200; ++second) {
    pass_until(second);
    ASSERT_TRUE(needs_attention("a")) << second;
  }
  leader_.nodes.dead.clear();
  pass_until(207);
  EXPECT_THAT(dispatched(), ElementsAre(10));
  EXPECT_FALSE(needs_attention("a"));
}

TEST_F(NodeWindowTest, a_time_fails_at_the_end_of_its_window) {
  start("n1");
  pass_until(304);
  EXPECT_EQ(rows(), Texts{});
  pass_until(318);
  EXPECT_EQ(rows(), Texts{"10+1 no target"});
  EXPECT_FALSE(needs_attention("a"));
}

TEST_F(NodeWindowTest, the_wait_does_not_lengthen_the_window) {
  start("n2");
  step_down();
  pass_until(312);
  become_leader();
  pass_until(313);
  EXPECT_THAT(dispatched(), testing::IsEmpty());
}

TEST_F(NodeWindowTest, an_undelivered_attempt_waits_again_also_after_a_failover) {
  start_undelivered();
  step_down();
  become_leader();
  pass_until(200);
  EXPECT_THAT(dispatched(), ElementsAre(10));
  EXPECT_TRUE(needs_attention("a"));
  leader_.nodes.dead.erase("n1");
  pass_until(202);
  EXPECT_THAT(dispatched(), ElementsAre(10, 10));
}

TEST_F(NodeWindowTest, an_undelivered_attempt_fails_at_the_end_of_the_window) {
  start_undelivered();
  pass_until(320);
  EXPECT_EQ(bench_.state("a").open_groups(), 0U);
  EXPECT_EQ(bench_.state("a").status(), "failed");
  EXPECT_EQ(bench_.ledger("a").front().reason(), store::LedgerRow::NO_TARGET);
  EXPECT_EQ(bench_.ledger("a").front().group(), 0);  // It is known not to have run.
}

TEST_F(NodeWindowTest, an_undelivered_attempt_of_a_disabled_job_does_not_start) {
  start_undelivered();
  store::JobDefinition job = bench_.definition("a");
  job.set_disabled(true);
  bench_.set_job(job);
  publish();
  leader_.nodes.dead.erase("n1");
  pass_until(20);
  EXPECT_THAT(dispatched(), ElementsAre(10));
  EXPECT_EQ(bench_.state("a").open_groups(), 0U);
}

TEST_F(NodeWindowTest, an_undelivered_attempt_gives_way_to_the_latest_time) {
  schedule_ = "@every 1m";
  concurrency_ = "forbid";
  start_undelivered();
  pass_until(140);
  leader_.nodes.dead.erase("n1");
  pass_until(148);
  EXPECT_THAT(dispatched(), ElementsAre(10, 130));
  EXPECT_THAT(rows(), testing::Not(testing::Contains(testing::HasSubstr("superseded"))));
  EXPECT_THAT(rows(), testing::Contains("10+1 no node"));
}

TEST_F(NodeWindowTest, times_that_pass_during_the_wait_are_missed_for_lack_of_a_node) {
  schedule_ = "@every 1m";
  start("n1");
  pass_until(140);
  leader_.nodes.dead.clear();
  pass_until(148);
  EXPECT_THAT(dispatched(), ElementsAre(130));
  EXPECT_THAT(rows(), testing::Contains("10+2 no node"));
}

TEST_F(NodeWindowTest, times_that_passed_before_the_wait_keep_their_reason) {
  schedule_ = "@every 1m";
  start("n1");
  step_down();
  pass_until(140);
  become_leader();
  pass_until(143);
  leader_.nodes.dead.clear();
  pass_until(155);
  EXPECT_THAT(rows(), testing::Contains("10+2 superseded"));
}

TEST_F(NodeWindowTest, a_wait_for_a_node_says_nothing_about_the_limits_of_pools) {
  start_undelivered();
  pass_until(100);
  EXPECT_EQ(runner_.pool_usage().at("").waiting, 1U);
  EXPECT_EQ(runner_.pool_usage().at("").oldest_wait, leader_.clock.wall());
}

TEST_F(NodeWindowTest, a_step_waits_within_the_window_of_its_root) {
  start("n2");
  pass_until(10);
  finish(0, true);
  pass_until(300);
  EXPECT_EQ(bench_.state("b").error_count(), 0);
  EXPECT_TRUE(needs_attention("b"));
  EXPECT_FALSE(needs_attention("a"));
  leader_.nodes.dead.clear();
  pass_until(308);
  EXPECT_EQ(leader_.nodes.dispatched.back().node, "n2");
  EXPECT_FALSE(needs_attention("b"));
}

TEST_F(NodeWindowTest, a_new_leader_clears_the_mark_of_a_wait_that_has_ended) {
  start("n1");
  pass_until(80);
  step_down();
  leader_.nodes.dead.clear();
  become_leader();
  pass_until(93);
  EXPECT_FALSE(needs_attention("a"));
}

}  // namespace
}  // namespace dkron::runner
