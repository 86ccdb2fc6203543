// RecentStalls: the times at which a node's main loop has lately not run for a second or more.
//
// Unlike the leader's count of late runs, it outlasts the elections that such stalls cause.
// A plain value; all times are steady.
#pragma once

#include <cstddef>
#include <deque>

#include "lib/base/assert.h"
#include "lib/base/time.h"

namespace dkron::cluster {

struct Stalls {
  std::size_t count = 0;
  Duration total{0};
};

class RecentStalls {
 public:
  static constexpr Duration kShortest = seconds(1);
  static constexpr Duration kWindow = minutes(2);
  static constexpr std::size_t kTooMany = 3;

  // The loop was late by `delay` at `now`. Stalls do not overlap, so the window holds at most 121.
  void add_delay(Duration delay, Duration now) {
    DK_ASSERT(stalls_.empty() || stalls_.back().ended_at <= now);
    if (delay < kShortest) return;
    std::erase_if(stalls_, [now](const Stall& stall) { return !stall.is_recent(now); });
    stalls_.push_back({delay, now});
  }

  Stalls sum(Duration now) const {
    Stalls sum;
    for (const Stall& stall : stalls_) {
      if (!stall.is_recent(now)) continue;
      ++sum.count;
      sum.total += stall.length;
    }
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
