// Dkron4Guard: keeps a server that has no cluster from harming a Dkron 4 cluster.
//
// Such a server is hidden (server_tags.h), unless a server of release 0.1.0 must see it and no
// Dkron 4 server is in the pool. If it meets a Dkron 4 server and none of our clusters, it must
// stop. Main loop's thread.
#pragma once

#include <functional>
#include <memory>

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
  bool is_hidden() const { return !is_revealed_ && !has_cluster(); }

 private:
  bool has_cluster() const { return services_.raft.identity().cluster_id != 0; }
  void decide();

  Services services_;
  bool is_revealed_ = false;
  bool is_deciding_ = false;
  bool has_stopped_ = false;
  std::unique_ptr<Timer> timer_;
};

}  // namespace dkron::cluster
