// Stop: whether a node that shuts down is expected to return.
#pragma once

namespace dkron::cluster {

// Pause: the node will return, so a server stays in the Raft configuration.
// Leave: the node leaves permanently, and a server is removed from the Raft configuration.
enum class Stop { Pause, Leave };

}  // namespace dkron::cluster
