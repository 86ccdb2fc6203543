#include "tools/dkron4/results.h"

#include <gtest/gtest.h>

namespace dkron::dkron4 {
namespace {

model::Execution result_at(std::int64_t second, std::int64_t group, bool success) {
  model::Execution execution;
  execution.started_at = Instant::from_unix(second);
  execution.finished_at = Instant::from_unix(second + 1);
  execution.group = group;
  execution.success = success;
  return execution;
}

TEST(Results, counts_each_execution_once_and_keeps_the_newest) {
  model::Job job;
  std::vector<model::Execution> executions;
  for (int second = 1; second <= 120; ++second) {
    record_result(result_at(second, second, true), &job, &executions);
    record_result(result_at(second, second, true), &job, &executions);
  }
  EXPECT_EQ(job.success_count, 120);
  EXPECT_EQ(job.last_success, Instant::from_unix(121));
  ASSERT_EQ(executions.size(), 100U);
  EXPECT_EQ(executions.front().group, 21);
}

TEST(Results, a_success_on_a_retry_is_a_partial_failure) {
  model::Job job;
  std::vector<model::Execution> executions;
  record_result(result_at(1, 7, false), &job, &executions);
  EXPECT_EQ(job.status, "failed");
  record_result(result_at(3, 7, true), &job, &executions);
  EXPECT_EQ(job.status, "partially_failed");
}

TEST(Results, an_edit_keeps_the_next_time_only_with_the_same_schedule) {
  model::Job stored;
  stored.error_count = 4;
  stored.next = Instant::from_unix(50);
  model::Job edit;
  keep_results(stored, &edit);
  EXPECT_EQ(edit.error_count, 4);
  EXPECT_EQ(edit.next, stored.next);
  edit.schedule = "@every 1h";
  keep_results(stored, &edit);
  EXPECT_TRUE(edit.next.is_zero());
}

}  // namespace
}  // namespace dkron::dkron4
