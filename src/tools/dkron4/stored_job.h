// Jobs and executions in Dkron 4's snapshots: JSON with the names and nesting of its messages.
#pragma once

#include <string_view>

#include "domain/model/execution.h"
#include "domain/model/jobs/job.h"
#include "lib/base/error.h"

namespace dkron::dkron4 {

// InvalidArgument or Corrupt: what is wrong.
Result<model::Job> read_stored_job(std::string_view json);
Result<model::Execution> read_stored_execution(std::string_view json);

}  // namespace dkron::dkron4
