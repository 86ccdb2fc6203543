// A job's next scheduled times. Pure, thread-safe.
#pragma once

#include <cstddef>
#include <vector>

#include "domain/model/jobs/job.h"

namespace dkron::model {

// The first `count` scheduled times after `now`. An @every job keeps the phase of its `next`.
std::vector<Instant> next_runs(const Job& job, const TimeZone& server_zone, Instant now,
                               std::size_t count);

}  // namespace dkron::model
