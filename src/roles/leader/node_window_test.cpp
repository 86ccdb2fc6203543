// on_no_node, for attempts that were launched just before their node was found to be gone.
#include "coordination/cluster/test_support.h"
#include "roles/leader/remote_runs.h"

namespace dkron::leader {
namespace {

class DispatchWindowTest : public testing::Test {
 protected:
  // The job's window is ten minutes, and a run is lost after one.
  void dispatch_to_failing_node(ErrorCode end, bool is_inherited = false, Instant started_at = {}) {
    peers_.apply(cluster::testing_support::member("n1"));
    state::AttemptOpened attempt{std::make_shared<model::Job>(), 100, "n1", 1, 9, clock_.wall()};
    attempt.is_first_order = !is_inherited;
    attempt.started_at = started_at;
    attempt.origin.cause = model::RunOrigin::Cause::Schedule;
    runs_.dispatch(attempt);
    client_.runs.back()->handlers.on_end(fail(end, "gone"));
    peers_.apply(cluster::testing_support::failed(cluster::testing_support::member("n1")));
    runs_.on_peer_change("n1");
  }
  void pass(Duration time) {
    for (; time > Duration(0); time -= seconds(1)) loop_.pass(seconds(1));
  }

  cluster::testing_support::ManualClock clock_;
  cluster::testing_support::ManualLoop loop_{clock_};
  cluster::PeerTable peers_{clock_, "global"};
  cluster::testing_support::FakeClient client_;
  int results_ = 0;
  int waits_ = 0;
  RemoteRuns runs_{{.loop = loop_,
                    .clock = clock_,
                    .peers = peers_,
                    .client = client_,
                    .identity =
                        [] {
                          return raft::Identity{"a", 7, 0};
                        },
                    .lost_after = minutes(1),
                    .on_began = [](auto&&...) {},
                    .on_started = [](auto&&...) {},
                    .on_result = [this](auto&&...) { ++results_; },
                    .on_unbegun = [](const auto&, const Task& stays) { stays(); },
                    .node_window = [](std::uint64_t) { return Duration(minutes(10)); },
                    .on_node_wait = [this](std::uint64_t) { ++waits_; },
                    .has_other_node = [](const auto&) { return false; }}};
};

TEST_F(DispatchWindowTest, an_attempt_that_never_arrived_starts_when_its_node_returns) {
  dispatch_to_failing_node(ErrorCode::Unavailable);
  pass(minutes(9));
  EXPECT_GT(waits_, 500);
  peers_.apply(cluster::testing_support::member("n1"));
  runs_.on_peer_change("n1");
  pass(seconds(2));
  ASSERT_EQ(client_.runs.size(), 2U);
  EXPECT_GT(client_.runs.back()->request.launch->start_by, clock_.wall());
  EXPECT_EQ(results_, 0);
}

TEST_F(DispatchWindowTest, it_is_given_up_at_the_end_of_the_window) {
  dispatch_to_failing_node(ErrorCode::Unavailable);
  pass(seconds(598));
  EXPECT_EQ(results_, 0);
  pass(seconds(4));
  EXPECT_EQ(results_, 1);
}

TEST_F(DispatchWindowTest, an_attempt_that_may_have_started_is_lost_as_soon_as_ever) {
  dispatch_to_failing_node(ErrorCode::OutcomeUnknown);
  pass(seconds(62));
  EXPECT_EQ(results_, 1);
  EXPECT_EQ(waits_, 0);
}

TEST_F(DispatchWindowTest, a_new_leader_continues_the_wait) {
  dispatch_to_failing_node(ErrorCode::Unavailable, true);
  pass(minutes(9));
  EXPECT_EQ(results_, 0);
}

TEST_F(DispatchWindowTest, a_new_leader_does_not_wait_for_a_run_that_has_started) {
  dispatch_to_failing_node(ErrorCode::Unavailable, true, clock_.wall());
  pass(seconds(62));
  EXPECT_EQ(results_, 1);
}

}  // namespace
}  // namespace dkron::leader
