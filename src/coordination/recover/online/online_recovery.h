// OnlineRecovery: the parts of an online recovery that running and fenced servers both have, and
// the end of a daemon that a transition replaces. It reaches the disk and the network only through
// its Process, so the simulator runs it unchanged. Main loop's thread.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "coordination/recover/online/coordinator.h"
#include "coordination/recover/online/recovery_service.h"

namespace dkron::recover {

class OnlineRecovery {
 public:
  // How long the last responses may take before the next daemon starts.
  static constexpr Duration kApiCloseTimeout = milliseconds(500);

  struct Process {
    TaskLoop& loop;
    const Clock& clock;
    std::function<Workers&()> workers;
    rpc::Client& client;
    const store::Store& store;
    std::string node_name;
    std::string last_error;  // Why the previous transition of this process failed.
    std::function<Result<Inspection>(Instant now)> inspect;  // Called on a worker.
    std::function<Result<void>(const Fence&)> write_fence;
    std::function<bool()> is_stopping;
    Task halt;  // When it returns, the server launches, runs, votes and acknowledges nothing new.
    std::function<void(Task closed)> close_api;
    std::function<void(const Transition&)> replace_daemon;
    KeyIds secret_keys = [] { return std::vector<std::string>(); };
  };
  // What differs between a running server and a fenced one.
  struct Role {
    std::function<rpc::Standing()> standing;
    std::function<SurveyTargets()> targets;
    std::function<std::vector<store::FencedServer>()> fenced_servers;
    FindAlive find_alive{};
    std::function<void(const OnRejoinPrepared&)> prepare_rejoin{};
  };
  OnlineRecovery(Process process, const Role& role);

  // Conflict when the server is shutting down or is already in a transition. A fence is recorded
  // during a shutdown too.
  Result<void> begin_transition(Transition transition);

  rpc::RecoveryService& service() { return local_; }
  Coordinator& coordinator() { return coordinator_; }

 private:
  enum class Phase { Serving, Closing, Replaced };
  void record(const Fence& fence);
  void replace_daemon();

  const Process process_;
  LocalRecovery local_;
  Coordinator coordinator_;
  Phase phase_ = Phase::Serving;
  Transition transition_;
  bool is_fence_recorded_ = false;
  std::unique_ptr<Timer> close_timer_;
};

}  // namespace dkron::recover
