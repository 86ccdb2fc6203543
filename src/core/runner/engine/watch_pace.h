// WatchPace: how long a watch sleeps. A value.
//
// A watch sleeps until its next due time. On a real clock that sleep is cut into steps of a second,
// which bounds the delay after a step of the wall clock, and collects the work of each second into
// one proposal. A virtual clock never steps, and years of such steps would take too long.
#pragma once

#include <algorithm>

#include "lib/base/time.h"

namespace dkron::runner {

struct WatchPace {
  static constexpr Duration kRealStep = seconds(1);
  static constexpr Duration kLongestSleep = hours(24 * 3'660);

  // The clock jumps from timer to timer, and work for workers runs on the loop's thread.
  bool is_virtual = false;

  // The next sleep, if the due time is `left` away. That may be negative.
  Duration delay_for(Duration left) const {
    return is_virtual ? std::clamp(left, Duration(0), kLongestSleep) : kRealStep;
  }
  // Between two batches of work that is already due.
  Duration batch_pause() const { return is_virtual ? Duration(0) : milliseconds(1); }
};

}  // namespace dkron::runner
