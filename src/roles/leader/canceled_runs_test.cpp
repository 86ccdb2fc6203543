// A canceled attempt must not start on a node that does not have it yet.
#include "roles/leader/remote_runs_test_support.h"

namespace dkron::leader {
namespace {

using CanceledRunsTest = RemoteRunsFixture;

TEST_F(CanceledRunsTest, does_not_dispatch_a_run_again_after_it_is_canceled) {
  runs_.dispatch(first_order());
  last_run().handlers.on_end(fail(ErrorCode::OutcomeUnknown, "the connection broke"));
  runs_.cancel("n1", {5, 100, 1}, "by me");
  client_.stops.at(0).second(fail(ErrorCode::Unavailable, "the node is restarting"));
  runs_.on_peer_change("n1");
  loop_.pass(seconds(10));
  EXPECT_EQ(client_.runs.size(), 1U);
  client_.stops.at(1).second(true);
  ASSERT_EQ(results_.size(), 1U);
  EXPECT_TRUE(results_[0].execution.never_started);
  EXPECT_EQ(results_[0].execution.output, "canceled before it began: by me");
}

TEST_F(CanceledRunsTest, a_canceled_run_that_never_reached_its_node_is_not_lost) {
  runs_.dispatch(first_order());
  last_run().handlers.on_end(fail(ErrorCode::Unavailable, "refused"));
  runs_.cancel("n1", {5, 100, 1}, "by me");
  loop_.pass(seconds(2));
  EXPECT_EQ(client_.runs.size(), 1U);
  ASSERT_EQ(results_.size(), 1U);
  EXPECT_FALSE(results_[0].execution.lost);
  EXPECT_TRUE(results_[0].execution.never_started);
}

TEST_F(CanceledRunsTest, a_canceled_run_is_lost_if_its_node_has_forgotten_its_start) {
  runs_.dispatch(first_order());
  last_run().handlers.on_message(told(clock_.wall()));
  last_run().handlers.on_end(fail(ErrorCode::OutcomeUnknown, "the connection broke"));
  runs_.cancel("n1", {5, 100, 1}, "by me");
  runs_.on_peer_change("n1");
  EXPECT_EQ(client_.runs.size(), 1U);
  client_.stops.at(0).second(true);
  ASSERT_EQ(results_.size(), 1U);
  EXPECT_TRUE(results_[0].execution.lost);
  EXPECT_FALSE(results_[0].execution.never_started);
}

TEST_F(CanceledRunsTest, follows_an_inherited_canceled_run_only_if_its_node_has_it) {
  state::AttemptOpened canceled = attempt();
  canceled.canceled_by = "me";
  runs_.dispatch(canceled);
  EXPECT_TRUE(client_.runs.empty());
  ASSERT_EQ(client_.stops.size(), 1U);
  EXPECT_EQ(client_.stops[0].first, "by me");
  client_.stops[0].second(false);
  ASSERT_EQ(client_.runs.size(), 1U);
  EXPECT_TRUE(last_run().request.launch->start_by.is_zero());
  EXPECT_TRUE(results_.empty());
}

TEST_F(CanceledRunsTest, a_canceled_run_is_lost_if_its_node_never_responds) {
  state::AttemptOpened canceled = attempt();
  canceled.canceled_by = "me";
  runs_.dispatch(canceled);
  loop_.pass(seconds(61));
  EXPECT_TRUE(client_.runs.empty());
  ASSERT_EQ(results_.size(), 1U);
  EXPECT_TRUE(results_[0].execution.lost);
}

}  // namespace
}  // namespace dkron::leader
