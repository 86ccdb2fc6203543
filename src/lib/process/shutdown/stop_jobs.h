// Ends the shell jobs that outlived their node, because the host or the container shuts down.
//
// The work is done by their reapers (interruption.h), which this process finds in /proc. Only
// processes of its own PID namespace count. Both functions block until the results are durable.
#pragma once

#include <string_view>

#include "lib/base/error.h"

namespace dkron::process {

// The jobs in the cgroup of a systemd system unit. Conflict while its node is running.
Result<void> stop_jobs_of_unit(std::string_view unit);
// All jobs. Only for process 1, whose exit kills them anyway.
void stop_jobs_of_container();

}  // namespace dkron::process
