// SuccessWatch: reports jobs that have not succeeded within their expect_success_within, and ends
// holds whose time is over; the leader only. Both go through the log, so a new leader does not
// repeat them. It exists for one leadership. Main loop's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <unordered_map>
#include <utility>

#include "core/runner/engine/term.h"
#include "core/runner/engine/watch_pace.h"
#include "core/runner/services.h"

namespace dkron::runner {

class SuccessWatch {
 public:
  static constexpr Duration kRetryPause = seconds(1);
  static constexpr std::size_t kReportsAtOnce = 256;

  SuccessWatch(const Services& services, WatchPace pace);

  void on_change(const state::JobChanged& change);
  void on_change(const state::JobDeleted& change) { set_deadline(change.uid, 0); }

 private:
  void set_deadline(std::uint64_t uid, std::int64_t deadline_ns);
  void schedule_check();
  void check();

  const Services& services_;
  const WatchPace pace_;
  bool is_busy_ = false;                 // With a proposal, or the pause after one that failed.
  Duration wakes_at_ = Duration::max();  // Steady time.
  std::unordered_map<std::uint64_t, std::int64_t> deadlines_;  // By the job's uid.
  std::set<std::pair<std::int64_t, std::uint64_t>> by_time_;
  Term term_{services_};
};

}  // namespace dkron::runner
