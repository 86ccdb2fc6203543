// Notices about a shell job that works, but may succeed or run otherwise than its author expects.
// Pure function, thread-safe.
#pragma once

#include <string>
#include <vector>

#include "domain/model/jobs/job.h"

namespace dkron::executor {

// Empty for a job with another executor.
std::vector<std::string> find_shell_notices(const model::Job& job);

}  // namespace dkron::executor
