// SuccessWatch: reports jobs that have not succeeded within their expect_success_within, and ends
// holds whose time is over; the leader only. Both go through the log, so a new leader does not
// repeat them. Main loop's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <set>
#include <unordered_map>
#include <utility>

#include "core/runner/services.h"

namespace dkron::runner {

class SuccessWatch {
 public:
  // Bounds the delay after a step of the wall clock or a failed proposal.
  static constexpr Duration kCheckInterval = seconds(1);
  static constexpr std::size_t kReportsAtOnce = 256;

  explicit SuccessWatch(Services services);

  void start();
  void stop();

  void on_change(const state::JobChanged& change);
  void on_change(const state::JobDeleted& change) { set_deadline(change.uid, 0); }

 private:
  void set_deadline(std::uint64_t uid, std::int64_t deadline_ns);
  void check();

  Services services_;
  bool is_running_ = false;
  bool is_proposing_ = false;
  std::unordered_map<std::uint64_t, std::int64_t> deadlines_;  // By the job's uid.
  std::set<std::pair<std::int64_t, std::uint64_t>> by_time_;
  std::unique_ptr<Timer> timer_;
};

}  // namespace dkron::runner
