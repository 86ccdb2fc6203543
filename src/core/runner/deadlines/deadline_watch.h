// DeadlineWatch: reviews the jobs with `finish_by`, and commits what has changed; the leader only.
//
// A job is reviewed when one of its deadlines opens or passes, when a job of its pipeline changes,
// and regularly while a deadline is open. Reviews run on one worker thread at a time, for at most
// half of the time. All that matters is in the replicated state, so a new leader neither repeats
// nor omits a report. Without such jobs it has no timer. It exists for one leadership. Main loop's
// thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "core/runner/engine/term.h"
#include "core/runner/services.h"

namespace dkron::runner {

class DurationHistory;

struct DeadlinePace {
  Duration forecast = minutes(3);     // The longest time between two forecasts of an open deadline.
  Duration clock_check = seconds(1);  // Bounds the delay after a step of the wall clock.
  Duration settle = seconds(30);      // For nodes to deliver their results to a new leader.
  Duration least_rest{0};             // Between two batches of reviews.
};

class DeadlineWatch {
 public:
  static constexpr std::size_t kJobsAtOnce = 256;
  // Changes are collected for this long. Failed reads and proposals are repeated after it, too.
  static constexpr Duration kDelay = milliseconds(500);

  // `on_update` is called after deadlines have opened or closed, which publishes no change.
  DeadlineWatch(const Services& services, DeadlinePace pace, Task on_update);

  void on_change(const state::JobChanged& change);
  void on_change(const state::JobDeleted& change);

 private:
  struct Batch;

  void review_at(std::uint64_t uid, Instant time);
  void review_all();
  void review_changed();
  void wake_within(Duration delay);
  void review_due();
  void commit(Batch batch);
  void rest(Duration pause);

  const Services& services_;
  const DeadlinePace pace_;
  const Task on_update_;
  const std::shared_ptr<DurationHistory> history_;  // A review in progress shares it.
  bool is_reviewing_ = false;
  Instant last_seen_;  // By the wall clock. The next three are steady times.
  Duration settles_at_{0};
  Duration rests_until_{0};
  Duration wakes_at_ = Duration::max();
  std::map<std::uint64_t, Instant> review_times_;  // By uid.
  std::set<std::pair<Instant, std::uint64_t>> agenda_;
  // From a watched job, or one above it, to its roots, and from a root to the watched jobs below.
  // An outdated entry only causes a needless review.
  std::map<std::uint64_t, std::set<std::uint64_t>> roots_;
  std::map<std::uint64_t, std::set<std::uint64_t>> watched_;
  std::set<std::uint64_t> changed_;
  Term term_{services_};
};

}  // namespace dkron::runner
