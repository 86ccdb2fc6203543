// The gossip tags by which a server without a cluster hides from Dkron 4.
//
// A Dkron 4 leader makes every member of its region with server=true a voter, and dispatches runs
// to every member of its region. A server that has no cluster therefore gossips
// server=pending:REGION and no region tag. Our nodes undo this when they read tags, so only gossip
// shows it. Pure functions.
#pragma once

#include "cluster/peer_table.h"
#include "gossip/serf/member.h"

namespace dkron::cluster {

gossip::Tags hide_server(gossip::Tags tags);
// Undoes hide_server(). Other tags are returned unchanged.
gossip::Tags reveal_server(gossip::Tags tags);

// Whether the node runs release 0.1.0, which does not recognize a hidden server, and bootstraps
// with a single voter.
bool is_first_release(const Peer& peer);

}  // namespace dkron::cluster
