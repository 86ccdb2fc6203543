// The commands about times that may have run, and about nodes, that RandomCommands draws.
#pragma once

#include "core/state/commands.h"
#include "lib/base/random.h"
#include "reports.pb.h"

namespace dkron::state::testing_support {

raft::Command settle_command(const store::UncertainTimes& times);
// Changes the roster, or records the report of a journal.
raft::Command random_node_facts(Random& random, Instant now);

}  // namespace dkron::state::testing_support
