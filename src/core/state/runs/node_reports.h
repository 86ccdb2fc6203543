// Compares what nodes report about their runs with the state, and makes the commands that correct
// the state. These functions read the store, so call them on a worker thread.
#pragma once

#include <string>
#include <vector>

#include "core/state/commands.h"
#include "storage/store/store.h"

namespace dkron::state {

// The commands for those of `runs` that have an attempt that the state does not know.
Result<std::vector<raft::Command>> plan_recall(const store::Reader& reader,
                                               const std::vector<store::RecallRunCommand>& runs);

// Lists the attempts in `running` that are recorded as lost and should continue.
Result<store::ReopenRunsCommand> plan_reopening(const store::Reader& reader,
                                                const std::string& node,
                                                const std::vector<model::RunKey>& running);

}  // namespace dkron::state
