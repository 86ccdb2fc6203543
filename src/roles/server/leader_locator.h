// LeaderLocator: knows which server leads, or why none does.
//
// It is the one place that decides whether a request for the leader is handled here or forwarded.
// Main loop's thread.
#pragma once

#include <functional>
#include <string>
#include <utility>

#include "coordination/cluster/peer_table.h"
#include "coordination/rpc/client/client.h"
#include "lib/base/clock.h"
#include "lib/base/error_detail.h"
#include "storage/raft/node.h"

namespace dkron::server {

class LeaderLocator {
 public:
  // While this server is stalled, it asks the others who leads at most this often.
  static constexpr Duration kAskInterval = seconds(1);

  struct Services {
    const Clock& clock;
    const raft::Node& raft;
    const cluster::PeerTable& peers;
    rpc::Client& client;
    std::string node_name;
    std::function<bool()> is_established;  // See leader::Leader.
    std::function<bool()> is_disk_full;
    std::function<std::string()> why_no_quorum;  // See cluster::Leaderless.
  };
  explicit LeaderLocator(Services services) : services_(std::move(services)) {}

  // True while a full disk blocks the log. Another server may have been elected, so the leader that
  // Raft knows is stale.
  bool is_stalled() const;
  bool is_leader() const { return services_.is_established() && !is_stalled(); }
  // The RPC address of the leader. Empty when none is known or when it is this server.
  std::string leader_address();
  std::string why_no_leader() const;

  // Calls `here(done)` on the leader and `forward(address, done)` elsewhere. A request is forwarded
  // only once, so that two servers that disagree about the leader cannot pass it back and forth.
  template <class Done, class Here, class Forward>
  // NOLINTNEXTLINE(performance-unnecessary-value-param): most callers take ownership of `done`.
  void route(bool was_forwarded, Done done, const Here& here, const Forward& forward) {
    if (is_leader()) return here(std::move(done));
    if (was_forwarded) return done(fail(rpc::not_leader_error()));
    const std::string address = leader_address();
    if (address.empty())
      return done(fail(ErrorCode::Unavailable, why_no_leader(), ErrorDetail::NoLeader));
    forward(address, std::move(done));
  }

 private:
  void ask_other_servers();

  Services services_;
  std::string reported_address_;  // Of the leader, as other servers reported it.
  Duration next_question_at_{0};  // Steady time.
};

}  // namespace dkron::server
