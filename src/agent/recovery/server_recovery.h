// ServerRecovery: connects the epoch guard and online recovery to a server that runs Raft.
// Main loop's thread.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "agent/recovery/online_recovery.h"
#include "coordination/recover/join_mark.h"
#include "coordination/recover/online/epoch_guard.h"
#include "roles/server/replica.h"

namespace dkron::agent {

struct ServerRecovery {
  struct Services {
    Core& core;
    server::Replica& replica;
    std::function<void(state::Write, state::OnWritten)> submit;
    // See OnlineRecovery::Services.
    std::function<bool()> is_stopping;
    Task halt;
    std::function<void(Task closed)> close_api;
  };
  explicit ServerRecovery(const Services& services);

  // Empty unless this daemon is the result of an online recovery, which knows its followers.
  std::set<std::string> lost_servers(const Core& core) const;

  const recover::JoinTarget join_target;
  recover::EpochGuard guard;
  OnlineRecovery online;
};

}  // namespace dkron::agent
