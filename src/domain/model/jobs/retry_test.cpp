#include "domain/model/jobs/retry.h"

#include <gtest/gtest.h>

#include "domain/model/jobs/job_json.h"

namespace dkron::model {
namespace {

Execution ended_with(std::int32_t exit_code) {
  Execution e;
  e.exit_code = exit_code;
  return e;
}

TEST(Retry, without_entries_every_failure_is_retried) {
  EXPECT_TRUE(is_retried({}, ended_with(1)));
  EXPECT_TRUE(is_retried({}, Execution()));
}

TEST(Retry, exit_codes_are_single_ones_and_ranges) {
  const std::vector<std::string> retry_on = {"75", "100-120"};
  for (const int code : {75, 100, 120}) EXPECT_TRUE(is_retried(retry_on, ended_with(code))) << code;
  for (const int code : {1, 74, 99, 121}) EXPECT_FALSE(is_retried(retry_on, ended_with(code)));
  EXPECT_FALSE(is_retried(retry_on, Execution()));  // An http run has none.
}

// KILL at the time limit leaves 137 behind.
TEST(Retry, a_timeout_and_a_loss_are_what_they_are_whatever_the_exit_code) {
  Execution timed_out = ended_with(137);
  timed_out.timed_out = true;
  EXPECT_TRUE(is_retried({"timeout"}, timed_out));
  EXPECT_FALSE(is_retried({"137", "lost"}, timed_out));
  Execution lost;
  lost.lost = true;
  EXPECT_TRUE(is_retried({"lost"}, lost));
  EXPECT_FALSE(is_retried({"0-255", "timeout"}, lost));
}

TEST(Retry, pauses_grow_to_their_limit_and_move_by_the_jitter) {
  const RetryPauses pauses{seconds(10), 150, seconds(30), 20};
  const auto middle = [&pauses](std::uint32_t attempt) { return pauses.before(attempt, 500); };
  EXPECT_EQ(middle(2), seconds(10));
  EXPECT_EQ(middle(3), seconds(15));
  EXPECT_EQ(middle(4), milliseconds(22'500));
  for (const std::uint32_t late : {5U, 6U, UINT32_MAX}) EXPECT_EQ(middle(late), seconds(30));
  EXPECT_EQ(pauses.before(2, 0), seconds(8));
  EXPECT_EQ(pauses.before(2, 999), milliseconds(11'900));
  EXPECT_EQ((RetryPauses{Duration(0), 200, minutes(5), 20}.before(9, 999)), Duration(0));
  EXPECT_EQ((RetryPauses{minutes(9), 100, minutes(5), 0}.before(2, 999)), minutes(5));
}

TEST(Retry, what_is_no_end_is_refused_by_name) {
  EXPECT_TRUE(validate_retry_on({"timeout", "lost", "0", "3-3", "100-255"}));
  for (const char* entry : {"", "oom", "256", "-1", "5-3", "1-", "1-2-3", " 1"}) {
    const auto refused = validate_retry_on({"1", entry});
    ASSERT_FALSE(refused) << entry;
    EXPECT_NE(refused.error().message.find('"' + std::string(entry) + '"'), std::string::npos);
  }
  EXPECT_FALSE(validate_retry_on(std::vector<std::string>(kRetryOnLimit + 1, "1")));
}

TEST(Retry, is_read_from_numbers_and_texts_and_written_as_texts) {
  const auto job = parse_job(R"({"name":"a","retry_on":[75,"lost"],"retry_node":"other"})");
  ASSERT_TRUE(job) << job.error().message;
  std::string text = to_json(*job);
  EXPECT_NE(text.find(R"("retry_on":["75","lost"],"retry_node":"other")"), std::string::npos);
  EXPECT_FALSE(parse_job(R"({"name":"a","retry_on":"lost"})"));
}

}  // namespace
}  // namespace dkron::model
