#include "coordination/cluster/leaderless.h"

#include <algorithm>

#include "coordination/cluster/voters.h"
#include "lib/base/log.h"

namespace dkron::cluster {
namespace {

std::string gone_text(const PeerTable& peers, const raft::Server& server, Duration now) {
  const Peer* peer = peers.find(server.node_name);
  std::string text = server.node_name + " (" + server.address + ") ";
  if (peer == nullptr) return text + "has not been seen since this server started";
  if (peer->is_alive())
    return text + (peer->cluster_id.empty() ? "is running without its data" : "is unresponsive");
  const Duration gone = now - peer->gone_since;
  text += peer->status == gossip::MemberStatus::Failed ? "was marked as failed " : "shut down ";
  return text + format_duration(gone - gone % seconds(1)) + " ago";
}

}  // namespace

std::string why_no_leader(const raft::Status& status, const PeerTable& peers,
                          const std::string& own_name, Duration now) {
  if (status.role == raft::Status::Role::Outside) {
    const bool is_alone = peers.alive_servers().size() <= 1;
    return std::string(
               "no leader: this server has not joined a cluster yet, so it has no quorum. ") +
           (is_alone
                ? "It sees no other servers. Start them with `dkron agent --server`, and check "
                  "retry-join and the gossip port. Only a single-server cluster needs "
                  "--bootstrap-expect=1"
                : "It is waiting for bootstrap-expect servers, or for a leader to add it. Check "
                  "the other servers with `dkron raft list-peers`");
  }
  if (status.configuration.empty()) {
    return "no leader: this server is waiting for the leader's log and cannot tell whether quorum "
           "is lost. Check another server with `dkron raft list-peers`";
  }
  const bool is_listed =
      std::any_of(status.configuration.begin(), status.configuration.end(),
                  [&own_name](const raft::Server& s) { return s.node_name == own_name; });
  if (!is_listed)
    return "no leader: this server was removed from the Raft configuration and cannot tell whether "
           "quorum is lost. Check another server with `dkron raft list-peers`";
  const Voters voters = count_voters(status, peers, own_name);
  if (voters.have_majority()) {
    return "no leader: quorum is available (" + describe(voters) +
           ") and an election is in progress, unless servers have just failed. Check again in 10 "
           "seconds with `dkron raft list-peers`";
  }
  std::string missing;
  for (const raft::Server& server : voters.missing) {
    missing += (missing.empty() ? "" : ", ") + gone_text(peers, server, now);
  }
  return "no leader: quorum lost (" + describe(voters) + "): " + missing +
         ". Start the missing servers, or run `dkron recover` if they are permanently lost";
}

Leaderless::Leaderless(Services services)
    : services_(std::move(services)), timer_(services_.loop.make_timer()) {}

void Leaderless::start() {
  since_ = services_.clock.steady();
  look();
}

void Leaderless::look() {
  timer_->start(kLookEvery, [this] { look(); });
  const raft::Status status = services_.raft.status();
  const Duration now = services_.clock.steady();
  if (status.has_leader) {
    if (said_at_)
      log::info("dkron: The cluster has a leader again", {{"leader", status.leader_name}});
    since_.reset();
    said_at_.reset();
    is_told_ = false;
    had_leader_ = true;
    return;
  }
  if (!since_) since_ = now;
  if (now - *since_ <= kElectionLimit) return;
  // Also behind a start: all servers may have gone down at once. Who was in no cluster yet misses
  // nobody.
  const bool misses_one = had_leader_ || !status.configuration.empty();
  if (misses_one && now - *since_ >= kTellAfter && services_.on_lasting &&
      !std::exchange(is_told_, true))
    services_.on_lasting(why_no_leader(status, services_.peers, services_.own_name, now));
  const Voters voters = count_voters(status, services_.peers, services_.own_name);
  std::set<std::string> missing;
  for (const raft::Server& server : voters.missing) missing.insert(server.node_name);
  if (said_at_ && now - *said_at_ < kSayEvery && missing == said_missing_) return;
  said_at_ = now;
  said_missing_ = std::move(missing);
  log::warning("dkron: " + why_no_leader(status, services_.peers, services_.own_name, now));
}

bool Leaderless::is_leader_near() const {
  if (services_.raft.status().has_leader || !since_) return true;
  return had_leader_ && services_.clock.steady() - *since_ <= kElectionLimit;
}

std::string Leaderless::why() const {
  return why_no_leader(services_.raft.status(), services_.peers, services_.own_name,
                       services_.clock.steady());
}

}  // namespace dkron::cluster
