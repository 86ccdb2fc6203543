// The days that a job's calendars allow in the past. Reads the disk: worker threads only.
//
// A stored calendar lists its recurring events only from the year before it was saved.
#pragma once

#include "domain/model/jobs/job.h"
#include "storage/store/store.h"

namespace dkron::state {

// Sets `days` so that it is complete for scheduled times from `from` to `to`. InvalidArgument if a
// calendar does not reach back that far.
Result<void> read_past_days(const store::Reader& reader, Instant from, Instant to, model::Job* job);

}  // namespace dkron::state
