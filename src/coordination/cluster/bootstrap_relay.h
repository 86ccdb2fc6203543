// BootstrapRelay: passes the first Raft configuration on to the initial voters that lack it, so
// that a cluster forms even if the candidate fails in the middle of bootstrap (founder.h).
//
// A voter is settled, durably, once it has the configuration or will never get it this way. Until
// then the leader does not take it for a server that lost its data. Main loop's thread.
#pragma once

#include <memory>
#include <set>
#include <string>

#include "coordination/cluster/peer_table.h"
#include "coordination/rpc/client/client.h"
#include "lib/base/task_loop.h"
#include "storage/raft/node.h"

namespace dkron::cluster {

// The names of the initial voters that are not settled.
std::set<std::string> unsettled_voters(const raft::Identity& identity);

class BootstrapRelay {
 public:
  static constexpr Duration kRetryInterval = milliseconds(500);

  struct Services {
    TaskLoop& loop;
    raft::Node& raft;
    const PeerTable& peers;
    rpc::Client& client;
  };
  explicit BootstrapRelay(Services services);

  // To be called at the start, and when members or Raft's status change.
  void check();

 private:
  void relay(const raft::Identity& identity, const raft::InitialVoter& voter);
  void settle(const std::string& name);

  Services services_;
  std::set<std::string> busy_;  // Voters with a pending request or write.
  std::unique_ptr<Timer> timer_;
};

}  // namespace dkron::cluster
