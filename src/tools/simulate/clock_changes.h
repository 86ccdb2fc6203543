// Finds the scheduled times of a job that daylight saving time removes or repeats. Thread-safe.
#pragma once

#include <vector>

#include "domain/model/jobs/job.h"
#include "lib/cron/schedule.h"
#include "tools/simulate/report.h"

namespace dkron::simulate {

// At most one for each change of the UTC offset in [from, to). A job that runs in every hour keeps
// its rhythm across a change, and has none.
std::vector<ClockChange> find_clock_changes(const model::Job& job, const cron::Schedule& schedule,
                                            Instant from, Instant to);

}  // namespace dkron::simulate
