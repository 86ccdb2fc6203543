#include "core/runner/due/overload_watch.h"

#include <gtest/gtest.h>

namespace dkron::runner {
namespace {

class OverloadWatchTest : public testing::Test {
 protected:
  ManualClock clock_{Instant::from_unix(1'780'000'000)};
  OverloadWatch watch_{clock_};
};

TEST_F(OverloadWatchTest, skips_that_keep_coming_are_overload_until_they_stop) {
  for (int round = 0; round < 6; ++round) {
    EXPECT_FALSE(watch_.find()) << round;
    clock_.advance(seconds(2));
    watch_.add_skipped(clock_.wall() - seconds(1), 7);
  }
  watch_.add_late(clock_.wall() - seconds(6));
  const Overload found = watch_.find().value_or(Overload());
  EXPECT_EQ(found.length, seconds(10));
  EXPECT_EQ(found.skipped_times, 42U);
  EXPECT_EQ(found.late_runs, 1U);
  clock_.advance(OverloadWatch::kQuiet + seconds(1));
  EXPECT_FALSE(watch_.find());
  watch_.add_late(clock_.wall() - seconds(6));
  EXPECT_FALSE(watch_.find()) << "it starts again";
}

TEST_F(OverloadWatchTest,
       a_job_that_is_late_every_five_minutes_is_overload_also_between_its_times) {
  for (int round = 0; round < 3; ++round) {
    EXPECT_FALSE(watch_.find());
    watch_.add_late(clock_.wall() - seconds(20));
    clock_.advance(minutes(5));
  }
  EXPECT_TRUE(watch_.find());
  watch_.clear();
  EXPECT_FALSE(watch_.find());
}

TEST_F(OverloadWatchTest, the_backlog_of_one_stall_is_not_overload) {
  const Instant stall = clock_.wall();
  clock_.advance(hours(1));
  for (int second = 0; second < 600; ++second) {
    watch_.add_skipped(stall + seconds(second), 1'000);
    watch_.add_late(stall + seconds(second));
    clock_.advance(seconds(1));
    ASSERT_FALSE(watch_.find());
  }
}

}  // namespace
}  // namespace dkron::runner
