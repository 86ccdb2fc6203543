// Which executions of a job are kept.
#include "core/state/test_support.h"

namespace dkron::state {
namespace {

namespace keys = store::keys;
using testing_support::at;
using testing_support::Bench;
using testing_support::job_named;
using testing_support::kStart;

TEST(Retention, keeps_the_newest_executions_and_their_outputs) {
  Bench bench;
  auto job = job_named("a");
  job.set_keep_executions(8);
  const auto uid = bench.set_job(job);
  for (int group = 1; group <= 40; ++group) {
    bench.launch("a", group);
    bench.finish("a", group, true);
    EXPECT_EQ(bench.state("a").execution_count(), bench.count(keys::executions_of(uid)));
    EXPECT_LE(bench.count(keys::executions_of(uid)), 10U);
    EXPECT_GE(bench.count(keys::executions_of(uid)), static_cast<std::size_t>(std::min(group, 8)));
  }
  EXPECT_EQ(bench.count(keys::outputs_of(uid)), bench.count(keys::executions_of(uid)));
  EXPECT_TRUE(bench.store.rows().contains(keys::execution(uid, 40, "n1", 1)));
}

TEST(Retention, executions_of_a_clock_that_was_far_ahead_make_room_for_new_ones) {
  Bench bench;
  auto job = job_named("a");
  job.set_keep_executions(8);
  const auto uid = bench.set_job(job);
  std::int64_t second = 0;
  const auto run = [&](Duration ahead) {
    bench.aim_at("a", ++second);
    auto launch = bench.launch_of("a", second);
    launch.set_group((at(kStart + second) + ahead).unix_nanos());
    bench.apply(Kind::Launch, launch);
    auto done = bench.done_of("a", second, true);
    done.set_group(launch.group());
    bench.apply(Kind::Done, done);
    EXPECT_TRUE(bench.store.rows().contains(keys::execution(uid, launch.group(), "n1", 1)));
    EXPECT_EQ(bench.state("a").execution_count(), bench.count(keys::executions_of(uid)));
    EXPECT_LE(bench.count(keys::outputs_of(uid)), 10U);
  };
  // A leader's groups go on growing when its clock is set right; the next one's begin anew.
  for (const Duration ahead : {Duration(0), Duration(hours(1000)), Duration(0)}) {
    for (int i = 0; i < 20; ++i) run(ahead);
  }
}

TEST(Retention, the_result_of_a_run_that_outlived_newer_ones_is_trimmed_too) {
  Bench bench;
  auto job = job_named("a");
  job.set_keep_executions(4);
  const auto uid = bench.set_job(job);
  bench.launch("a", 1);  // Runs long.
  for (int group = 2; group <= 20; ++group) {
    bench.launch("a", group);
    bench.finish("a", group, true);
  }
  bench.finish("a", 1, true);
  for (int group = 21; group <= 40; ++group) {
    bench.launch("a", group);
    bench.finish("a", group, true);
  }
  EXPECT_FALSE(bench.store.rows().contains(keys::execution(uid, 1, "n1", 1)));
  EXPECT_EQ(bench.state("a").execution_count(), bench.count(keys::executions_of(uid)));
}

}  // namespace
}  // namespace dkron::state
