// BacklogWatch: keeps the record of the scheduler's backlog (state/cluster/backlog.h), and
// replicates it for the next leader while the backlog lasts. Main loop's thread.
#pragma once

#include <utility>

#include "core/runner/services.h"

namespace dkron::runner {

class BacklogWatch {
 public:
  // A shorter backlog is not replicated.
  static constexpr Duration kRecordInterval = seconds(3);

  explicit BacklogWatch(Services services) : services_(std::move(services)) {}

  // Continues with the previous leader's record.
  void start(const store::SchedulerBacklog& stored);
  // `is_behind`: due jobs are waiting, and only for capacity. While that is so, call it often.
  void observe(bool is_behind);

  const store::SchedulerBacklog& record() const { return record_; }
  // How long jobs have been waiting without a break. Zero if none are.
  Duration length() const;
  // Whether a time that is still due has waited in a backlog, rather than for a leader.
  bool has_delayed(Instant time, Instant leading_since) const;

 private:
  Services services_;
  store::SchedulerBacklog record_;
  bool is_behind_ = false;
  Duration started_at_{0};      // Steady time.
  Duration next_record_at_{0};  // Steady time.
};

}  // namespace dkron::runner
