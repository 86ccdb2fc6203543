// Checks a job without a server, by the rules that a server applies when it stores one.
//
// Executors that the registry lacks, such as plugins, are not checked. Pure functions.
#pragma once

#include <string>
#include <vector>

#include "domain/model/jobs/job.h"
#include "extensions/executor/registry.h"

namespace dkron::jobfile {

// A key of `metadata`. `job convert` sets it to "true" if it has warned about the job's definition,
// which reproduces the original. Checks of the file then give those warnings as notices.
inline constexpr const char* kConvertedKey = "dkron_converted";
bool is_converted(const model::Job& job);

Result<void> check_job(const model::Job& job, const executor::Registry& executors);

// For a job that check_job() accepts.
std::vector<std::string> find_job_warnings(model::Job job, const executor::Registry& executors,
                                           Instant now);

// Advice that fails no strict check. A job without a time zone counts as being in UTC.
std::vector<std::string> find_job_notices(const model::Job& job, Instant now);

// Adds advice to those validation errors that the API keeps as Dkron 4 words them.
std::string with_hint(const std::string& error);

}  // namespace dkron::jobfile
