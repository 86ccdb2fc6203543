#include "coordination/cluster/group_keeper.h"

#include <algorithm>

#include "coordination/cluster/bootstrap_relay.h"
#include "coordination/cluster/voters.h"
#include "core/state/cluster/regions.h"
#include "lib/base/log.h"

namespace dkron::cluster {
namespace {

using Kind = GroupStep::Kind;

std::string_view word(Kind kind) {
  switch (kind) {
    case Kind::Remove:
    case Kind::RemoveEmpty: return "remove";
    case Kind::Adopt: return "adopt";
    case Kind::Add: return "add";
    case Kind::Promote: return "promote";
  }
  return "";
}

const raft::Server* find_server(const raft::Status& status, const std::string& name) {
  for (const raft::Server& server : status.configuration) {
    if (server.node_name == name) return &server;
  }
  return nullptr;
}

// True for a server that was rebuilt under a new name on the address of `old`.
bool takes_address_of(const GroupView& view, const Peer& peer, const raft::Server& old) {
  return find_server(view.raft, peer.name) == nullptr && peer.has_journal() &&
         (peer.cluster_id.empty() || peer.cluster_id == view.cluster_id) &&
         peer.rpc_address == view.peers.rpc_address(old.node_name, old.address);
}

// Why an unreachable server is no longer expected back. Empty while it is.
std::string why_dead(const GroupView& view, const raft::Server& server, Duration since) {
  for (const Peer* peer : view.peers.alive_servers()) {
    if (takes_address_of(view, *peer, server)) return peer->name + " has taken its address";
  }
  if (view.dead_server_limit == Duration(0) ||
      state::is_standby(view.peers.regions(), server.node_name))
    return "";
  if (view.replaced.contains(server.node_name)) return "a new server has replaced it";
  if (view.now - since < view.dead_server_limit) return "";
  return "it has been unreachable for " + format_duration(view.now - since);
}

std::optional<GroupStep> removal(const GroupView& view, const raft::Server& server) {
  if (server.node_name == view.own_name) return std::nullopt;
  const Peer* peer = view.peers.find(server.node_name);
  GroupStep step{Kind::Remove, server.node_name, {}, server.id, {}};
  if (view.peers.is_alive_server(server.node_name)) {
    if (!peer->cluster_id.empty() || !peer->has_journal()) return std::nullopt;
    if (view.bootstrapping.contains(server.node_name)) return std::nullopt;
    step.kind = Kind::RemoveEmpty;
    step.address = peer->rpc_address;
    step.reason = "it restarted without its data";
    return step;
  }
  if (peer != nullptr && peer->leaves_for_good) {
    step.reason = "it left the cluster";
    return step;
  }
  const Duration since = peer != nullptr && !peer->is_alive()
                             ? peer->gone_since
                             : view.missed_since.at(server.node_name);
  step.reason = why_dead(view, server, since);
  if (step.reason.empty()) return std::nullopt;
  // The servers that are alive must be able to decide alone once it is out.
  const Voters rest = count_voters(view.raft, view.peers, view.own_name, server.node_name);
  if (server.is_voter && !(rest.have_majority() && check_can_lead(rest))) return std::nullopt;
  return step;
}

std::optional<GroupStep> admission(const GroupView& view, const Peer& peer) {
  if (peer.name == view.own_name || !peer.has_journal() || peer.is_unregistered)
    return std::nullopt;
  if (peer.max_version < view.required_version) return std::nullopt;
  if (peer.is_draining || peer.leaves_for_good) return std::nullopt;  // It is about to go.
  // RegionKeeper decides which servers of other regions may join, and who votes during a switch.
  const bool is_standby = state::is_standby(view.peers.regions(), peer.name);
  if (peer.is_standby && !is_standby) return std::nullopt;
  // Otherwise one machine would count as two voters.
  for (const raft::Server& old : view.raft.configuration) {
    if (takes_address_of(view, peer, old)) return std::nullopt;
  }
  const raft::Server* known = find_server(view.raft, peer.name);
  if (peer.cluster_id.empty()) {
    if (known != nullptr) return std::nullopt;  // Removed first.
    return GroupStep{Kind::Adopt, peer.name, peer.rpc_address, 0, {}};
  }
  const bool is_ours =
      peer.cluster_id == view.cluster_id && peer.recovery_epoch == view.recovery_epoch;
  if (!is_ours) return std::nullopt;
  if (known == nullptr) return GroupStep{Kind::Add, peer.name, peer.rpc_address, 0, {}};
  if (!known->is_voter && !is_standby)
    return GroupStep{Kind::Promote, peer.name, {}, known->id, {}};
  return std::nullopt;
}

}  // namespace

std::optional<GroupStep> next_step(const GroupView& view,
                                   const std::function<bool(const std::string&)>& skip) {
  for (const raft::Server& server : view.raft.configuration) {
    if (skip(server.node_name)) continue;
    if (auto step = removal(view, server)) return step;
  }
  for (const Peer* peer : view.peers.alive_servers()) {
    if (skip(peer->name)) continue;
    if (auto step = admission(view, *peer)) return step;
  }
  return std::nullopt;
}

GroupKeeper::GroupKeeper(Services services) : services_(std::move(services)) {}

void GroupKeeper::start() {
  term_.begin();
  look();
}

void GroupKeeper::stop() {
  term_.end();
  under_way_.clear();
  pauses_.clear();
}

void GroupKeeper::look() {
  const raft::Status status = services_.raft.status();
  const Duration now = services_.clock.steady();
  note_missing(status, now);
  note_removed(status, now);
  auto replaced = replacements_.update(count_voters(status, services_.peers, services_.own_name),
                                       status.configuration_index, now);
  if (!term_.is_active()) return;
  // A pending removal is not in the counts yet, and one new server must replace only one voter.
  if (!under_way_.empty()) replaced.clear();
  report_strangers();
  const raft::Identity identity = services_.raft.identity();
  const GroupView view{status,
                       services_.peers,
                       services_.own_name,
                       std::to_string(identity.cluster_id),
                       identity.recovery_epoch == 0 ? "" : std::to_string(identity.recovery_epoch),
                       now,
                       missed_since_,
                       services_.dead_server_limit,
                       services_.required_version(),
                       std::move(replaced),
                       unsettled_voters(identity)};
  const auto step = next_step(view, [this, now](const std::string& name) {
    const auto pause = pauses_.find(name);
    return under_way_.contains(name) || exiting_since_.contains(name) ||
           (pause != pauses_.end() && pause->second.until > now);
  });
  look_later(step ? Duration(0) : kLookEvery);
  if (step) perform(*step);
}

void GroupKeeper::note_missing(const raft::Status& status, Duration now) {
  const auto before = std::exchange(missed_since_, {});
  for (const raft::Server& server : status.configuration) {
    const std::string& name = server.node_name;
    if (!services_.peers.is_alive_server(name))
      missed_since_[name] = before.contains(name) ? before.at(name) : now;
  }
}

void GroupKeeper::note_removed(const raft::Status& status, Duration now) {
  for (const raft::Server& server : std::exchange(last_configuration_, status.configuration))
    exiting_since_.emplace(server.node_name, now);
  std::erase_if(exiting_since_, [&](const auto& entry) {
    const auto& [name, since] = entry;
    return find_server(status, name) != nullptr || now - since >= kExitTimeout ||
           !services_.peers.is_alive_server(name) || services_.peers.find(name)->cluster_id.empty();
  });
}

void GroupKeeper::look_later(Duration delay) {
  term_.after(delay, [this] { look(); });
}

void GroupKeeper::perform(const GroupStep& step) {
  under_way_.insert(step.server);
  auto done = term_.guard([this, step](const Result<void>& result) { on_done(step, result); });
  switch (step.kind) {
    case Kind::Remove: return remove(step, done);
    case Kind::RemoveEmpty: return remove_if_empty(step, done);
    case Kind::Adopt: {
      const raft::Identity identity = services_.raft.identity();
      services_.client.adopt(step.address,
                             {identity.cluster_id, identity.recovery_epoch, services_.own_name},
                             std::move(done));
      return;
    }
    case Kind::Add:
      log::info("dkron: Adding server to the Raft configuration",
                {{"server", step.server}, {"address", step.address}});
      services_.raft.add_server(step.server, step.address, std::move(done));
      return;
    case Kind::Promote: services_.raft.promote(step.server, std::move(done)); return;
  }
}

void GroupKeeper::remove(const GroupStep& step, const rpc::OnDone& done) {
  log::info("dkron: removing server by ID", {{"server", step.server}, {"reason", step.reason}});
  services_.raft.remove_server(step.id, done);
}

void GroupKeeper::remove_if_empty(const GroupStep& step, const rpc::OnDone& done) {
  services_.client.standing(step.address, {},
                            term_.guard([this, step, done](const Result<rpc::Standing>& answer) {
                              if (!answer) return done(fail(answer.error()));
                              if (answer->cluster_id == 0) return remove(step, done);
                              done({});  // Its new tags are on their way.
                            }));
}

void GroupKeeper::on_done(const GroupStep& step, const Result<void>& done) {
  under_way_.erase(step.server);
  if (done) {
    if (step.kind == Kind::Promote)
      log::info("dkron: Promoted server to voter", {{"server", step.server}});
    // Such a server tells by its tags what it is now; the next step follows from that.
    if (step.kind == Kind::Adopt || step.kind == Kind::RemoveEmpty) {
      pauses_[step.server] = {services_.clock.steady() + kAgain, kAgain};
    } else {
      pauses_.erase(step.server);
    }
  } else {
    Pause& pause = pauses_[step.server];
    pause.length = pause.length == Duration(0) ? kAgain : std::min(pause.length * 2, kAgainLimit);
    pause.until = services_.clock.steady() + pause.length;
    log::warning(
        "dkron: failed to reconcile",
        {{"step", std::string(word(step.kind))}, {"server", step.server}, {"error", done.error()}});
  }
  // Not on this stack: the outcome may have come at once.
  look_later(done ? Duration(0) : kAgain);
}

// Dkron 4 servers speak another Raft protocol, so they never join the Raft configuration.
void GroupKeeper::report_strangers() {
  for (const Peer* peer : services_.peers.alive_servers()) {
    if (peer->has_journal() || !strangers_.insert(peer->name).second) continue;
    log::warning(
        "dkron: A Dkron 4 server is in the gossip pool. No runs are dispatched to it or to the "
        "Dkron 4 agents that appeared with it. Give the two clusters different encrypt keys",
        {{"server", peer->name}, {"address", peer->rpc_address}});
  }
}

}  // namespace dkron::cluster
