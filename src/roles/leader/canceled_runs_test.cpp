// A canceled attempt must not start on a node that does not have it yet.
#include "coordination/cluster/test_support.h"
#include "roles/leader/remote_runs.h"

namespace dkron::leader {
namespace {

class CanceledRunsTest : public testing::Test {
 protected:
  struct Report {
    model::Execution execution;
  };
  CanceledRunsTest() { peers_.apply(cluster::testing_support::member("n1")); }
  static state::AttemptOpened inherited() {
    model::Job job;
    job.uid = 5;
    job.executor = "shell";
    return {std::make_shared<const model::Job>(job), 100, "n1", 1, 9, Instant()};
  }
  static state::AttemptOpened first_order() {
    state::AttemptOpened opened = inherited();
    opened.is_first_order = true;
    return opened;
  }
  model::Execution started() {
    model::Execution execution;
    execution.started_at = clock_.wall();
    return execution;
  }
  cluster::testing_support::FakeClient::Run& last_run() { return *client_.runs.back(); }

  cluster::testing_support::ManualClock clock_;
  cluster::testing_support::ManualLoop loop_{clock_};
  cluster::PeerTable peers_{clock_, "global"};
  cluster::testing_support::FakeClient client_;
  std::vector<Report> results_;
  RemoteRuns runs_{{loop_, clock_, peers_, client_, [] { return raft::Identity(); }, seconds(60),
                    [](std::uint64_t, const model::Execution&) {},
                    [](std::uint64_t, const model::Execution&) {},
                    [this](std::uint64_t, model::Execution result, const rpc::OnDone&) {
                      results_.push_back({std::move(result)});
                    },
                    [](const state::AttemptOpened&, const Task& stays) { stays(); }}};
};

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
  last_run().handlers.on_message(started());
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
  state::AttemptOpened canceled = inherited();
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
  state::AttemptOpened canceled = inherited();
  canceled.canceled_by = "me";
  runs_.dispatch(canceled);
  loop_.pass(seconds(61));
  EXPECT_TRUE(client_.runs.empty());
  ASSERT_EQ(results_.size(), 1U);
  EXPECT_TRUE(results_[0].execution.lost);
}

}  // namespace
}  // namespace dkron::leader
