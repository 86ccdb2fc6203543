#include "core/runner/due/overload_watch.h"

#include <algorithm>

namespace dkron::runner {

void OverloadWatch::add_skipped(Instant due, std::uint64_t times) {
  add_delay(due);
  totals_.skipped_times += times;
}

void OverloadWatch::add_late(Instant due) {
  add_delay(due);
  ++totals_.late_runs;
}

void OverloadWatch::add_delay(Instant due) {
  const Duration now = clock_.steady();
  if (rounds_ == 0 || has_ended()) {
    totals_ = {};
    rounds_ = 0;
    first_at_ = now;
  }
  last_at_ = now;
  if (rounds_ > 0 && due <= round_recorded_at_) return;
  ++rounds_;
  round_recorded_at_ = clock_.wall();
  totals_.length = now - first_at_;
}

bool OverloadWatch::has_ended() const {
  const Duration quiet = clock_.steady() - last_at_;
  return quiet > kLongestGap ||
         (is_overload() && quiet > std::max(kQuiet, 2 * totals_.length / (rounds_ - 1)));
}

std::optional<Overload> OverloadWatch::find() const {
  if (!is_overload() || has_ended()) return std::nullopt;
  return totals_;
}

}  // namespace dkron::runner
