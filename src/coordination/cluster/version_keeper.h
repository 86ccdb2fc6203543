// VersionKeeper: the leader's duty to raise the cluster version to what all servers support.
//
// A server that is down may be in the middle of a rollback, and its tags may describe a process
// that has since been replaced. So every server must be alive and confirm its version by RPC before
// the new version is proposed. Main loop's thread.
#pragma once

#include <cstddef>
#include <functional>
#include <string>

#include "coordination/cluster/version_gate.h"
#include "coordination/rpc/client/client.h"
#include "core/runner/engine/term.h"
#include "lib/base/task_loop.h"

namespace dkron::cluster {

class VersionKeeper {
 public:
  static constexpr Duration kCheckInterval = milliseconds(500);

  struct Services {
    TaskLoop& loop;
    const VersionGate& gate;
    const PeerTable& peers;
    rpc::Client& client;
    std::string node_name;
    std::function<void(raft::Command, raft::ProposeCallback)> propose;
  };
  explicit VersionKeeper(Services services);

  void start();
  void stop();

  // What a server must support to be added to the Raft configuration. This includes a version whose
  // proposal may still be committed.
  state::ClusterVersion required_to_join() const;

 private:
  void check();
  void on_confirmation(state::ClusterVersion target, bool is_confirmed);
  void check_later();

  Services services_;
  runner::Term round_{services_.loop};  // Each check has its own, to ignore earlier responses.
  std::size_t unconfirmed_ = 0;
  state::ClusterVersion proposed_ = state::kFirstClusterVersion;
};

}  // namespace dkron::cluster
