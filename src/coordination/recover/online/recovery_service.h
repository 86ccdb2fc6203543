// LocalRecovery: this server's part in an online recovery, whichever server coordinates it.
//
// It reports on its data, and accepts the order to recover from it or to rejoin. Main loop's
// thread; the disk is read on workers.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "coordination/recover/inspect.h"
#include "coordination/recover/online/transition.h"
#include "coordination/rpc/recovery_calls.h"
#include "lib/base/clock.h"
#include "lib/base/task_loop.h"
#include "storage/store/store.h"

namespace dkron::recover {

// Conflict unless the server is still the one that the plan of `order` chose.
Result<void> check_order(const rpc::RecoveryOrder& order, const rpc::Standing& own);

using OnRejoinPrepared = std::function<void(const Result<Reset>&)>;

class LocalRecovery final : public rpc::RecoveryService {
 public:
  // A page of objects ends when it reaches this size, which is below the gRPC message limit.
  static constexpr std::size_t kPageBytes = std::size_t{1024} * 1024;

  struct Services {
    TaskLoop& loop;
    const Clock& clock;
    std::function<Workers&()> workers;
    const store::Store& store;
    std::function<Result<Inspection>(Instant now)> inspect;  // Called on a worker.
    std::function<rpc::Standing()> standing;
    std::function<std::vector<std::string>()> secret_keys;
    // Finds out how to join the cluster that fenced this server. Null unless it is fenced.
    std::function<void(const OnRejoinPrepared&)> prepare_rejoin;
    // Conflict when the server is shutting down or is already in a transition.
    std::function<Result<void>(Transition)> begin_transition;
  };
  explicit LocalRecovery(Services services) : services_(std::move(services)) {}

  void inspect(rpc::OnReport done) override;
  void recover(rpc::RecoveryOrder order, rpc::OnDone done) override;
  void list_objects(std::string from, rpc::OnObjectPage done) override;
  void rejoin(std::string node_name, rpc::OnDone done) override;

 private:
  const Services services_;
};

}  // namespace dkron::recover
