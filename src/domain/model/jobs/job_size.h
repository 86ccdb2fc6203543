// The limit on the size of a job's definition. Pure, thread-safe.
#pragma once

#include "domain/model/jobs/job.h"

namespace dkron::model {

// Fails if the stored form would exceed kJobLimitBytes.
Result<void> check_size(const Job& job);

}  // namespace dkron::model
