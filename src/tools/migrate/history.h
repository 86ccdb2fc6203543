// Copies a job's counters, status, last times, @every phase and executions to the target. Blocks.
#pragma once

#include <vector>

#include "tools/migrate/cluster.h"

namespace dkron::migrate {

// Whether an execution of the job has ever finished.
bool has_results(const model::Job& job);
// Whether the job has anything to import beyond its definition.
bool has_history(const model::Job& job);

// Executions that are running are left out.
Result<void> send_history(const model::Job& job, std::vector<model::Execution> executions,
                          Counting counting, Target& target);

// The same with the executions that the source has. With Counting::Raise, those that the counters
// of `job` do not include yet are left out too, so that a later call can add them.
Result<void> copy_history(const model::Job& job, Cluster& source, Counting counting,
                          Target& target);

}  // namespace dkron::migrate
