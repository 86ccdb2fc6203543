// AppliedLog: tells when this server has applied the log up to an index, so that what it answers
// from then on holds everything up to there. Main loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "lib/base/clock.h"
#include "lib/base/task_loop.h"

namespace dkron::server {

class AppliedLog {
 public:
  static constexpr Duration kLookEvery = milliseconds(2);

  AppliedLog(TaskLoop& loop, const Clock& clock, std::function<std::uint64_t()> applied_index)
      : loop_(loop),
        clock_(clock),
        applied_index_(std::move(applied_index)),
        timer_(loop.make_timer()) {}

  // Answers later, and behind the Changes of what was applied; false: not within `limit`.
  void wait(std::uint64_t index, Duration limit, std::function<void(bool is_there)> done);
  // Sooner than by itself: something was applied.
  void look();

 private:
  struct Waiting {
    std::uint64_t index = 0;
    Duration give_up_at{0};  // Steady time.
    std::function<void(bool)> done;
  };

  TaskLoop& loop_;
  const Clock& clock_;
  std::function<std::uint64_t()> applied_index_;
  std::vector<Waiting> waiting_;
  std::unique_ptr<Timer> timer_;
};

}  // namespace dkron::server
