// RetryWait: the pauses between a processor's tries, which a shutdown cuts short. Thread-safe.
#pragma once

#include <condition_variable>
#include <mutex>

#include "lib/base/time.h"

namespace dkron::processor {

// How long one delivery waits for a destination that asks it to come back later.
inline constexpr Duration kThrottlingLimit = minutes(2);
inline constexpr Duration kLongestBackoff = seconds(15);

class RetryWait {
 public:
  // Blocks for `pause`. False if that would pass `deadline` on the steady clock, or after stop().
  bool wait(Duration pause, Duration deadline);
  void stop();

 private:
  std::mutex mutex_;  // Guards is_stopped_.
  std::condition_variable stopped_;
  bool is_stopped_ = false;
};

}  // namespace dkron::processor
