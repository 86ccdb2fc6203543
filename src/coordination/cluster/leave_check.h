// LeaveCheck: whether the other voters would keep quorum without a server.
//
// Gossip takes seconds to notice a failure, so each check calls the voters and counts those that
// respond. Main loop's thread.
#pragma once

#include <cstddef>
#include <string>
#include <utility>

#include "coordination/cluster/peer_table.h"
#include "coordination/rpc/client/client.h"
#include "lib/base/task_loop.h"
#include "storage/raft/node.h"

namespace dkron::cluster {

class LeaveCheck {
 public:
  static constexpr Duration kResponseTimeout = seconds(2);

  struct Services {
    TaskLoop& loop;
    const raft::Node& raft;
    const PeerTable& peers;
    rpc::Client& client;
    std::string node_name;  // Of this server.
  };
  explicit LeaveCheck(Services services) : services_(std::move(services)) {}

  // Whether a voter that is itself shutting down counts towards the quorum.
  enum class Draining { Excluded, Counted };
  // Conflict, with the reason, when the server `leaving` is needed.
  void check(const std::string& leaving, Draining draining, rpc::OnDone done);

  // Whether another voter is alive, and so could become leader.
  bool has_successor() const;

 private:
  struct Round;
  Result<void> verdict(const std::string& leaving, std::size_t responding) const;

  Services services_;
};

}  // namespace dkron::cluster
