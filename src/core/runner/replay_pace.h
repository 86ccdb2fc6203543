// ReplayPace: bounds how fast instants that were missed are made up for, over all jobs, so that a
// replay does not crowd out what is due now. A token bucket with a line in front of it.
//
// Main loop's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <unordered_set>
#include <vector>

#include "core/runner/engine/term.h"
#include "lib/base/clock.h"

namespace dkron::runner {

class ReplayPace {
 public:
  static constexpr Duration kCallEvery = milliseconds(100);

  // Calls up jobs that were refused, in their order; they ask again if they still need to.
  using OnTurn = std::function<void(const std::vector<std::uint64_t>& uids)>;
  // `per_second` is also the largest burst; 0: no limit.
  ReplayPace(Term& term, const Clock& clock, std::uint32_t per_second, OnTurn on_turn);

  // Whether the job may launch one instant now; else it stands in line.
  bool take(std::uint64_t uid);
  void clear();  // The line.
  std::size_t waiting() const { return line_.size(); }

 private:
  void refill();
  void call_up();

  const Clock& clock_;
  const OnTurn on_turn_;
  const double per_second_;
  double tokens_ = per_second_;
  Duration filled_at_{0};
  std::deque<std::uint64_t> line_;
  std::unordered_set<std::uint64_t> in_line_;
  Term::Alarm alarm_;
};

}  // namespace dkron::runner
