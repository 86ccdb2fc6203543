#include "agent/health/unset_clock.h"

#include <gtest/gtest.h>

namespace dkron::agent {
namespace {

TEST(UnsetClock, is_distrusted_until_ntp_has_had_time_to_set_it) {
  const Instant now = Instant::from_unix(1'800'000'000);
  EXPECT_TRUE(may_be_unset({now, seconds(20), false}));
  EXPECT_FALSE(may_be_unset({now, seconds(20), true}));
  EXPECT_FALSE(may_be_unset({now, minutes(5), false}));
  EXPECT_TRUE(may_be_unset({Instant::from_unix(3'600), hours(1), false}));
}

}  // namespace
}  // namespace dkron::agent
