// OnlineRecovery: the parts of an online recovery that running and fenced servers both have, and
// the end of a daemon that a transition replaces. Main loop's thread.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "agent/core.h"
#include "coordination/recover/online/coordinator.h"
#include "coordination/recover/online/recovery_service.h"

namespace dkron::agent {

class OnlineRecovery {
 public:
  // How long the last responses may take before the next daemon starts.
  static constexpr Duration kApiCloseTimeout = milliseconds(500);

  struct Services {
    Core& core;
    const store::Store& store;
    std::function<rpc::Standing()> standing;
    std::function<recover::SurveyTargets()> targets;
    std::function<std::vector<store::FencedServer>()> fenced_servers;
    std::function<std::optional<recover::Reset>()> way_to_rejoin;
    std::function<bool()> is_stopping;
    Task halt;  // When it returns, the server launches, votes and acknowledges no more.
    std::function<void(Task closed)> close_api;
  };
  explicit OnlineRecovery(Services services);

  // Conflict when the server is shutting down or is already in a transition. A fence is recorded
  // during a shutdown too.
  Result<void> begin_transition(recover::Transition transition);

  rpc::RecoveryService& service() { return local_; }
  recover::Coordinator& coordinator() { return coordinator_; }

 private:
  void record(const recover::Fence& fence);
  void replace_daemon();

  const Services services_;
  recover::LocalRecovery local_;
  recover::Coordinator coordinator_;
  std::optional<recover::Transition> transition_;
  bool is_fence_recorded_ = false;
  std::unique_ptr<Timer> close_timer_;
};

}  // namespace dkron::agent
