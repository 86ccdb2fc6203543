// What RemoteRuns sends to a node, by the program that the node runs.
#include "coordination/cluster/test_support.h"
#include "roles/leader/remote_runs_test_support.h"

namespace dkron::leader {
namespace {

class OutdatedNodeTest : public RemoteRunsFixture {
 protected:
  OutdatedNodeTest() { install(state::kOldestLiveVersion - 1); }

  void install(state::ClusterVersion version) {
    peers_.apply(cluster::testing_support::member("n1", {{"dkron_cv", std::to_string(version)}}));
    runs_.on_peer_change("n1");
  }
};

TEST_F(OutdatedNodeTest, gets_no_new_run) {
  runs_.dispatch(first_order(100));
  ASSERT_EQ(unbegun_.size(), 1U);
  stays_();  // No other node takes it.
  EXPECT_TRUE(client_.runs.empty());
  ASSERT_EQ(results_.size(), 1U);
  EXPECT_TRUE(results_[0].execution.never_started);
  EXPECT_THAT(results_[0].execution.output, testing::HasSubstr("supports only cluster version"));
}

TEST_F(OutdatedNodeTest, has_time_to_deliver_the_result_of_a_run_that_it_may_have) {
  runs_.dispatch(attempt(100));
  runs_.dispatch(attempt(101));
  loop_.pass(seconds(50));
  EXPECT_TRUE(results_.empty());
  commit(100);
  loop_.pass(seconds(15));
  EXPECT_TRUE(client_.runs.empty()) << "a dispatch would start a run that never reached it";
  ASSERT_EQ(results_.size(), 1U);
  EXPECT_EQ(results_[0].execution.group, 101);
  EXPECT_TRUE(results_[0].execution.lost);
}

TEST_F(OutdatedNodeTest, is_followed_to_the_end_of_a_run_that_has_started) {
  state::AttemptOpened started = attempt();
  started.started_at = clock_.wall();
  runs_.dispatch(started);
  ASSERT_EQ(client_.runs.size(), 1U);
  EXPECT_FALSE(last_run().request.uses_dispatch_stream) << "release 0.1.0 has none";
  EXPECT_EQ(last_run().request.launch->required_version, 0U);
}

TEST_F(OutdatedNodeTest, gets_the_run_that_it_may_have_once_it_is_upgraded) {
  runs_.dispatch(attempt(100));
  install(state::kOldestLiveVersion);
  ASSERT_EQ(client_.runs.size(), 1U);
  EXPECT_TRUE(last_run().request.uses_dispatch_stream);
}

}  // namespace
}  // namespace dkron::leader
