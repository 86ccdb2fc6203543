#include "coordination/cluster/leaderless.h"

#include <algorithm>

#include "coordination/cluster/health/checks.h"
#include "coordination/cluster/voters.h"
#include "core/state/cluster/regions.h"
#include "lib/base/log.h"
#include "lib/base/text/lists.h"

namespace dkron::cluster {
namespace {

bool runs_with_data(const Peer* peer) {
  return peer != nullptr && peer->is_alive() && peer->is_server && !peer->cluster_id.empty();
}

std::string gone_text(const Leaderless::Services& services, const raft::Server& server) {
  const Peer* peer = services.peers.find(server.node_name);
  std::string text = server.node_name + " (" + server.address + ") ";
  if (peer == nullptr) return text + "has not been seen since this server started";
  if (runs_with_data(peer)) {
    const std::string error = services.rpc_error(server.node_name);
    return text + "is alive in gossip but " +
           (error.empty() ? "unresponsive" : "unreachable (" + error + ")");
  }
  if (peer->is_alive()) return text + "is running without its data";
  const Duration gone = services.clock.steady() - peer->gone_since;
  text += peer->status == gossip::MemberStatus::Failed ? "was marked as failed " : "shut down ";
  return text + format_duration(gone - gone % seconds(1)) + " ago";
}

Finding explain_missing_voters(const Leaderless::Services& services, const Voters& voters) {
  std::string missing;
  bool is_any_running = false;
  bool have_all_left = true;
  for (const raft::Server& server : voters.missing) {
    const Peer* peer = services.peers.find(server.node_name);
    missing += (missing.empty() ? "" : ", ") + gone_text(services, server);
    is_any_running = is_any_running || runs_with_data(peer);
    have_all_left = have_all_left && peer != nullptr && peer->status == gossip::MemberStatus::Left;
  }
  const std::string cause = "no leader: quorum lost (" + describe(voters) + "): " + missing;
  if (is_any_running) return make_finding("voters_unreachable", "", cause);
  const bool sees_others = std::ranges::any_of(services.peers.all(), [&](const auto& entry) {
    return entry.second.is_alive() && entry.first != services.own_name;
  });
  if (sees_others || have_all_left) return make_finding("quorum_lost", "", cause);
  return make_finding("server_isolated", services.own_name,
                      cause +
                          ". This server reaches no other node, so it cannot tell whether they are "
                          "down or it is cut off from a working cluster");
}

// Gossip may show such a voter as alive or as gone, but Raft never hears from it.
std::optional<Finding> explain_outdated_voters(const Leaderless::Services& services,
                                               const raft::Status& status) {
  const Findings outdated = services.outdated_nodes();
  std::vector<std::string> names;
  for (const raft::Server& server : status.configuration) {
    if (server.is_voter && std::ranges::contains(outdated, server.node_name, &Finding::node))
      names.push_back(server.node_name);
  }
  if (names.empty()) return std::nullopt;
  return make_finding(
      "voters_unreachable", "",
      "no leader: this server has no quorum, and these voters run a release that is too old for "
      "it: " +
          joined(names),
      "Upgrade them to this release, remove their max-cluster-version, and check `dkron status` "
      "again. Do not recover the cluster");
}

Finding explain_distant_leader(const std::string& own_name, const raft::Status& status,
                               const Leaderless::Follower& follower) {
  std::string leader = follower.leader_address;
  for (const raft::Server& server : status.configuration) {
    if (server.address == follower.leader_address) leader = server.node_name;
  }
  return make_finding("voters_unreachable", own_name,
                      "no leader: this server is cut off from the leader " + leader + ", which " +
                          follower.name + " still follows, so the cluster has its quorum",
                      "Repair the connection to " + leader +
                          ", and ask that server with `dkron status`. Do not recover the cluster");
}

}  // namespace

Finding Leaderless::finding() const {
  const raft::Status status = services_.raft.status();
  const std::string& name = services_.own_name;
  if (status.role == raft::Status::Role::Outside) {
    const std::string cause =
        "no leader: this server has not joined a cluster yet, so it has no quorum. ";
    if (const Peer* self = services_.peers.find(name); self != nullptr && self->is_passive) {
      return make_finding("no_leader", name,
                          cause + "It is passive, so it waits for a leader to add it",
                          "Check its retry-join, and `dkron status` in the active region");
    }
    for (const Peer* server : services_.peers.alive_servers()) {
      if (!server->is_standby || server->cluster_id.empty()) continue;
      return make_finding(
          "no_leader", name,
          cause + server->name + " belongs to a cluster, but is in region " + server->region,
          "If no leader adds this server, correct its region, or set federation-mode to passive");
    }
    if (services_.peers.alive_servers().size() > 1) {
      return make_finding(
          "no_leader", name,
          cause + "It is waiting for bootstrap-expect servers, or for a leader to add it");
    }
    return make_finding("no_leader", name, cause + "It sees no other servers",
                        "Start them with `dkron agent --server`, and check retry-join and the "
                        "gossip port. Only a single-server cluster needs --bootstrap-expect=1");
  }
  if (std::ranges::count(status.configuration, name, &raft::Server::node_name) == 0) {
    const std::string state = status.configuration.empty()
                                  ? "is waiting for the leader's log"
                                  : "was removed from the Raft configuration";
    return make_finding(
        "no_leader", name,
        "no leader: this server " + state + " and cannot tell whether quorum is lost");
  }
  if (status.has_leader && services_.peers.is_witness(status.leader_name))
    return leading_witness(status.leader_name);
  const store::Regions& regions = services_.peers.regions();
  if (state::is_standby(regions, name) && !regions.has_unfinished_switch()) {
    return make_finding("active_region_unreachable", "",
                        "no leader: this standby has no contact with a leader in region " +
                            regions.active() +
                            ", and cannot tell whether quorum is lost there or the link is cut");
  }
  const Voters voters = count_voters(status, services_.peers, name);
  if (!voters.have_majority()) {
    const std::optional<Finding> outdated = explain_outdated_voters(services_, status);
    return outdated ? *outdated : explain_missing_voters(services_, voters);
  }
  // For a moment after a leader has failed, the others still follow it.
  const bool is_lasting = since_ && services_.clock.steady() - *since_ > kElectionLimit;
  if (const auto follower =
          is_lasting && services_.find_follower ? services_.find_follower() : std::nullopt)
    return explain_distant_leader(name, status, *follower);
  return make_finding("election", "",
                      "no leader: quorum is available (" + describe(voters) +
                          ") and an election is in progress, unless servers have just failed");
}

Leaderless::Leaderless(Services services)
    : services_(std::move(services)), timer_(services_.loop.make_timer()) {}

void Leaderless::start() {
  since_ = services_.clock.steady();
  look();
}

// Only a leader extends the log. A server that installs a snapshot can know its leader for less
// than the time between two looks, because that work makes it miss the heartbeats.
bool Leaderless::has_missed_leader(const raft::Status& status) const {
  return !status.has_leader && seen_log_index_ != 0 && status.last_log_index > seen_log_index_;
}

void Leaderless::look() {
  timer_->start(kLookEvery, [this] { look(); });
  const raft::Status status = services_.raft.status();
  const Duration now = services_.clock.steady();
  if (has_missed_leader(status)) {
    since_ = now;
    had_leader_ = true;
  }
  seen_log_index_ = status.last_log_index;
  if (status.has_leader && !services_.peers.is_witness(status.leader_name)) {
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
    services_.on_lasting(why());
  const Voters voters = count_voters(status, services_.peers, services_.own_name);
  std::set<std::string> missing;
  for (const raft::Server& server : voters.missing) missing.insert(server.node_name);
  const Finding reason = finding();
  if (said_at_ && now - *said_at_ < kSayEvery && missing == said_missing_ &&
      reason.code == said_code_)
    return;
  said_at_ = now;
  said_code_ = reason.code;
  said_missing_ = std::move(missing);
  log::warning("dkron: " + reason.text());
}

bool Leaderless::is_leader_near() const {
  const raft::Status status = services_.raft.status();
  if (status.has_leader || !since_ || has_missed_leader(status)) return true;
  return had_leader_ && services_.clock.steady() - *since_ <= kElectionLimit;
}

}  // namespace dkron::cluster
