#include "core/runner/due/barred_times.h"

#include "core/state/commands.h"
#include "core/state/machine.h"

namespace dkron::runner {

scheduler::Step missed_until(const cron::Schedule& schedule, Instant first, Instant limit,
                             scheduler::MissReason reason) {
  return scheduler::missed_range(schedule, first, scheduler::newest_due(schedule, first, limit),
                                 reason);
}

std::optional<scheduler::Step> barred_times(const cron::Schedule& schedule, Instant next,
                                            DecidedTimes decided,
                                            const store::SchedulerState& pauses, Instant now) {
  using scheduler::MissReason;
  const Instant takeover = state::takeover_limit(pauses, now);
  if (next <= takeover && decided.all_jobs < takeover)
    return missed_until(schedule, next, takeover, MissReason::Failover);
  // A limit far ahead of the clock comes from a clock that was wrong.
  if (next <= decided.this_job && decided.this_job - now <= state::kClockBack)
    return missed_until(schedule, next, decided.this_job, MissReason::Restored);
  if (const Instant skipped = state::skip_limit(pauses, now); next <= skipped)
    return missed_until(schedule, next, skipped, MissReason::Paused);
  return std::nullopt;
}

}  // namespace dkron::runner
