// An attempt whose start is overdue is withdrawn, and a start that comes first is left alone.
#include "coordination/cluster/test_support.h"
#include "roles/leader/remote_runs.h"

namespace dkron::leader {
namespace {

using namespace cluster::testing_support;
using cluster::testing_support::ManualClock;

class WithdrawalTest : public testing::Test {
 protected:
  WithdrawalTest() {
    peers_.apply(member("n1"));
    model::Job job;
    job.uid = 5;
    job.executor = "shell";
    runs_.dispatch({std::make_shared<const model::Job>(job), 100, "n1", 1, 9, Instant()});
    loop_.pass(seconds(61));
  }

  ManualClock clock_;
  ManualLoop loop_{clock_};
  cluster::PeerTable peers_{clock_, "global"};
  FakeClient client_;
  std::vector<model::Execution> results_;
  RemoteRuns runs_{{loop_, clock_, peers_, client_, [] { return raft::Identity(); }, seconds(60),
                    [](std::uint64_t, const model::Execution&) {},
                    [](std::uint64_t, const model::Execution&) {},
                    [this](std::uint64_t, model::Execution result, const rpc::OnDone&) {
                      results_.push_back(std::move(result));
                    },
                    [](const state::AttemptOpened&, const Task& stays) { stays(); }}};
};

TEST_F(WithdrawalTest, records_that_the_attempt_never_started) {
  ASSERT_EQ(client_.stops.size(), 1U);
  client_.stops[0].second(true);
  ASSERT_EQ(results_.size(), 1U);
  EXPECT_TRUE(results_[0].never_started);
}

TEST_F(WithdrawalTest, does_not_end_a_run_that_starts_first) {
  ASSERT_EQ(client_.stops.size(), 1U);
  EXPECT_TRUE(client_.last_stop.only_if_unstarted);
  client_.stops[0].second(false);
  model::Execution started;
  started.started_at = clock_.wall();
  client_.runs.back()->handlers.on_message(started);
  loop_.pass(minutes(1));
  EXPECT_EQ(client_.stops.size(), 1U);
  EXPECT_TRUE(results_.empty());
}

TEST_F(WithdrawalTest, cancels_a_start_that_hangs_in_its_executor) {
  ASSERT_EQ(client_.stops.size(), 1U);
  client_.stops[0].second(false);
  loop_.pass(RemoteRuns::kLookEvery);
  ASSERT_EQ(client_.stops.size(), 2U);
  EXPECT_TRUE(client_.last_stop.only_if_unstarted);
  client_.stops[1].second(false);
  loop_.pass(RemoteRuns::kStartGrace);
  EXPECT_FALSE(client_.last_stop.only_if_unstarted);
}

TEST_F(WithdrawalTest, does_not_weaken_a_cancellation) {
  ASSERT_EQ(client_.stops.size(), 1U);
  client_.stops[0].second(false);
  runs_.cancel("n1", {5, 100, 1}, "by me");
  EXPECT_EQ(client_.last_stop.why, "by me");
  EXPECT_FALSE(client_.last_stop.only_if_unstarted);
}

}  // namespace
}  // namespace dkron::leader
