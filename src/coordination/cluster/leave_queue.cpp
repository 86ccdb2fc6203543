#include "coordination/cluster/leave_queue.h"

#include <algorithm>
#include <utility>

#include "lib/base/log.h"

namespace dkron::cluster {

LeaveQueue::LeaveQueue(TaskLoop& loop, raft::Node& raft, const PeerTable& peers,
                       rpc::Client& client, const std::string& own_name)
    : raft_(raft), check_({loop, raft, peers, client, own_name}) {}

void LeaveQueue::request(std::string node_name, rpc::OnDone done) {
  if (std::ranges::contains(requests_, node_name, &Request::node_name)) {
    return done(fail(ErrorCode::Unavailable,
                     "the leader is still deciding whether " + node_name + " can leave"));
  }
  if (requests_.size() >= kMaxWaiting)
    return done(fail(ErrorCode::Overloaded, "too many servers are waiting to leave; retry later"));
  requests_.push_back({std::move(node_name), std::move(done)});
  if (requests_.size() == 1) start_next();
}

// The barrier proves that this server leads, and commits any removal by an earlier leader.
void LeaveQueue::start_next() {
  raft_.barrier([this](const Result<void>& reached) { reached ? decide() : finish(reached); });
}

void LeaveQueue::decide() {
  const std::string name = requests_.front().node_name;
  if (!std::ranges::contains(raft_.status().configuration, name, &raft::Server::node_name))
    return finish({});
  // A voter that is waiting to leave keeps voting until its own request is granted.
  check_.check(name, LeaveCheck::Draining::Counted, [this, name](const Result<void>& allowed) {
    if (!allowed) return finish(allowed);
    raft_.remove_server(raft::server_id(name), [this, name](const Result<void>& removed) {
      if (removed) log::warning("removed Raft peer", {{"peer", name}});
      finish(removed);
    });
  });
}

void LeaveQueue::finish(const Result<void>& result) {
  const rpc::OnDone done = std::move(requests_.front().done);
  requests_.pop_front();
  if (!requests_.empty()) start_next();
  done(result);
}

}  // namespace dkron::cluster
