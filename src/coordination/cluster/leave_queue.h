// LeaveQueue: the leader's decision whether a live server may leave the Raft configuration.
//
// Requests are decided one at a time, each against the committed configuration that the earlier
// ones have left, so two servers never count on each other. Main loop's thread.
#pragma once

#include <cstddef>
#include <deque>
#include <string>

#include "coordination/cluster/leave_check.h"

namespace dkron::cluster {

class LeaveQueue {
 public:
  static constexpr std::size_t kMaxWaiting = 64;  // Further requests get Overloaded.

  LeaveQueue(TaskLoop& loop, raft::Node& raft, const PeerTable& peers, rpc::Client& client,
             const std::string& own_name);

  // Ok: the server is not in the committed configuration any more. Conflict: the others need it for
  // a quorum. Unavailable: this server is not the leader, or an earlier request is still waiting.
  void request(std::string node_name, rpc::OnDone done);

 private:
  struct Request {
    std::string node_name;
    rpc::OnDone done;
  };
  void start_next();
  void decide();
  void finish(const Result<void>& result);

  raft::Node& raft_;
  LeaveCheck check_;
  std::deque<Request> requests_;  // The first one is being decided.
};

}  // namespace dkron::cluster
