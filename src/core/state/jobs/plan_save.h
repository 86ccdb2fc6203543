// What the leader computes before it proposes an edit of a job. Pure functions, thread-safe.
#pragma once

#include "core/state/features.h"
#include "domain/model/shared_job.h"
#include "store.pb.h"

namespace dkron::state {

// The scheduled times up to `now` that have no outcome. An edit must not lose them.
store::Overdue find_overdue(const model::Job& stored, const Result<cron::Schedule>& schedule,
                            Instant now);

// `stored` is null for a new job. Both jobs have the days of their calendars.
Result<store::SetJobCommand> plan_save(model::SharedJob job, const model::Job* stored,
                                       const TimeZone& zone, Instant now);

}  // namespace dkron::state
