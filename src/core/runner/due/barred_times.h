// Finds the due times that must never run because of a takeover, a restore or a resume.
//
// They are recorded without delay, also in a pause, because the next leader may not learn of them.
#pragma once

#include <optional>

#include "core/scheduler/plan.h"
#include "core/state/cluster/scheduler_pause.h"

namespace dkron::runner {

// Up to these times, a restore or a recovery has decided that nothing is launched.
struct DecidedTimes {
  Instant all_jobs;
  Instant this_job;  // Not before `all_jobs`.
};

// The scheduled times from `first` up to `limit`, as one miss.
scheduler::Step missed_until(const cron::Schedule& schedule, Instant first, Instant limit,
                             scheduler::MissReason reason);

// The first range of such times, which begins at `next`. Nullopt if `next` may run.
std::optional<scheduler::Step> barred_times(const cron::Schedule& schedule, Instant next,
                                            DecidedTimes decided,
                                            const store::SchedulerState& pauses, Instant now);

}  // namespace dkron::runner
