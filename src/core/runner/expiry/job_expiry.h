// JobExpiry: deletes jobs when their delete_after has passed; the leader only. Main loop's thread.
//
// It keeps 24 bytes for each such job that may have finished, and nothing for other jobs. A job
// that changes between the check and the deletion stays. Nothing is deleted during a scheduler
// pause.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <queue>
#include <vector>

#include "core/runner/services.h"

namespace dkron::runner {

class JobExpiry {
 public:
  static constexpr Duration kCheckInterval = seconds(1);
  static constexpr std::size_t kJobsAtOnce = 128;
  // A check that comes this late shows an outage: a suspended machine, or a clock step.
  static constexpr Duration kLateCheck = minutes(1);

  explicit JobExpiry(Services services);

  void start();
  void stop();

  void on_change(const state::JobChanged& change) { watch(change.summary); }

 private:
  // It is void once the job has another version.
  struct Check {
    std::int64_t due_ns = 0;  // Since 1970.
    std::uint64_t uid = 0;
    std::uint64_t version = 0;
    friend auto operator<=>(const Check&, const Check&) = default;
  };
  using Checks = std::vector<Check>;

  void watch_all();
  void watch(const state::JobSummary& job);
  void check_due();
  void delete_due(const Checks& checked, Instant now);
  void retry_later(const Checks& checks);
  void continue_after(Duration pause);

  Services services_;
  bool is_running_ = false;
  bool is_active_ = false;    // The timer, a read or a proposal is pending.
  std::uint64_t tenure_ = 0;  // Makes the callbacks from before a stop() void.
  Instant leading_since_;     // The end of the latest outage.
  Instant next_check_at_;
  std::priority_queue<Check, std::deque<Check>, std::greater<>> checks_;
  std::unique_ptr<Timer> timer_;
};

}  // namespace dkron::runner
