// CatchUp: decides which due times wait for a conflicting run instead of being skipped.
//
// It concerns jobs with the missed-run policy `all` whose runs are limited. Their backlog is
// every time that could not be launched promptly, whatever the cause, and it waits for its window.
// A time that comes due during the catch-up waits for as long as the previous launch was delayed.
// The catch-up therefore costs no run, and a job that outlasts its period does not fall ever
// further behind. A new leader treats all overdue times as backlog. Main loop's thread.
#pragma once

#include <cstdint>
#include <optional>
#include <unordered_map>

#include "core/scheduler/plan.h"

namespace dkron::runner {

class CatchUp {
 public:
  static bool applies_to(const model::Job& job);

  // The job's times up to `until` could not be launched.
  void add_backlog(const model::Job& job, Instant until);
  // Until when the launch waits for conflicting runs. Zero: for its window. Nullopt: it does not.
  std::optional<Instant> wait_limit(const model::Job& job, const scheduler::Step& launch,
                                    Instant now);
  // A run for `time` was committed, having been proposed at `now`.
  void on_launched(std::uint64_t uid, Instant time, Instant now);

  void forget(std::uint64_t uid) { jobs_.erase(uid); }
  void clear() { jobs_.clear(); }

 private:
  // A launch with less delay ends the catch-up.
  static constexpr Duration kCaughtUp = milliseconds(100);

  struct Progress {
    Instant backlog_until;
    Duration delay{0};  // Of the latest launch; zero before the first.
  };
  std::unordered_map<std::uint64_t, Progress> jobs_;  // Only those that are catching up.
};

}  // namespace dkron::runner
