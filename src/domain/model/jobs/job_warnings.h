// Warnings about the fields of a stored job: those that are ignored, or that are read in a
// surprising way. The settings of its executor and processors are checked elsewhere.
//
// Pure function, thread-safe.
#pragma once

#include <string>
#include <vector>

#include "domain/model/shared_job.h"

namespace dkron::model {

std::vector<std::string> job_warnings(const SharedJob& shared, const TimeZone& server_zone,
                                      Instant now);

// Advice on a default that is kept for compatibility. Unlike a warning, it fails no strict check.
std::vector<std::string> job_notices(const Job& job);

}  // namespace dkron::model
