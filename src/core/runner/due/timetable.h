// Timetable: says when the jobs of the index are due, without a heap entry for every distant one.
//
// Once the scheduler's heap is large, distant jobs with neighbouring uids share one entry. It fires
// shortly before the first of them is due, and their times are then read from the index again.
// Main loop's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "core/runner/services.h"
#include "core/scheduler/scheduler.h"

namespace dkron::runner {

class Timetable {
 public:
  static constexpr std::size_t kSmallHeap = 16'384;
  static constexpr Duration kDistant = minutes(10);
  static constexpr std::uint64_t kBlockJobs = 256;

  // A job can be reported again while its time has no outcome.
  using OnDue = std::function<void(const std::vector<std::uint64_t>& uids)>;
  // See Scheduler::Callbacks.
  using OnSoon = std::function<void(std::vector<scheduler::Due>)>;
  Timetable(const Services& services, OnDue on_due, Task on_clock_back, Duration recheck,
            OnSoon on_soon = {}, Duration lead = {});

  // Schedules every job of the index, and returns the number of overdue ones.
  std::size_t start();
  // The same for a running timetable, but it leaves the distant jobs as they are.
  void restart();
  void stop();
  // `next` is the job's time in the index. Zero removes the job.
  void set(std::uint64_t uid, Instant next);
  // Reports the job at another time than its own. Zero: not until set() is called.
  void postpone(std::uint64_t uid, Instant until);

  bool is_running() const { return scheduler_.is_running(); }
  Instant awake_since() const { return scheduler_.awake_since(); }
  std::size_t entries() const { return scheduler_.size(); }
  // No job is due before this.
  std::optional<Instant> nearest() { return scheduler_.nearest(); }

 private:
  void place(std::uint64_t uid, Instant next, Instant now);
  void on_entries(const std::vector<scheduler::Due>& entries);

  const Clock& clock_;
  const state::JobIndex& index_;
  const OnDue on_due_;
  scheduler::Scheduler scheduler_;
  Instant postponed_at_;  // The latest, in case the clock has stepped back since.
};

}  // namespace dkron::runner
