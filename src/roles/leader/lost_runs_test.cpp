#include "roles/leader/lost_runs.h"

#include "coordination/cluster/test_support.h"
#include "core/state/runs/lost_attempts.h"
#include "domain/model/rows.h"

namespace dkron::leader {
namespace {

using namespace cluster::testing_support;

// The job "a" has a lost run on n1, which is down.
class LostRunsTest : public testing::Test {
 protected:
  LostRunsTest() {
    auto& bench = leader_.bench;
    bench.raise_version(state::kUnstartedRunsVersion);
    bench.set_job(runner::testing_support::job_named("a"));
    bench.aim_at("a", 1);
    store::LaunchCommand launch = bench.launch_of("a", 1);
    launch.add_journals(4711);
    bench.apply(state::Kind::Launch, launch);
    store::DoneCommand loss = bench.done_of("a", 1, false);
    loss.set_lost(true);
    loss.clear_started_at();
    bench.apply(state::Kind::Done, loss);
    peers_.apply(failed(member("n1")));
    lost_.start();
    run_round(LostRuns::kShortPause);
  }
  void run_round(Duration pause) {
    leader_.loop.pass(pause);
    while (!leader_.workers.tasks.empty()) leader_.work();
  }
  void bring_back(const gossip::Member& node) {
    peers_.apply(node);
    lost_.on_peer_change(node.name);
    run_round(LostRuns::kShortPause);
  }
  std::size_t rows() const { return leader_.bench.count(state::kLostAttemptRows); }
  std::uint32_t lost_attempts() const {
    return leader_.bench.ledger("a").at(0).no_start().lost_attempts();
  }

  runner::testing_support::Leader leader_;
  cluster::PeerTable peers_{leader_.clock, "global"};
  FakeClient client_;
  LostRuns lost_{leader_.services(), peers_, client_};
};

TEST_F(LostRunsTest, asks_a_node_that_returns_until_its_proof_is_committed) {
  EXPECT_TRUE(client_.stops.empty());
  bring_back(member("n1"));
  ASSERT_EQ(client_.stops.size(), 1U);
  EXPECT_TRUE(client_.last_stop.only_if_unstarted);
  EXPECT_EQ(client_.last_stop.journal, 4711U);
  client_.stops[0].second(fail(ErrorCode::Unavailable, "not reached"));
  run_round(LostRuns::kErrorPause);
  ASSERT_EQ(client_.stops.size(), 2U);
  client_.stops[1].second(true);
  leader_.refuse();
  run_round(LostRuns::kErrorPause);
  ASSERT_EQ(client_.stops.size(), 3U);
  client_.stops[2].second(true);
  leader_.commit();
  EXPECT_EQ(rows(), 0U);
  EXPECT_EQ(lost_attempts(), 0U);
}

TEST_F(LostRunsTest, leaves_the_run_lost_if_the_node_has_no_proof) {
  bring_back(member("n1"));
  ASSERT_EQ(client_.stops.size(), 1U);
  client_.stops[0].second(false);
  leader_.commit();
  EXPECT_EQ(rows(), 0U);
  EXPECT_EQ(lost_attempts(), 1U);
}

TEST_F(LostRunsTest, does_not_ask_an_older_node_and_forgets_the_attempt_in_the_end) {
  bring_back(member("n1", {{"dkron_cv", std::to_string(state::kOldestLiveVersion - 1)}}));
  EXPECT_EQ(rows(), 1U);
  run_round(LostRuns::kMaxAge + LostRuns::kIdlePause);
  leader_.commit();
  EXPECT_TRUE(client_.stops.empty());
  EXPECT_EQ(rows(), 0U);
  EXPECT_EQ(lost_attempts(), 1U);
}

TEST_F(LostRunsTest, proposes_nothing_after_it_has_stopped) {
  bring_back(member("n1"));
  ASSERT_EQ(client_.stops.size(), 1U);
  lost_.stop();
  client_.stops[0].second(true);
  EXPECT_TRUE(leader_.proposals.empty());
}

}  // namespace
}  // namespace dkron::leader
