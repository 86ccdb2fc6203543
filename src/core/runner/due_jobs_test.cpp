#include "core/runner/due_jobs.h"

#include "core/state/test_support.h"

namespace dkron::runner {
namespace {

using state::testing_support::at;
using state::testing_support::kStart;

class DueJobsTest : public testing::Test {
 protected:
  // Every ten seconds, first due at kStart.
  static store::JobDefinition job(const std::string& name, store::MissedRuns::Policy policy,
                                  Duration window = hours(1)) {
    store::JobDefinition definition = state::testing_support::job_named(name);
    definition.set_schedule("@every 10s");
    definition.mutable_missed_runs()->set_policy(policy);
    definition.mutable_missed_runs()->set_window_ns(window.count());
    return definition;
  }
  void add(const store::JobDefinition& definition, std::int64_t next_second = 0) {
    bench_.set_job(definition);
    bench_.aim_at(definition.name(), next_second);
  }
  std::vector<DueJob> due_at(std::int64_t second) const {
    return list_due_jobs(bench_.store.reader(), at(kStart + second), TimeZone::utc()).value();
  }
  state::testing_support::Bench bench_;
};

TEST_F(DueJobsTest, counts_the_runs_of_each_policy) {
  add(job("all", store::MissedRuns::ALL));
  add(job("all-recent", store::MissedRuns::ALL, seconds(30)));
  add(job("latest", store::MissedRuns::LATEST));
  add(job("not-due", store::MissedRuns::LATEST), 100);
  add(job("skip", store::MissedRuns::SKIP));
  std::vector<std::uint32_t> runs;
  for (const DueJob& due : due_at(97)) {
    EXPECT_EQ(due.first_due, at(kStart));
    EXPECT_EQ(due.due_count, 10U);
    runs.push_back(due.runs);
  }
  EXPECT_EQ(runs, (std::vector<std::uint32_t>{10, 3, 1, 0}));
}

TEST_F(DueJobsTest, a_time_that_may_still_wait_for_a_node_runs) {
  store::JobDefinition definition = job("a", store::MissedRuns::SKIP);
  definition.set_wait_for_node_ns(Duration(minutes(5)).count());
  add(definition);
  EXPECT_EQ(due_at(97).at(0).runs, 1U);
}

TEST_F(DueJobsTest, respects_start_and_expiry) {
  store::JobDefinition definition = job("a", store::MissedRuns::ALL);
  model::set_time(definition.mutable_starts_at(), at(kStart + 20));
  model::set_time(definition.mutable_expires_at(), at(kStart + 45));
  add(definition);
  EXPECT_EQ(due_at(97).at(0).runs, 3U);
}

TEST_F(DueJobsTest, lists_one_off_jobs_first_and_limits_the_text) {
  for (int i = 0; i < 22; ++i) add(job("job" + std::to_string(i), store::MissedRuns::LATEST));
  store::JobDefinition once = job("once", store::MissedRuns::LATEST);
  once.set_schedule("@at " + format_rfc3339(at(kStart)));
  add(once);
  const std::string text = due_jobs_text(due_at(97));
  EXPECT_TRUE(text.starts_with("  once (one-off): will run once; due at 2026-")) << text;
  EXPECT_TRUE(text.ends_with("\n  and 3 more\n")) << text;
}

}  // namespace
}  // namespace dkron::runner
