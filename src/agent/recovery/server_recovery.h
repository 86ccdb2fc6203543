// ServerRecovery: connects the epoch guard and online recovery to a server that runs Raft.
// Main loop's thread.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "agent/core.h"
#include "coordination/recover/join_mark.h"
#include "coordination/recover/online/epoch_guard.h"
#include "coordination/recover/online/online_recovery.h"
#include "roles/server/replica.h"

namespace dkron::agent {

// For later recoveries. The caller holds the lock of the data directory.
void note_backup_location(const config::Config& config);

// See recover::OnlineRecovery::Process.
struct DaemonControls {
  std::function<bool()> is_stopping;
  Task halt;
  std::function<void(Task closed)> close_api;
};
recover::OnlineRecovery::Process recovery_process(Core& core, const store::Store& store,
                                                  const DaemonControls& daemon);

struct ServerRecovery {
  struct Services {
    Core& core;
    server::Replica& replica;
    std::function<void(state::Write, state::OnWritten)> submit;
    DaemonControls daemon;
  };
  explicit ServerRecovery(const Services& services);

  // Empty unless this daemon is the result of an online recovery, which knows its followers.
  std::set<std::string> lost_servers(const Core& core) const;

  const recover::JoinTarget join_target;
  recover::EpochGuard guard;
  recover::OnlineRecovery online;
};

}  // namespace dkron::agent
