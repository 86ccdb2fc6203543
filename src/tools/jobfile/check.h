// Checks a job without a server, by the rules that a server applies when it stores one.
//
// Executors that the registry lacks, such as plugins, are not checked. Pure functions.
#pragma once

#include <string>
#include <vector>

#include "domain/model/jobs/job.h"
#include "extensions/executor/registry.h"

namespace dkron::jobfile {

Result<void> check_job(const model::Job& job, const executor::Registry& executors);

// For a job that check_job() accepts.
std::vector<std::string> find_job_warnings(model::Job job, const executor::Registry& executors,
                                           Instant now);

// Adds advice to those validation errors that the API keeps as Dkron 4 words them.
std::string with_hint(const std::string& error);

}  // namespace dkron::jobfile
