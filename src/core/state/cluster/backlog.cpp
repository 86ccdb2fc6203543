#include "core/state/cluster/backlog.h"

#include <algorithm>

#include "core/state/machine.h"

namespace dkron::state {
namespace {

// A record far in the future was made by a wrong clock.
bool was_seen_within(const store::SchedulerBacklog& backlog, Duration span, Instant now) {
  const Instant seen_at = Instant::from_unix_nanos(backlog.seen_at_ns());
  return backlog.seen_at_ns() != 0 && now - span <= seen_at && seen_at <= now + kClockBack;
}

}  // namespace

bool is_current(const store::SchedulerBacklog& backlog, Instant now) {
  return was_seen_within(backlog, seconds(10), now);
}

Instant default_window_start(const store::SchedulerBacklog& backlog, Instant now) {
  constexpr Duration kWindow = model::MissedRuns::kDefaultWindow;
  if (!was_seen_within(backlog, kWindow, now)) return now - kWindow;
  return std::min(now - kWindow, Instant::from_unix_nanos(backlog.window_start_ns()));
}

model::MissedRuns missed_runs_at(const model::Job& job, const store::SchedulerBacklog& backlog,
                                 Instant now) {
  if (job.missed_runs) return *job.missed_runs;
  const Duration standstill =
      now - default_window_start(backlog, now) - model::MissedRuns::kDefaultWindow;
  return {.window = job.missed().window + standstill};
}

}  // namespace dkron::state
