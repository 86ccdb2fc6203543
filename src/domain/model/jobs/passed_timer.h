// A new job whose only scheduled times have already passed. Pure function, thread-safe.
#pragma once

#include <optional>

#include "domain/model/jobs/job.h"

namespace dkron::model {

// The passed time with which the job starts, because it is still within its missed-run window.
// Nullopt if the job needs none. An error if all its times are too old, so that it would never run.
Result<std::optional<Instant>> find_passed_time(const Job& job, const cron::Schedule& schedule,
                                                Instant now);

}  // namespace dkron::model
