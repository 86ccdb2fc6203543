// The part of an executor's context that follows from a run's order alone.
#pragma once

#include "roles/node/node_runs.h"

namespace dkron::node {

executor::RunContext make_run_context(const RunOrder& order);

}  // namespace dkron::node
