// The commands of the list of owed work that RandomCommands draws.
#pragma once

#include "core/state/commands.h"
#include "lib/base/random.h"
#include "storage/store/store.h"

namespace dkron::state::testing_support {

raft::Command random_owed_command(const store::Reader& reader, Random& random, Instant now);

}  // namespace dkron::state::testing_support
