// OrphanedRuns: runs that were recorded as finished while their node was unreachable.
//
// The node may still be executing them, so it is told to stop each one until it responds or leaves
// the member list. The leader only; main loop's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "coordination/cluster/peer_table.h"
#include "coordination/rpc/client/client.h"
#include "core/state/changes.h"
#include "domain/model/known_run.h"

namespace dkron::leader {

class OrphanedRuns {
 public:
  // For each node: the runs that are tracked, and the calls in progress. A node learns of further
  // runs when it asks (node/run_check.h).
  static constexpr std::size_t kRunsPerNode = 1'024;
  static constexpr std::size_t kCallsPerNode = 16;

  OrphanedRuns(const cluster::PeerTable& peers, rpc::RunClient& client)
      : peers_(peers), client_(client) {}

  void add(const state::AttemptOpened& attempt, std::string reason);
  void stop_all();
  void stop_on(const std::string& node);
  bool empty() const { return runs_.empty(); }
  void clear() { runs_.clear(); }

 private:
  struct Orphan {
    std::string reason;
    std::uint64_t journal = 0;
    bool is_stopping = false;
  };
  void on_response(const std::string& node, const model::RunKey& key, bool is_stopped);

  const cluster::PeerTable& peers_;
  rpc::RunClient& client_;
  std::map<std::string, std::map<model::RunKey, Orphan>> runs_;  // By node name.
};

}  // namespace dkron::leader
