// OverloadWatch: notices that the leader keeps failing to launch runs on time.
//
// It looks only at the effect, so the cause may be anything: too many jobs, too little CPU, a slow
// disk or slow followers. One stall or outage is not overload, however many times it costs. So a
// delay counts as a further round only if its time came due after the previous round was recorded.
// Main loop's thread.
#pragma once

#include <cstdint>
#include <optional>

#include "lib/base/clock.h"

namespace dkron::runner {

struct Overload {
  Duration length{0};  // From the first delay to the latest.
  std::uint64_t skipped_times = 0;
  std::uint64_t late_runs = 0;
};

class OverloadWatch {
 public:
  static constexpr int kRounds = 3;
  static constexpr Duration kLeastLength = seconds(10);
  static constexpr Duration kLongestGap = minutes(16);  // Between two rounds.
  // Overload ends after this long without a delay, or twice its average gap if that is longer.
  static constexpr Duration kQuiet = seconds(90);

  explicit OverloadWatch(const Clock& clock) : clock_(clock) {}

  // Called when a skip or a late launch is committed. `due` is its latest scheduled time.
  void add_skipped(Instant due, std::uint64_t times);
  void add_late(Instant due);
  void clear() { rounds_ = 0; }

  // Nullopt before kRounds and kLeastLength, and once it has ended.
  std::optional<Overload> find() const;

 private:
  void add_delay(Instant due);
  bool is_overload() const { return rounds_ >= kRounds && totals_.length >= kLeastLength; }
  bool has_ended() const;

  const Clock& clock_;
  Overload totals_;
  std::int64_t rounds_ = 0;
  Instant round_recorded_at_;
  Duration first_at_{0};  // These two are steady times.
  Duration last_at_{0};
};

}  // namespace dkron::runner
