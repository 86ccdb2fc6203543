// Runs as messages between our nodes. Pure functions.
#pragma once

#include <cstddef>
#include <vector>

#include "cluster.pb.h"
#include "coordination/rpc/calls.h"
#include "domain/model/known_run.h"
#include "types/v1/dkron.pb.h"

namespace dkron::rpc {

void set_run(const model::RunKey& run, v1::RunKey* message);
model::RunKey to_key(const v1::RunKey& message);

v1::ListRunsResponse to_message(const std::vector<model::KnownRun>& runs);
std::vector<model::KnownRun> to_known_runs(const v1::ListRunsResponse& message);

// At most so long: outputs are cut to their ends first, then runs are left out, and the message
// says so.
::types::v1::GetActiveExecutionsResponse to_message(ActiveRuns runs, std::size_t limit_bytes);

}  // namespace dkron::rpc
