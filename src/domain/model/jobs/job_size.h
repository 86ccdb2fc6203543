// The limit on the size of a job's definition. Pure, thread-safe.
#pragma once

#include <cstddef>

#include "domain/model/jobs/job.h"

namespace dkron::model {

// Fails if the stored form would exceed kJobLimitBytes.
Result<void> check_size(const Job& job);

// Whether the settings take at most about `limit_bytes` when stored. It does not encode the job,
// and stops counting at the limit.
bool is_roughly_within(const Job& job, std::size_t limit_bytes);

}  // namespace dkron::model
