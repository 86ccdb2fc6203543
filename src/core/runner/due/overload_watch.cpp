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
  if (rounds_ == 0 || now - last_at_ > kQuiet) {
    totals_ = {};
    rounds_ = 0;
    first_at_ = now;
  }
  last_at_ = now;
  if (rounds_ > 0 && due <= round_recorded_at_) return;
  rounds_ = std::min(rounds_ + 1, kRounds);
  round_recorded_at_ = clock_.wall();
  totals_.length = now - first_at_;
}

std::optional<Overload> OverloadWatch::find() const {
  if (rounds_ < kRounds || totals_.length < kLeastLength || clock_.steady() - last_at_ > kQuiet)
    return std::nullopt;
  return totals_;
}

}  // namespace dkron::runner
