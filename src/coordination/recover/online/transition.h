// Transition: how a running server changes into another kind of server without a restart.
//
// The daemon closes Raft and its ports, carry_out() changes the data directory, and the next daemon
// starts from it. Every step is atomic on disk, so a crash at any point leaves either the old data
// or the new.
#pragma once

#include <string>
#include <variant>

#include "coordination/recover/fence.h"
#include "coordination/recover/recovery.h"
#include "coordination/rpc/recovery_calls.h"

namespace dkron::recover {

// Back up the data, and join the cluster of that member as an empty server.
struct Reset {
  std::string gossip_address;
  Fence fence{};  // What the server is left with if the reset fails.
};

// Monostate: the data directory is ready as it is.
using Transition = std::variant<std::monostate, Fence, Reset, rpc::RecoveryOrder>;

// What a server does about another one that knows a later recovery epoch.
Transition transition_for(const rpc::Standing& own, const rpc::Standing& later, Instant now);

// Blocks on the disk. The caller holds the lock of the data directory. After an error the server
// continues with its old data, or its next start completes the transition.
Result<void> carry_out(const Transition& transition, const Path& data_directory,
                       const std::string& rpc_address);

// What the next daemon starts from when carry_out() has failed.
Transition after_failure(Transition transition);

// The recovery that carry_out() makes for this request.
Order order_for(const rpc::RecoveryOrder& request, const Path& data,
                const std::string& rpc_address);

}  // namespace dkron::recover
