// RecentStalls: the times at which a node's main loop has lately not run.
//
// Unlike the leader's count of late runs, it outlasts the elections that such stalls cause.
// A plain value; all times are steady.
#pragma once

#include <algorithm>
#include <cstddef>
#include <deque>

#include "lib/base/assert.h"
#include "lib/base/time.h"

namespace dkron::cluster {

struct Stalls {
  std::size_t count = 0;
  Duration total{0};
  bool is_too_much = false;
};

class RecentStalls {
 public:
  static constexpr Duration kShortest = milliseconds(250);
  static constexpr Duration kWindow = minutes(2);
  static constexpr Duration kTooMuch = seconds(6);
  // Towards kTooMuch, so that one long stall is not enough.
  static constexpr Duration kMostCounted = seconds(2);

  // The loop was late by `delay` at `now`. Stalls do not overlap, so the window holds at most 481.
  void add_delay(Duration delay, Duration now) {
    DK_ASSERT(stalls_.empty() || stalls_.back().ended_at <= now);
    if (delay < kShortest) return;
    std::erase_if(stalls_, [now](const Stall& stall) { return !stall.is_recent(now); });
    stalls_.push_back({delay, now});
  }

  Stalls sum(Duration now) const {
    Stalls sum;
    Duration counted{0};
    for (const Stall& stall : stalls_) {
      if (!stall.is_recent(now)) continue;
      ++sum.count;
      sum.total += stall.length;
      counted += std::min(stall.length, kMostCounted);
    }
    sum.is_too_much = counted >= kTooMuch;
    return sum;
  }

 private:
  struct Stall {
    Duration length;
    Duration ended_at;

    bool is_recent(Duration now) const { return now - ended_at <= kWindow; }
  };

  std::deque<Stall> stalls_;
};

}  // namespace dkron::cluster
