// A Dkron 4 agent reports only whether a run has succeeded, and an output whose first line is the
// error. That line tells what retry_on and success_codes depend on. Thread-safe.
#pragma once

#include "domain/model/execution.h"
#include "domain/model/jobs/job.h"

namespace dkron::needs {

// Fills in the exit code and whether the run timed out, and applies success_codes.
void translate_dkron4_result(const model::Job& job, model::Execution* result);

}  // namespace dkron::needs
