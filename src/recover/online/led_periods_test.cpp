#include "recover/online/led_periods.h"

#include <gtest/gtest.h>

#include "base/test_directory.h"

namespace dkron::recover {
namespace {

Instant unix_time(std::int64_t unix_seconds) {
  return Instant::from_unix(unix_seconds);
}

TEST(LedPeriods, a_later_start_knows_when_there_was_a_leader) {
  const dkron::testing_support::TemporaryDirectory directory;
  LedPeriods first;
  first.open(directory.path(), {});
  EXPECT_FALSE(was_at_work(first.list(), unix_time(100)));
  first.begin(unix_time(100));
  first.begin(unix_time(150));
  EXPECT_TRUE(was_at_work(first.list(), unix_time(100)));
  EXPECT_TRUE(was_at_work(first.list(), unix_time(9000)));

  // Killed; the last that it heard of was a change at 200.
  LedPeriods second;
  second.open(directory.path(), unix_time(200));
  EXPECT_TRUE(was_at_work(second.list(), unix_time(189)));
  EXPECT_FALSE(was_at_work(second.list(), unix_time(190)));
  second.begin(unix_time(300));
  second.end(unix_time(400));
  EXPECT_FALSE(was_at_work(second.list(), unix_time(250)));
  EXPECT_TRUE(was_at_work(second.list(), unix_time(389)));
  EXPECT_FALSE(was_at_work(second.list(), unix_time(390)));
}

TEST(LedPeriods, a_short_outage_just_after_the_time_does_not_hide_a_working_group) {
  const Instant recovery = unix_time(1000);
  EXPECT_TRUE(was_interrupted({{500, 1008}}, recovery, unix_time(1014)));
  EXPECT_TRUE(was_interrupted({{500, 1008}, {1014, 0}}, recovery, unix_time(9000)));
  EXPECT_FALSE(was_interrupted({{500, 1008}}, recovery, unix_time(1100)));
  EXPECT_FALSE(was_interrupted({{500, 1008}, {1100, 0}}, recovery, unix_time(1101)));
  EXPECT_FALSE(was_interrupted({{500, 990}, {1005, 0}}, recovery, unix_time(1006)));
}

TEST(LedPeriods, keeps_the_newest) {
  const dkron::testing_support::TemporaryDirectory directory;
  LedPeriods periods;
  periods.open(directory.path(), {});
  for (int i = 0; i < 40; ++i) {
    periods.begin(unix_time(100 + 20 * i));
    periods.end(unix_time(115 + 20 * i));
  }
  EXPECT_EQ(periods.list().size(), LedPeriods::kMaxKept);
  EXPECT_TRUE(was_at_work(periods.list(), unix_time(880))) << "from 880 to 895";
}

}  // namespace
}  // namespace dkron::recover
