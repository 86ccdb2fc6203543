// When, where and behind which ends a failed attempt of a run is followed by another.
//
// Pure functions of values, so that every server comes to the same.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "domain/model/execution.h"
#include "lib/base/error.h"
#include "lib/base/time.h"

namespace dkron::model {

// How long a failed run waits for its next attempt: delay * factor^(n-1), at most max_delay, moved
// by chance by up to the jitter.
struct RetryPauses {
  static constexpr std::uint32_t kFactorLimitPercent = 10'000;
  static constexpr Duration kDelayLimit = hours(24);
  Duration delay = milliseconds(500);
  std::uint32_t factor_percent = 200;
  Duration max_delay = minutes(5);
  std::uint32_t jitter_percent = 20;
  // `chance` from 0 to 999. Whole numbers only.
  Duration before(std::uint32_t attempt, std::uint32_t chance) const;
};
Result<void> validate(const RetryPauses& pauses);

inline constexpr std::size_t kRetryOnLimit = 64;  // Entries of a job's `retry_on`.

// Each entry is "timeout" (of the executor's settings), "lost" (its end was not seen), an exit code
// ("75") or a range of them ("100-120").
Result<void> validate_retry_on(const std::vector<std::string>& retry_on);

// Whether the end of `failed` is one of those; without entries every one is.
bool is_retried(const std::vector<std::string>& retry_on, const Execution& failed);

}  // namespace dkron::model
