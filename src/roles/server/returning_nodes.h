// ReturningNodes: holds back a node's results until gossip also shows that the node is alive.
//
// A node that restarts or wakes up can deliver a result before the leader hears of its return. The
// children and retries that follow from that result would then find no node. The table is not
// simply overruled, because only gossip has the node's current address and tags. Main loop's
// thread.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "coordination/cluster/peer_table.h"
#include "lib/base/clock.h"
#include "lib/base/task_loop.h"

namespace dkron::server {

class ReturningNodes {
 public:
  // After this, gossip is not just behind, and the node's results pass for kForgetAfter.
  // A node waits 4 s for the response to a delivery.
  static constexpr Duration kGossipWait = seconds(2);
  static constexpr Duration kForgetAfter = minutes(1);
  static constexpr Duration kPoll = milliseconds(20);
  // The results of further nodes pass. The RPC server limits the results of each.
  static constexpr std::size_t kNodesLimit = 4'096;

  ReturningNodes(TaskLoop& loop, const Clock& clock, const cluster::PeerTable& peers)
      : clock_(clock), peers_(peers), timer_(loop.make_timer()) {}

  // Calls `record` at once if the node is alive. The calls for one node keep their order.
  void when_alive(const std::string& node, Task record);

 private:
  struct Return {
    Duration since{0};  // Steady time.
    std::vector<Task> held{};
  };
  void poll();

  const Clock& clock_;
  const cluster::PeerTable& peers_;
  std::unique_ptr<Timer> timer_;  // Runs while there are returns.
  std::map<std::string, Return> returns_;
};

}  // namespace dkron::server
