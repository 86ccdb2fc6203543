// LedPeriods: when the group of this server had a leader, over all its starts.
//
// For servers that were recovered without it: when they meet, they ask whether the recovery was a
// mistake (LeftBehindWatch). The list lies in a file beside the log, so a recovery moves it away
// with the rest. Main loop's thread.
#pragma once

#include <vector>

#include "base/clock.h"
#include "base/file.h"
#include "rpc/calls.h"

namespace dkron::recover {

// Two machines' clocks may differ by so much.
inline constexpr Duration kClocksApart = seconds(10);

// Whether one of them began before `time`, and went on behind it.
bool was_at_work(const std::vector<rpc::LedPeriod>& periods, Instant time);

// A group that has a leader again within this time was interrupted rather than lost.
inline constexpr Duration kShortOutage = seconds(30);

// Whether the group had a leader at `time` and then an outage that was short, or still may be.
// was_at_work() misses such a group when the outage begins within kClocksApart of `time`.
bool was_interrupted(const std::vector<rpc::LedPeriod>& periods, Instant time, Instant now);

class LedPeriods {
 public:
  static constexpr std::size_t kMaxKept = 16;  // The newest.

  // `last_news`: when the server last heard of a change before this start, and so was led.
  void open(const Path& raft_directory, Instant last_news);
  // Each is written at once; a disk that takes nothing costs the memory of it, with a warning.
  void begin(Instant at);
  void end(Instant at);  // Does nothing when there is no leader.

  // The last one is open (`until` is 0) while there is a leader.
  const std::vector<rpc::LedPeriod>& list() const { return list_; }

 private:
  void write() const;

  Path file_;
  std::vector<rpc::LedPeriod> list_;
};

}  // namespace dkron::recover
