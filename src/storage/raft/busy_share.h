// BusyShare: how much of its time the raft thread works, told once a second.
//
// A loop that always works is what limits a leader. Owned by Engine; raft thread only.
#pragma once

#include <chrono>

#include "lib/base/clock.h"
#include "storage/raft/observer.h"

namespace dkron::raft {

class BusyShare {
 public:
  // `observer` may be null: nobody wants to know.
  BusyShare(Observer* observer, const Clock& clock) : observer_(observer), clock_(clock) {}

  void before_wait() {
    if (observer_ != nullptr) waits_since_ = clock_.steady();
  }
  void after_wait() {
    if (observer_ == nullptr || waits_since_ == Duration(0)) return;
    const Duration now = clock_.steady();
    waited_ += now - waits_since_;
    if (told_at_ == Duration(0)) told_at_ = waits_since_;
    const Duration whole = now - told_at_;
    if (whole < seconds(1)) return;
    observer_->was_busy(1 - std::chrono::duration<double>(waited_) / whole);
    told_at_ = now;
    waited_ = Duration(0);
  }

 private:
  Observer* const observer_;
  const Clock& clock_;
  Duration waits_since_{0};  // Steady time, as the others.
  Duration told_at_{0};
  Duration waited_{0};  // Since told_at_.
};

}  // namespace dkron::raft
