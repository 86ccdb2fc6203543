// What other commands show of `dkron runs`.
#pragma once

#include "tools/cli/output/output.h"

namespace dkron::cli {

extern const Table kRunsOfJobTable;  // Without the column JOB.

}  // namespace dkron::cli
