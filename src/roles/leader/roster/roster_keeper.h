// RosterKeeper: keeps the tags and the journal of every node that can get runs in the state.
//
// Gossip forgets them when the servers are lost, but a recovery needs them to tell which nodes
// could have run a job (state/start/doubt.h). A duty of the leader. Main loop's thread.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "coordination/cluster/peer_table.h"
#include "core/runner/engine/term.h"
#include "core/runner/services.h"
#include "reports.pb.h"

namespace dkron::leader {

class RosterKeeper {
 public:
  // A node that has been away for this long is not expected to report after a recovery, unless it
  // is in the Raft configuration.
  static constexpr Duration kAbsenceLimit = minutes(10);
  static constexpr Duration kReviewInterval = minutes(1);
  static constexpr Duration kUpdatePause = milliseconds(100);
  static constexpr Duration kRetryPause = seconds(1);
  static constexpr int kNodesPerUpdate = 256;
  // As many as gossip knows. Further nodes are left out.
  static constexpr std::size_t kNodesLimit = 32'768;

  struct Services {
    runner::Services runner;
    const cluster::PeerTable& peers;
    std::function<state::ClusterVersion()> cluster_version;
    std::function<bool(const std::string& node)> is_in_raft;
  };
  explicit RosterKeeper(Services services);

  void start();
  void stop();
  void on_peer_change() { wake(); }
  void on_change(const state::ClusterVersionRaised&) { wake(); }

 private:
  using Rows = std::map<std::string, std::string>;  // The encoded nodes, by name.

  void wake();
  void review();
  void load();
  store::UpdateRosterCommand plan_update();
  void rest(Duration pause);

  Services services_;
  runner::Term term_{services_.runner};
  std::optional<Rows> stored_;                    // Nullopt: it has to be read.
  std::map<std::string, Duration> absent_since_;  // Steady time.
  bool is_busy_ = false;                          // Another review is certain to follow.
};

}  // namespace dkron::leader
