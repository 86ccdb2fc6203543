#include "tools/simulate/trial_run.h"

#include <gtest/gtest.h>

#include "core/state/features.h"
#include "core/state/test_support.h"

namespace dkron::simulate {
namespace {

TEST(Trial, catches_up_through_a_limited_pipeline_with_a_finally_step) {
  using state::testing_support::job_named;
  state::testing_support::Bench bench;
  bench.raise_version(state::kPipelineGraphVersion);
  store::JobDefinition root = job_named("root");
  root.set_schedule("@every 1m");
  root.set_max_active_runs(1);
  root.mutable_missed_runs()->set_policy(store::MissedRuns::ALL);
  root.mutable_missed_runs()->set_window_ns(Duration(hours(1)).count());
  store::JobDefinition work = job_named("work", "root");
  work.set_disabled(true);
  store::JobDefinition tidy = job_named("tidy", "work");
  tidy.set_on_parent("finally");
  for (const store::JobDefinition& job : {root, work, tidy}) bench.set_job(job);
  bench.aim_at("root", 0);

  const Instant from = Instant::from_unix(state::testing_support::kStart + 270);
  const auto report = run_trial(bench.store, from, from + minutes(5), TimeZone::utc());

  ASSERT_TRUE(report) << report.error().message;
  EXPECT_EQ(report->runs, 20U);
  EXPECT_EQ(bench.state("tidy").success_count(), 10U);
}

TEST(Trial, ends_a_hold_whose_time_is_over) {
  using state::testing_support::at;
  using state::testing_support::kStart;
  state::testing_support::Bench bench;
  bench.raise_version(state::kMaxClusterVersion);
  bench.set_job(state::testing_support::job_named("a"));
  bench.aim_at("a", 1);
  store::HoldJobCommand hold;
  hold.set_name("a");
  model::set_time(hold.mutable_now(), at(kStart));
  model::set_time(hold.mutable_hold()->mutable_since(), at(kStart));
  model::set_time(hold.mutable_hold()->mutable_until(), at(kStart + 5));
  bench.apply(state::Kind::HoldJob, hold);

  const auto report = run_trial(bench.store, at(kStart), at(kStart + 10), TimeZone::utc());

  ASSERT_TRUE(report) << report.error().message;
  EXPECT_EQ(report->runs, 5U);
  EXPECT_FALSE(bench.state("a").has_hold());
}

}  // namespace
}  // namespace dkron::simulate
