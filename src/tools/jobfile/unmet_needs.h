// Finds the `needs` that can never be met, from the schedules alone. Pure function, thread-safe.
#pragma once

#include <string>
#include <vector>

#include "domain/model/jobs/job.h"
#include "domain/model/jobs/pipeline_warnings.h"

namespace dkron::jobfile {

// It gives no warning about what depends on the cluster: a job that `find` does not know, the
// leader's time zone, or the phase of @every.
std::vector<std::string> find_unmet_needs(const model::Job& job, const model::FindDefinition& find,
                                          Instant now);

}  // namespace dkron::jobfile
