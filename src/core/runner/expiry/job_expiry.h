// JobExpiry: deletes jobs when their delete_after has passed, and ephemeral jobs that were kept for
// owed work; the leader only. Main loop's thread.
//
// It keeps 24 bytes for each such job that may have finished, and nothing for other jobs. A job
// that changes between the check and the deletion stays. Nothing is deleted during a scheduler
// pause. It exists for one leadership.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <queue>
#include <vector>

#include "core/runner/engine/term.h"
#include "core/runner/engine/watch_pace.h"
#include "core/runner/services.h"

namespace dkron::runner {

class JobExpiry {
 public:
  static constexpr Duration kRetryPause = seconds(1);
  static constexpr std::size_t kJobsAtOnce = 128;
  // A check that comes this late shows an outage: a suspended machine, or a clock step.
  static constexpr Duration kLateCheck = minutes(1);

  JobExpiry(const Services& services, WatchPace pace);

  void on_change(const state::JobChanged& change);
  // Something other than a job has changed that a deletion may wait for.
  void check_unfinished();

 private:
  // It is void once the job has another version.
  struct Check {
    std::int64_t due_ns = 0;  // Since 1970.
    std::uint64_t uid = 0;
    std::uint64_t version = 0;
    friend auto operator<=>(const Check&, const Check&) = default;
  };
  using Checks = std::vector<Check>;
  struct Checked;

  void watch_all();
  void watch(const state::JobSummary& job);
  void check_due();
  void read(const Checks& due, Instant now);
  void delete_due(const Checked& checked, Instant now);
  void retry_later(const Checks& checks);
  void continue_after(Duration pause);
  void schedule_check();

  const Services& services_;
  const WatchPace pace_;
  bool is_checking_ = false;             // A read or a proposal is pending.
  bool has_changed_ = false;             // Anything, since the latest read began.
  Duration wakes_at_ = Duration::max();  // Steady time.
  Instant leading_since_;                // The end of the latest outage.
  Instant next_check_at_;
  std::priority_queue<Check, std::deque<Check>, std::greater<>> checks_;
  // On a virtual clock, jobs that can still run are not polled. They wait here for a change.
  Checks unfinished_;
  Term term_{services_};
};

}  // namespace dkron::runner
