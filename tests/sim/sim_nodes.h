// SimNodes: the nodes as one life of a server sees them: the program's RemoteRuns and PeerTable,
// over calls to the Fleet.
//
// In place of gossip the server looks at a node now and then, so that what it believes is late, and
// differs from what other servers believe. With Faults::suspicion_permille it is also wrong.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/runner/services.h"
#include "roles/leader/remote_runs.h"
#include "sim_run_client.h"
#include "sites.h"

namespace dkron::sim {

class SimNodes {
 public:
  // Shorter than many crashes and partitions last.
  static constexpr Duration kLostAfter = seconds(20);

  // `spare`: how many runs may wait before the launcher holds instants back.
  SimNodes(SimLoop& loop, const Clock& clock, const Faults& faults,
           SimRunClient::Surroundings world, std::size_t spare,
           std::function<void(const state::AttemptOpened&)> on_dispatch, Sites sites = {});

  // If it is not set, only the leader's RemoteRuns hears of a change.
  std::function<void(const std::string& node)> on_peer_change;

  const cluster::PeerTable& peers() const { return peers_; }
  rpc::RunClient& client() { return client_; }
  // For Leader::Services::make_nodes.
  std::unique_ptr<runner::Nodes> attach(leader::RemoteRuns& remote);

  void on_change(const state::DrainChanged& change);
  void on_change(const state::RegionsChanged& change) { peers_.set_regions(change.regions); }

  std::vector<state::RunTarget> select(const std::optional<model::StringMap>& tags,
                                       const needs::Needs& needs);
  std::uint64_t journal_of(const std::string& node) const;
  bool is_alive(const std::string& node) const { return peers_.is_alive(node); }
  void dispatch(const state::AttemptOpened& attempt);
  void cancel(const state::CancelOrdered& order);
  std::size_t waiting() const;
  runner::Backlog backlog(const std::string& node) const { return remote_->backlog(node); }

  void on_change(const state::AttemptFinished& change);
  void on_change(const state::AttemptMoved& change);
  void on_change(const state::JobDeleted& change);
  void on_change(const state::DeletedRunChanged& change);
  void stop();  // Leadership is over.

 private:
  needs::Program program_of(const std::string& node) const;
  void add_server(const std::string& name);
  gossip::Tags server_tags(const std::string& name) const;
  void watch(const std::string& node);
  void believe(const std::string& node, bool alive);

  SimLoop& loop_;
  const Faults& faults_;
  const SimRunClient::Surroundings world_;
  const std::size_t spare_;
  const std::function<void(const state::AttemptOpened&)> on_dispatch_;
  const Sites sites_;
  cluster::PeerTable peers_;
  SimRunClient client_;
  leader::RemoteRuns* remote_ = nullptr;
  std::set<std::pair<std::string, RunKey>> under_way_;  // To their nodes.
};

}  // namespace dkron::sim
