// Tells the other members which executor plugins this node has; see cluster::kPluginsTag.
#pragma once

#include "coordination/gossip/serf/member.h"
#include "extensions/executor/registry.h"

namespace dkron::agent {

// Uses only the space that the other tags leave, so that plugins never keep a node from starting.
void add_plugins_tag(const executor::Registry& executors, gossip::Tags* tags);

}  // namespace dkron::agent
