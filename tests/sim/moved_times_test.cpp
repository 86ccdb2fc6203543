#include "moved_times.h"

#include <gtest/gtest.h>

namespace dkron::sim {
namespace {

// An edit removes the jitter, while the delay still holds a time back.
class RemovedJitter : public testing::Test {
 protected:
  RemovedJitter() {
    edited_.name = "report";
    edited_.schedule = "0 0 * * * *";
    before_ = edited_;
    before_.jitter = minutes(30);
  }
  bool accepts(Instant next) const {
    return is_moved_by_jitter(before_, edited_, hour_ + delay_by_schedule(before_), next);
  }

  const Instant hour_ = *parse_rfc3339("2027-03-01T08:00:00Z");
  model::Job before_;
  model::Job edited_;
};

TEST_F(RemovedJitter, moves_the_time_into_the_past_even_if_other_fields_change) {
  ASSERT_GT(delay_by_schedule(before_), Duration(0));
  edited_.starts_at = hour_ - hours(24);
  before_.on_closed = "previous";
  EXPECT_TRUE(accepts(hour_));
}

TEST_F(RemovedJitter, brings_back_no_earlier_time) {
  EXPECT_FALSE(accepts(hour_ - hours(1)));
}

TEST_F(RemovedJitter, leaves_no_time_that_the_job_no_longer_has) {
  edited_.starts_at = hour_ + hours(24);
  EXPECT_FALSE(accepts(hour_));
}

}  // namespace
}  // namespace dkron::sim
