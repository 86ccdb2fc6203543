// FreezeWatch: notices when this process was stopped, swapped out or suspended.
//
// Its timer runs only while it is needed, so an idle node does not wake up. Main loop's thread.
#pragma once

#include <functional>
#include <memory>
#include <utility>

#include "lib/base/clock.h"
#include "lib/base/task_loop.h"

namespace dkron::node {

class FreezeWatch {
 public:
  static constexpr Duration kInterval = milliseconds(250);
  static constexpr Duration kShortestFreeze = seconds(1);

  FreezeWatch(TaskLoop& loop, const Clock& clock, std::function<bool()> is_needed)
      : clock_(clock), is_needed_(std::move(is_needed)), timer_(loop.make_timer()) {}

  void start() {
    if (std::exchange(is_running_, true)) return check();
    checked_at_ = clock_.wall();
    timer_->start(kInterval, [this] {
      check();
      is_running_ = false;
      if (is_needed_()) start();
    });
  }

  // Whether `time` passed during the last freeze.
  bool was_frozen_at(Instant time) {
    check();
    return frozen_at_ < time && time <= resumed_at_;
  }

 private:
  // The steady clock stops while the machine is suspended.
  void check() {
    const Instant before = std::exchange(checked_at_, clock_.wall());
    if (checked_at_ - before < kShortestFreeze) return;
    frozen_at_ = before;
    resumed_at_ = checked_at_;
  }

  const Clock& clock_;
  std::function<bool()> is_needed_;
  std::unique_ptr<Timer> timer_;
  bool is_running_ = false;
  Instant checked_at_;
  Instant frozen_at_;
  Instant resumed_at_;
};

}  // namespace dkron::node
