#include "coordination/cluster/health/recent_stalls.h"

#include <gtest/gtest.h>

#include <string>

#include "coordination/cluster/health/checks.h"

namespace dkron::cluster {
namespace {

std::string cause_at(const RecentStalls& stalls, Duration now) {
  const Findings found = check_node({.name = "s1", .stalls = stalls.sum(now)}, Instant());
  return found.empty() ? "" : found.at(0).cause;
}

TEST(RecentStalls, three_long_ones_within_two_minutes_are_a_finding_until_the_first_is_older) {
  RecentStalls stalls;
  stalls.add_delay(seconds(2), seconds(10));
  stalls.add_delay(milliseconds(249), seconds(20));
  stalls.add_delay(seconds(40), seconds(70));
  EXPECT_EQ(cause_at(stalls, seconds(70)), "");
  stalls.add_delay(milliseconds(2'500), seconds(100));
  EXPECT_EQ(cause_at(stalls, seconds(130)),
            "s1 has stalled 3 times in the last 2 minutes, for 44s in total");
  EXPECT_EQ(cause_at(stalls, seconds(131)), "");
}

TEST(RecentStalls, short_ones_add_up) {
  RecentStalls stalls;
  for (int stall = 1; stall <= 7; ++stall) {
    EXPECT_EQ(cause_at(stalls, seconds(stall)), "");
    stalls.add_delay(milliseconds(900), seconds(stall));
  }
  EXPECT_EQ(cause_at(stalls, seconds(7)),
            "s1 has stalled 7 times in the last 2 minutes, for 6s in total");
}

TEST(RecentStalls, rare_ones_are_no_finding) {
  RecentStalls stalls;
  for (int stall = 1; stall < 10; ++stall) {
    stalls.add_delay(seconds(5), stall * seconds(61));
    EXPECT_EQ(cause_at(stalls, stall * seconds(61)), "");
  }
}

}  // namespace
}  // namespace dkron::cluster
