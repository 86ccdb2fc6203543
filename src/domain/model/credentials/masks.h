// Jobs and executions as they are shown to a caller who may not write the job: with kCredentialMask
// in place of passwords, credentials in headers and URLs, and the variables given to a run.
//
// Plugins and processors do not declare their settings, so credentials are recognized by name and
// by form (masked_text.h). Pure functions, thread-safe.
#pragma once

#include <string_view>

#include "domain/model/execution.h"
#include "domain/model/jobs/job.h"

namespace dkron::model {

// Unlike "***", it does not occur in commands, so a text that has it was masked.
inline constexpr std::string_view kCredentialMask = "***masked***";

// Returns whether the job had any.
bool mask_credentials(Job* job);
// Its inputs, and the executor's error, which can quote a URL. A job's own output is not changed.
void mask_credentials(Execution* execution);

// Saving or running a masked copy would replace the credentials with the mask.
Result<void> check_not_masked(const Job& job);
Result<void> check_not_masked(const RunInputs& inputs);

}  // namespace dkron::model
