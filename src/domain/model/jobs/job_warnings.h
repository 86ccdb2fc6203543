// Warnings about the fields of a stored job: those that are ignored, or that are read in a
// surprising way. The settings of its executor and processors are checked elsewhere.
//
// Pure function, thread-safe.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "domain/model/shared_job.h"

namespace dkron::model {

std::vector<std::string> job_warnings(const SharedJob& shared, const TimeZone& server_zone,
                                      Instant now);

// For the root of a pipeline. Empty if there is nothing to suggest.
std::string find_must_succeed_notice(const Job& job);

// Advice on a setting that works, but may surprise. Unlike a warning, it fails no strict check.
// `has_limited_node`: a node with the job's tags has max-running-jobs.
std::vector<std::string> job_notices(const Job& job,
                                     const std::function<bool()>& has_limited_node = {});

}  // namespace dkron::model
