// Dkron4Guard: keeps a server from becoming a voter of a Dkron 4 cluster.
//
// A Dkron 4 leader reads a server's tags before that server learns of it, so they must be harmless
// from the start (see server_tags.h):
//  * A server omits its port, which only Dkron 4 reads. It shows the port while the pool has other
//    programs' agents, which need it to deliver results, and knows no Dkron 4 server.
//  * A server is hidden while it has no cluster, or while a Dkron 4 server is alive.
// A server without a cluster that meets a Dkron 4 server and none of our clusters must stop. Main
// loop's thread.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "coordination/cluster/peer_table.h"
#include "lib/base/task_loop.h"
#include "storage/raft/node.h"

namespace dkron::cluster {

class Dkron4Guard {
 public:
  // The members of a pool arrive one event at a time, so each decision waits for the rest.
  static constexpr Duration kDecisionDelay = milliseconds(100);

  struct Services {
    TaskLoop& loop;
    const raft::Node& raft;
    const PeerTable& peers;
    bool joins_only = false;  // It waits for its own cluster, so it never stops.
    Task refresh_tags;
    std::function<void(Error)> stop;  // Called at most once.
  };
  explicit Dkron4Guard(Services services);

  void on_peer_change();
  bool is_hidden() const { return !has_cluster() || avoids_dkron4_; }
  bool shows_port() const { return has_cluster() && serves_agents_; }

 private:
  bool has_cluster() const { return services_.raft.identity().cluster_id != 0; }
  void decide();
  void stop_if_misplaced(const std::string& name);

  Services services_;
  bool avoids_dkron4_ = false;
  bool serves_agents_ = false;
  bool is_deciding_ = false;
  bool has_stopped_ = false;
  std::unique_ptr<Timer> timer_;
};

}  // namespace dkron::cluster
