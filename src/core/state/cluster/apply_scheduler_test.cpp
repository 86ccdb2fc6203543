#include "core/state/cluster/scheduler_pause.h"
#include "core/state/test_support.h"
#include "core/state/views.h"

namespace dkron::state {
namespace {

using testing_support::at;
using testing_support::Bench;
using testing_support::job_named;
using testing_support::kStart;
using testing_support::refused;

TEST(SchedulerPause, is_idempotent_survives_a_restart_and_raises_the_cluster_version) {
  Bench bench;
  bench.resume(1, true);
  EXPECT_TRUE(bench.changes.empty());
  bench.pause(2);
  bench.pause(3);
  EXPECT_TRUE(bench.changes.empty());
  bench.restart();
  EXPECT_EQ(bench.machine->versions().committed, 3U);
  const auto pause = read_scheduler_pause(bench.store.reader()).value();
  EXPECT_EQ(model::get_time(pause.value().since()), at(kStart + 2));
  bench.resume(4);
  EXPECT_FALSE(read_scheduler_pause(bench.store.reader()).value());
}

TEST(SchedulerPause, refuses_a_launch_that_was_planned_before_it) {
  Bench bench;
  bench.set_job(job_named("a"));
  bench.aim_at("a", 1);
  bench.pause(0);
  refused(bench, Kind::Launch, bench.launch_of("a", 1));
  bench.resume(1, true);
  refused(bench, Kind::Launch, bench.launch_of("a", 1));
  EXPECT_TRUE(bench.launch("a", 2).launched());
}

TEST(SchedulerPause, lets_manual_runs_and_their_children_start) {
  Bench bench;
  const std::uint64_t uid = bench.set_job(job_named("a"));
  bench.set_job(job_named("child", "a"));
  bench.pause(0);
  store::ManualRunCommand manual;
  manual.set_name("a");
  manual.set_group(1);
  manual.add_targets("n1");
  ASSERT_EQ(bench.apply(Kind::ManualRun, manual).code, ErrorCode::Ok);
  bench.finish("a", 1, true);
  store::DependentRunCommand child;
  child.set_name("child");
  child.set_parent_uid(uid);
  child.set_parent_group(1);
  child.set_group(2);
  child.add_targets("n1");
  bench.apply(Kind::DependentRun, child);
  EXPECT_EQ(bench.changes_of<AttemptOpened>().size(), 1U);
}

TEST(SchedulerPause, keeps_a_limited_history) {
  Bench bench;
  for (std::int64_t i = 0; i <= kPastPausesLimit; ++i) {
    bench.pause(10 * i);
    bench.resume(10 * i + 5);
  }
  const store::SchedulerState state = read_scheduler(bench.store.reader()).value();
  EXPECT_EQ(find_pause(state, at(kStart + 2)), nullptr);
  EXPECT_NE(find_pause(state, at(kStart + 12)), nullptr);
  EXPECT_EQ(find_pause(state, at(kStart + 17)), nullptr);
}

TEST(SchedulerPause, a_skip_from_a_clock_far_ahead_stops_nothing) {
  Bench bench;
  bench.set_job(job_named("a"));
  bench.pause(0);
  bench.resume(86'400, true);
  EXPECT_TRUE(bench.launch("a", 1).launched());
}

}  // namespace
}  // namespace dkron::state
