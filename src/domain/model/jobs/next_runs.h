// A job's next scheduled times. Pure, thread-safe.
#pragma once

#include <cstddef>
#include <vector>

#include "domain/model/jobs/job.h"

namespace dkron::model {

// The first `count` scheduled times after `now`. An @every job keeps the phase of its `next`.
std::vector<Instant> next_runs(const Job& job, const TimeZone& server_zone, Instant now,
                               std::size_t count);

// The window of a job without missed_runs: half the shortest time between its runs, from a minute
// to a day, so that a late run is not closely followed by the next. A job that runs once gets an
// hour, or its grace period. Only the schedule matters, so every door computes the same.
Duration default_missed_window(const Job& job);

// The one time of an @at or @after job. Zero for any other.
Instant time_of_timer(const Job& job, const TimeZone& server_zone);

}  // namespace dkron::model
