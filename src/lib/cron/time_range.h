// Ranges of scheduled times that begin with a known one. Pure functions, thread-safe.
#pragma once

#include <cstdint>

#include "lib/cron/schedule.h"

namespace dkron::cron {

// The latest scheduled time in [first, now].
Instant newest_due(const Schedule& schedule, Instant first, Instant now);

inline constexpr std::uint32_t kCountLimit = 10'000;

struct TimeCount {
  std::uint32_t count = 1;
  bool is_minimum = false;  // Counting stopped at kCountLimit.
};
// Includes both ends.
TimeCount count_range(const Schedule& schedule, Instant first, Instant last);

}  // namespace dkron::cron
