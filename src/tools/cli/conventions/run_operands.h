// Lets every command that takes a run also take the value of DKRON_RUN_ID.
//
// The value names its job, so it can stand for both operands of `NAME RUN`. Where the command line
// alone tells the run's number, that is what the command gets, so any server accepts it. The server
// decides about hashes and about the runs of other jobs. Pure function.
#pragma once

#include "tools/cli/command.h"

namespace dkron::cli {

Result<void> expand_run_operands(const Found& found, config::Flags* flags);

}  // namespace dkron::cli
