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
  // After each of its runs, a catch-up leaves its concurrency key to a queued run of another job
  // that has its turn. Returns until when; nullopt if that has passed, or if it has launched no run
  // since `awake_since`.
  std::optional<Instant> leave_key(std::uint64_t uid, Instant awake_since, Instant now);

  void forget(std::uint64_t uid) { jobs_.erase(uid); }
  void clear() { jobs_.clear(); }

 private:
  // A launch with less delay ends the catch-up.
  static constexpr Duration kCaughtUp = milliseconds(100);
  // A turn that is not taken within this time waits for something else, such as a node.
  static constexpr Duration kTurnTime = milliseconds(500);

  struct Progress {
    Instant backlog_until;
    Duration delay{0};  // Of the latest launch; zero before the first.
    Instant launched_at{};
    Instant left_key_at{};  // Zero if it has not done so since that launch.
  };
  std::unordered_map<std::uint64_t, Progress> jobs_;  // Only those that are catching up.
};

}  // namespace dkron::runner
