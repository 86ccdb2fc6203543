// JoblessRuns: ends runs whose job was deleted.
//
// Such a run goes on, as with the original, and nothing of it is recorded any more: only its node
// knows it. So every node is asked, by any server. Main loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "coordination/cluster/peer_table.h"
#include "coordination/rpc/client/client.h"
#include "core/state/index/job_index.h"
#include "roles/node/own_runs.h"

namespace dkron::server {

class JoblessRuns {
 public:
  struct Services {
    const state::JobIndex& index;
    const cluster::PeerTable& peers;
    node::OwnRuns& own;
    rpc::Client& client;
    std::string own_name;
  };
  explicit JoblessRuns(Services services) : services_(std::move(services)) {}

  // Those of deleted jobs of this name; answers how many are being ended. It fails if it finds
  // some, and a live node does not respond.
  using OnCount = std::function<void(Result<std::uint32_t>)>;
  void cancel(const std::string& job_name, const std::string& by, OnCount done);

 private:
  Services services_;
};

}  // namespace dkron::server
