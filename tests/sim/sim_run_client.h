// SimRunClient: a server's calls to the Fleet, with the errors that rpc/client.h promises.
//
// A call takes a while, and arrives also when its caller has died or lost interest meanwhile.
// Streams break now and then, before or behind the arrival of their order. A node's address is its
// name.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "coordination/rpc/client/client.h"
#include "fleet.h"

namespace dkron::sim {

class SimRunClient final : public rpc::RunClient {
 public:
  // All of it outlives the server.
  struct Surroundings {
    SimTime& time;
    Random& random;
    const SimNetwork& network;
    Fleet& fleet;
    std::string server;
    Post post;  // To the server's loop.

    bool reaches(const std::string& node) const {
      return fleet.is_up(node) && network.is_open_both(server, node);
    }
  };
  using OnArrival =
      std::function<void(const std::string& node, const RunKey&)>;  // On the server's loop.
  SimRunClient(Surroundings world, OnArrival on_arrival)
      : world_(std::make_shared<Surroundings>(std::move(world))),
        on_arrival_(std::move(on_arrival)) {}

  std::unique_ptr<rpc::RemoteRun> run(const std::string& node, rpc::RunRequest request,
                                      RunHandlers handlers) override;
  void stop_run(const std::string& node, rpc::StopOrder order, OnStopped done) override;
  void list_runs(const std::string& node, Instant since, OnRuns done) override;

  // No dispatch that is sent from now on may start that attempt.
  void on_canceled(const std::string& node, const RunKey& key) { canceled_.insert({node, key}); }
  void on_leadership_lost() { canceled_.clear(); }

 private:
  void send(Task arrive);

  const std::shared_ptr<const Surroundings> world_;
  const OnArrival on_arrival_;
  std::set<std::pair<std::string, RunKey>> canceled_;
};

}  // namespace dkron::sim
