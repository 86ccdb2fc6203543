// Notices about scheduled times that a job loses because of its calendars.
// Pure function, thread-safe.
#pragma once

#include <string>
#include <vector>

#include "domain/model/shared_job.h"

namespace dkron::model {

// The calendars count only if the job has its `days`. It then takes up to a few milliseconds.
std::vector<std::string> find_schedule_notices(const SharedJob& job, const TimeZone& server_zone,
                                               Instant now);

}  // namespace dkron::model
