// RunCheck: ends runs of this node that count as over.
//
// A node that was away may come back with runs that were ended without it: canceled, too long, or
// taken for lost and tried again elsewhere. The leader of that time tells it to stop them; one that
// came to office since does not know of it. So the node asks by itself, any server, for as long as
// it runs something. A run that is merely recorded as lost continues, and the server reopens it.
// Main loop's thread.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "coordination/cluster/peer_table.h"
#include "coordination/rpc/client/client.h"
#include "lib/base/task_loop.h"
#include "roles/node/own_runs.h"

namespace dkron::node {

class RunCheck {
 public:
  static constexpr Duration kEvery = seconds(5);
  static constexpr Duration kEveryAtFirst = seconds(1);  // Also while no server responds.
  static constexpr std::size_t kRunsAtOnce = 1'000;      // The others have their turn later.

  struct Services {
    TaskLoop& loop;
    std::string own_name;
    OwnRuns& own;
    const cluster::PeerTable& peers;
    rpc::Client& client;
  };
  explicit RunCheck(Services services);

 private:
  void ask_later();
  void ask();

  Services services_;
  std::size_t turn_ = 0;
  bool is_settled_ = false;
  std::unique_ptr<Timer> timer_;
};

}  // namespace dkron::node
