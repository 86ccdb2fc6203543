#include "coordination/cluster/member_memory.h"

#include <utility>

#include "domain/config/address.h"
#include "lib/base/log.h"

namespace dkron::cluster {

MemberMemory::MemberMemory(TaskLoop& loop, Workers& workers,
                           std::unique_ptr<gossip::Snapshot> snapshot)
    : loop_(loop), workers_(workers), snapshot_(std::move(snapshot)), timer_(loop.make_timer()) {
  if (snapshot_ != nullptr) restored_ = snapshot_->restored();
}

std::unique_ptr<MemberMemory> MemberMemory::open(TaskLoop& loop, Workers& workers,
                                                 const Path& path) {
  // A stop for an update writes no leave: the node is to come back to its cluster by itself.
  auto snapshot = gossip::Snapshot::open(path, gossip::AfterLeave::Forget);
  if (!snapshot) {
    log::warning("agent: Could not read the list of previously known members",
                 {{"file", path.string()}, {"error", snapshot.error()}});
  }
  return std::unique_ptr<MemberMemory>(
      new MemberMemory(loop, workers, snapshot ? std::move(*snapshot) : nullptr));
}

std::vector<gossip::Endpoint> MemberMemory::remembered(const std::set<std::string>& except) const {
  std::vector<gossip::Endpoint> endpoints;
  for (const auto& [name, address] : restored_.alive) {
    const auto parts = config::split_host_port(address, 0);
    const auto ip = parts ? gossip::Ip::parse(parts->host) : std::nullopt;
    if (!except.contains(name) && ip && parts->port != 0) endpoints.push_back({*ip, parts->port});
  }
  return endpoints;
}

gossip::Serf::Clocks MemberMemory::clocks() const {
  return {restored_.clock, restored_.event_clock, restored_.query_clock};
}

void MemberMemory::record(const gossip::MemberEvent& event, const gossip::Serf::Clocks& clocks) {
  if (snapshot_ == nullptr) return;
  clocks_ = clocks;
  const bool is_first = news_.empty();
  for (const gossip::Member& member : event.members) {
    if (news_.size() < kMaxNews || news_.contains(member.name))
      news_.insert_or_assign(member.name, gossip::MemberEvent{event.type, {member}});
  }
  if (is_first && !is_writing_) write_later();
}

void MemberMemory::forget(Task done) {
  if (snapshot_ == nullptr) return loop_.post(std::move(done));
  forgotten_ = std::move(done);
  must_forget_ = true;
  if (!is_writing_) write();
}

void MemberMemory::write_later() {
  timer_->start(gossip::Snapshot::kFlushInterval, [this] { write(); });
}

void MemberMemory::write() {
  auto task = [this, alive = std::weak_ptr<char>(alive_token_), snapshot = snapshot_,
               news = std::exchange(news_, {}), clocks = clocks_,
               forgets = std::exchange(must_forget_, false), post = loop_.poster()] {
    for (const auto& [name, event] : news) snapshot->record(event);
    if (!news.empty()) snapshot->record(clocks);
    if (const Result<> left = forgets ? snapshot->leave() : Result<>(); !left) {
      log::warning("agent: Could not clear the list of known members", {{"error", left.error()}});
    }
    const Result<> flushed = snapshot->flush();
    post([this, alive, flushed] {
      if (alive.expired()) return;
      is_writing_ = false;
      if (!flushed) {
        log::warning("agent: Could not save the list of known members; retrying",
                     {{"error", flushed.error()}});
      }
      if (must_forget_) return write();
      if (forgotten_) return std::exchange(forgotten_, {})();
      if (!news_.empty()) write_later();
    });
  };
  is_writing_ = workers_.try_post(std::move(task));
  // Dropped with the task: what is alive then is recorded with the next change.
  if (is_writing_) return;
  log::debug("agent: Postponed saving the list of known members: the node is busy");
  if (forgotten_) loop_.post(std::exchange(forgotten_, {}));
}

}  // namespace dkron::cluster
