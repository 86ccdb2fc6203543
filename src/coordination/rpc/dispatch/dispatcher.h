// Dispatcher: sends all runs of a node over one long-lived stream, and receives their results.
//
// A gRPC call costs the leader more than the rest of a run, so requests, reports and results travel
// in batches. Each run keeps the contract of RunClient::run(): it ends with Unavailable only if the
// node cannot have started it. dispatch_service.h is the node's side. Main loop's thread.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <unordered_map>

#include "coordination/rpc/client/client.h"

namespace dkron::rpc {

class ClientCore;

class Dispatcher {
 public:
  // A result is already committed when it is confirmed, so the confirmation is not urgent. It waits
  // this long for a message to join, or until this many are waiting: a node has a limited number of
  // results in flight (node::OwnRuns::kDeliveriesOfAgent).
  static constexpr Duration kConfirmDelay = milliseconds(100);
  static constexpr std::size_t kConfirmBatch = 16;

  Dispatcher(TaskLoop& loop, std::shared_ptr<ClientCore> core);

  std::unique_ptr<RemoteRun> run(const std::string& address, const RunRequest& request,
                                 RunClient::RunHandlers handlers);

 private:
  class Session;
  void close_idle_sessions();

  TaskLoop& loop_;
  const std::shared_ptr<ClientCore> core_;
  std::unordered_map<std::string, std::shared_ptr<Session>> sessions_;  // By address.
  std::unique_ptr<Timer> idle_timer_;
};

}  // namespace dkron::rpc
