// Bursts that last longer than the default missed-run window, and what can happen during them.
#include <gmock/gmock.h>

#include "core/runner/due_jobs.h"
#include "core/runner/leader_fixture.h"

namespace dkron::runner {
namespace {

using testing::ElementsAre;
using testing_support::at;
using testing_support::kStart;

// The node n1 has no room until finish_burst().
class Burst : public testing_support::LeaderFixture {
 protected:
  void SetUp() override {
    bench_.raise_version(state::kMaxClusterVersion);
    leader_.nodes.backlogs["n1"].waiting = Admission::kPlaces / 2;
  }
  static store::JobDefinition timer(const std::string& name) {
    store::JobDefinition job = testing_support::job_named(name);
    job.set_schedule("@at " + format_rfc3339(at(kStart + 1)));
    return job;
  }
  void save(const store::JobDefinition& job) {
    store::SetJobCommand command;
    *command.mutable_definition() = job;
    model::set_time(command.mutable_next(), at(kStart + 1));
    ASSERT_EQ(bench_.apply(state::Kind::SetJob, command).code, ErrorCode::Ok);
  }
  void save_timers(std::size_t count) {
    for (std::size_t i = 0; i < count; ++i) save(timer("timer" + std::to_string(i)));
  }
  void wait_100_seconds(const store::JobDefinition& job) {
    save(job);
    become_leader();
    pass_until(100);
  }
  void lose_leader_until(std::int64_t second, const Decided& decided = {}) {
    step_down();
    pass_until(second);
    become_leader(decided);
  }
  void pause_until(std::int64_t second) {
    bench_.pause(leader_.clock.wall().unix_seconds() - kStart);
    pass_until(second);
    bench_.resume(second);
  }
  void finish_burst() {
    leader_.nodes.backlogs.clear();
    leader_.loop.pass(Launcher::kRoomPause);
    settle();
  }
  std::uint32_t predicted_runs(std::int64_t second) const {
    return list_due_jobs(bench_.store.reader(), at(kStart + second), TimeZone::utc())->at(0).runs;
  }
};

TEST_F(Burst, ATimerThatWaitsForCapacityRunsLate) {
  wait_100_seconds(timer("a"));
  EXPECT_GT(launcher_.delay().length, seconds(95));
  EXPECT_EQ(launcher_.delay().full_node, "n1");
  finish_burst();
  EXPECT_EQ(bench_.ledger("a").at(0).outcome(), store::LedgerRow::LATE);
  EXPECT_EQ(launcher_.held_back(), 0U);
}

TEST_F(Burst, ItOutlastsFailovers) {
  wait_100_seconds(timer("a"));
  lose_leader_until(140);
  pass_until(150);
  lose_leader_until(190);
  finish_burst();
  EXPECT_THAT(dispatched(), ElementsAre(1));
}

TEST_F(Burst, ANewLeaderReportsTheWholeDelay) {
  wait_100_seconds(timer("a"));
  lose_leader_until(102);
  pass_until(103);
  EXPECT_GT(launcher_.delay().length, seconds(100));
}

TEST_F(Burst, AnOutageClosesTheDefaultWindow) {
  wait_100_seconds(timer("a"));
  EXPECT_EQ(predicted_runs(150), 1U);
  EXPECT_EQ(predicted_runs(161), 0U);
  lose_leader_until(161);
  finish_burst();
  EXPECT_THAT(rows(), ElementsAre("1+1 outside window"));
}

TEST_F(Burst, SoDoesALeaderThatCannotCommit) {
  wait_100_seconds(timer("a"));
  leader_.nodes.backlogs.clear();
  for (int second = 0; second < 70; ++second) {
    leader_.loop.pass(seconds(1));
    while (!leader_.proposals.empty()) leader_.refuse();
  }
  pass_until(172);
  EXPECT_THAT(rows(), ElementsAre("1+1 outside window"));
}

TEST_F(Burst, SoDoesALongPause) {
  wait_100_seconds(timer("a"));
  pause_until(162);
  finish_burst();
  EXPECT_THAT(rows(), ElementsAre("1+1 outside window"));
}

TEST_F(Burst, ItOutlastsAShortPause) {
  wait_100_seconds(timer("a"));
  pause_until(150);
  finish_burst();
  EXPECT_THAT(dispatched(), ElementsAre(1));
}

TEST_F(Burst, ItOutlastsASmallBackwardClockStep) {
  wait_100_seconds(timer("a"));
  pass_until(200);
  leader_.clock.wall_now = at(kStart + 110);
  finish_burst();
  EXPECT_THAT(dispatched(), ElementsAre(1));
}

TEST_F(Burst, ATimeWithinAHoldIsSkippedWithoutWaiting) {
  save_timers(LaunchOptions().jobs_per_lane);
  save(timer("a"));
  store::HoldJobCommand hold;
  hold.set_name("a");
  model::set_time(hold.mutable_hold()->mutable_since(), at(kStart));
  bench_.apply(state::Kind::HoldJob, hold);
  become_leader();
  pass_until(2);
  EXPECT_THAT(rows(), ElementsAre("1+1 held"));
}

TEST_F(Burst, ARestoreDoesNotRunWhatMayHaveRun) {
  wait_100_seconds(timer("a"));
  lose_leader_until(101, {at(kStart + 101)});
  finish_burst();
  EXPECT_THAT(rows(), ElementsAre("1+1 restored"));
}

TEST_F(Burst, AJobsOwnWindowAlwaysApplies) {
  store::JobDefinition job = timer("a");
  job.mutable_missed_runs()->set_policy(store::MissedRuns::LATEST);
  job.mutable_missed_runs()->set_window_ns(Duration(seconds(60)).count());
  wait_100_seconds(job);
  finish_burst();
  EXPECT_THAT(rows(), ElementsAre("1+1 outside window"));
}

TEST_F(Burst, ATimeThatExpiresAfterTheResumeIsNotBlamedOnThePause) {
  store::JobDefinition job = timer("a");
  job.mutable_missed_runs()->set_policy(store::MissedRuns::LATEST);
  job.mutable_missed_runs()->set_window_ns(Duration(seconds(30)).count());
  save(job);
  become_leader();
  pause_until(10);
  pass_until(40);
  EXPECT_THAT(rows(), ElementsAre("1+1 outside window"));
}

TEST_F(Burst, ARecurringJobRunsOnlyItsLatestTime) {
  wait_100_seconds(testing_support::job_named("a"));
  finish_burst();
  EXPECT_THAT(rows(), ElementsAre("1+99 overload", "100+1  run"));
}

TEST_F(Burst, ANewLeaderCatchesUpAtFullSpeed) {
  save_timers(1'500);
  lose_leader_until(30);
  finish_burst();
  EXPECT_EQ(dispatched().size(), 1'500U);
}

TEST_F(Burst, AnEditTakesAJobOutOfAStuckLane) {
  save_timers(LaunchOptions().jobs_per_lane);
  store::JobDefinition job = timer("a");
  save(job);
  become_leader();
  pass_until(3);
  EXPECT_EQ(launcher_.held_back(), LaunchOptions().jobs_per_lane + 1);
  (*job.mutable_tags()->mutable_entries())["node"] = "n2";
  save(job);
  settle();
  EXPECT_THAT(rows(), ElementsAre("1+1  run"));
}

}  // namespace
}  // namespace dkron::runner
