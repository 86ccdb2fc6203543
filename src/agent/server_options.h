// What a server tells Raft and the gossip pool about itself, derived from its configuration.
#pragma once

#include <map>
#include <string>

#include "agent/core.h"
#include "coordination/cluster/dkron4_guard.h"
#include "coordination/recover/online/live_group.h"
#include "roles/server/replica.h"
#include "storage/raft/node.h"

namespace dkron::agent {

// `joins_only`: a recovery has reset this server, so it must join a cluster and never bootstrap
// one.
raft::Options raft_options(Core& core, raft::Observer& observer, bool joins_only);

std::map<std::string, std::string> server_tags(const Core& core, const raft::Identity& identity,
                                               bool joins_only, bool is_leaving_permanently,
                                               const cluster::Dkron4Guard& guard);

// From now on, refreshes the tags when the server joins a cluster or the cluster version changes.
void advertise_cluster(Core& core, server::Replica& replica);

recover::StartingServer starting_server(const Core& core);

}  // namespace dkron::agent
