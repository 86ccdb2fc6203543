// CompactionPace: makes compactions give way to bursts of writes.
//
// Runs are due at whole seconds, so a busy store is written at the start of each second, and is
// idle at its end. A compaction that waits for that idle part no longer delays the runs. It keeps a
// share of every second, and does not wait at all once flushed files pile up. Thread-safe.
#pragma once

#include <atomic>

#include "lib/base/clock.h"

namespace dkron::store {

class CompactionPace {
 public:
  static constexpr Duration kBurstGap = milliseconds(20);  // A longer pause ends a burst.
  // Compactions wait only in this first part of a second.
  static constexpr Duration kBurstPart = milliseconds(850);

  explicit CompactionPace(const Clock& clock) : clock_(clock) {}

  void note_write() { written_at_.store(clock_.steady(), std::memory_order_relaxed); }
  // `trigger` is the number of flushed files at which a compaction begins.
  void note_flushed_files(int files, int trigger) { is_behind_ = files >= 2 * trigger; }

  bool must_wait() const {
    return !is_behind_ &&
           clock_.steady() < written_at_.load(std::memory_order_relaxed) + kBurstGap &&
           Duration(clock_.wall().nanos()) < kBurstPart;
  }

 private:
  const Clock& clock_;
  std::atomic<Duration> written_at_{Duration::min()};
  std::atomic<bool> is_behind_{false};
};

}  // namespace dkron::store
