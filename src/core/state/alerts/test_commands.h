// The commands of destinations, silences and incidents that RandomCommands draws.
#pragma once

#include "core/state/commands.h"
#include "lib/base/random.h"

namespace dkron::state::testing_support {

raft::Command random_alert_command(Random& random, Instant now);

}  // namespace dkron::state::testing_support
