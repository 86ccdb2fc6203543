// The scheduler's backlog, and how it extends the default missed-run window.
//
// The default window limits how long an outage or a pause may delay a run. It does not limit a wait
// for capacity, so its start stands still while a leader works through a backlog. It moves on when
// no leader has done so for a minute. Pure functions, thread-safe.
#pragma once

#include "domain/model/jobs/job.h"
#include "lib/base/time.h"
#include "store.pb.h"

namespace dkron::state {

// Whether due jobs have waited for capacity in the last few seconds.
bool is_current(const store::SchedulerBacklog& backlog, Instant now);

// The oldest scheduled time that the shortest default window allows at `now`.
Instant default_window_start(const store::SchedulerBacklog& backlog, Instant now);

// The job's own policy, or else the default one with its window at `now`.
model::MissedRuns missed_runs_at(const model::Job& job, const store::SchedulerBacklog& backlog,
                                 Instant now);

}  // namespace dkron::state
