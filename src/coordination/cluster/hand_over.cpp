#include "coordination/cluster/hand_over.h"

#include <utility>

namespace dkron::cluster {

void HandOver::start(std::string node_name, OnDone done) {
  waiting_.push_back(
      {std::move(node_name), std::move(done), services_.clock.steady() + kWaitLimit});
  if (waiting_.size() == 1) look();
}

bool HandOver::is_quiet() const {
  const std::optional<Instant> next = services_.next_due();
  return !next || *next - services_.clock.wall() >= kGap;
}

void HandOver::look() {
  const bool quiet = is_quiet();
  while (!waiting_.empty() && (quiet || services_.clock.steady() >= waiting_.front().limit)) {
    Waiting next = std::move(waiting_.front());
    waiting_.pop_front();
    transfer(std::move(next));
  }
  if (waiting_.empty()) return;
  if (timer_ == nullptr) timer_ = services_.loop.make_timer();
  timer_->start(kLookEvery, [this] { look(); });
}

void HandOver::transfer(Waiting next) {
  raft::Successor successor;
  const auto avoided = avoided_ ? avoided_() : std::set<std::string>();
  for (const auto& [name, peer] : services_.peers.all()) {
    if (peer.is_draining || peer.is_witness || (next.node_name.empty() && avoided.contains(name)))
      successor.except.push_back(name);
  }
  const Peer* named = services_.peers.find(next.node_name);
  if (named != nullptr && named->is_draining) {
    return next.done(
        fail(ErrorCode::Conflict,
             "server " + next.node_name + " is shutting down, so it cannot become the leader"));
  }
  if (named != nullptr && named->is_witness) {
    return next.done(fail(ErrorCode::Conflict, "server " + next.node_name +
                                                   " is a witness, so it cannot be the leader"));
  }
  successor.node_name = std::move(next.node_name);
  services_.transfer(std::move(successor), std::move(next.done));
}

}  // namespace dkron::cluster
