#include "paced_runs.h"

#include <gtest/gtest.h>

#include "core/state/test_support.h"
#include "promises.h"

namespace dkron::sim {
namespace {

// One run may wait for its process.
class WaitingRuns : public testing::Test {
 protected:
  WaitingRuns() {
    bench_.raise_version(state::kMaxClusterVersion);
    bench_.set_job(state::testing_support::job_named("plain"));
    runs_.is_paced = [this](std::int64_t group) { return promises_.is_paced(group); };
    launch("plain", 1);
  }
  // Launches the time, whose run then waits on its node.
  void launch(const std::string& name, std::int64_t second) {
    bench_.aim_at(name, second);
    const store::LaunchCommand launch = bench_.launch_of(name, second);
    const raft::Command command = state::make_command(state::Kind::Launch, launch);
    const Entry entry{1, {command}, {bench_.apply(command)}};
    EXPECT_EQ(entry.outcomes.at(0).code, ErrorCode::Ok);
    promises_.check_entry(entry, {bench_.changes.begin(), bench_.changes.end()});
    runs_.add("n1", {launch.uid(), launch.group()});
  }

  state::testing_support::Bench bench_;
  SimTime time_;
  Promises promises_{time_, bench_.store.reader()};
  PacedRuns runs_{1};
};

TEST_F(WaitingRuns, steps_and_runs_of_a_pool_may_exceed_the_limit_but_a_further_time_may_not) {
  store::Pool pool;
  pool.set_name("small");
  pool.set_max_running(2);
  ASSERT_EQ(bench_.apply(state::Kind::SetPool, pool).code, ErrorCode::Ok);
  store::JobDefinition pooled = state::testing_support::job_named("pooled");
  pooled.set_pool("small");
  bench_.set_job(pooled);
  launch("pooled", 2);
  runs_.add("n1", {7, 3});  // No launch of a time has its group.
  EXPECT_EXIT(launch("plain", 4), testing::ExitedWithCode(1), "2 scheduled runs wait");
}

}  // namespace
}  // namespace dkron::sim
