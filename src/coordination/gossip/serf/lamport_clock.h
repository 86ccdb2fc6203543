// LamportClock: the logical time that orders intents, events and queries.
//
// Starts at 1; what others have seen moves it on, by at most kMaxLead at once. It stands still at
// its largest value instead of wrapping. Source: the gossip specification 7.3.
//
// Dkron differs: a time further ahead is nobody's, and what carries it is to be ignored. Else one
// message with the last time there is would make all later ones too old, for as long as the cluster
// lives. No newcomer is that far behind: a thousand events a second would take 35 years.
#pragma once

#include <algorithm>
#include <limits>

#include "coordination/gossip/wire/serf_messages.h"

namespace dkron::gossip {

class LamportClock {
 public:
  static constexpr LamportTime kLast = std::numeric_limits<LamportTime>::max();
  static constexpr LamportTime kMaxLead = LamportTime{1} << 40;

  LamportTime time() const { return time_; }
  LamportTime increment() {
    witness(time_);
    return time_;
  }
  // False when it is too far ahead to be true; the clock stays then.
  bool witness(LamportTime seen) {
    if (seen < time_) return true;
    if (seen - time_ > kMaxLead) return false;
    time_ = std::min(seen, kLast - 1) + 1;
    return true;
  }
  // A ring of so many slots has no room any more for that time.
  bool is_too_old(LamportTime time, std::size_t slots) const {
    return time_ > slots && time < time_ - slots;
  }

 private:
  LamportTime time_ = 1;
};

}  // namespace dkron::gossip
