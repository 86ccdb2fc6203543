#include "coordination/cluster/regions/region_keeper.h"

#include "core/state/commands.h"
#include "domain/model/rows.h"
#include "lib/base/log.h"

namespace dkron::cluster {
namespace {

// A switch waits for a server with the first, but gives up votes only for servers with the second.
// A cut link is therefore not mistaken for the failure of one server.
constexpr Duration kPresentWithin = seconds(2);
constexpr Duration kRespondingWithin = milliseconds(400);
constexpr Duration kRegionStepRetry = milliseconds(500);
constexpr std::size_t kCommitSamplesLimit = 12'000;

bool is_following(const raft::Server& server, const store::Regions& regions,
                  const raft::Status& status, Duration heard_since) {
  const auto follower = std::ranges::find(status.followers, server.id, &raft::Status::Follower::id);
  if (follower == status.followers.end()) return true;  // The leader itself.
  return follower->heard_at > std::max(heard_since, Duration(0)) &&
         model::get_time(state::listed_server(regions, server.node_name).synced_at()) >=
             model::get_time(regions.updated_at()) - kStandbyLagLimit;
}

bool have_same_servers(const store::Regions& a, const store::Regions& b) {
  return std::ranges::equal(a.servers(), b.servers(), [](const auto& x, const auto& y) {
    return x.name() == y.name() && x.region() == y.region() &&
           x.has_synced_at() == y.has_synced_at();
  });
}

}  // namespace

std::string why_not_standby(const Peer& server, const store::Regions& regions) {
  if (!server.is_passive && !std::ranges::contains(regions.former(), server.region))
    return "it lacks the setting federation-mode: passive";
  std::set<std::string> names{server.region};
  for (const store::Regions::Server& listed : regions.servers()) names.insert(listed.region());
  if (std::ssize(names) > state::kRegionsLimit ||
      regions.servers_size() >= state::kRegionServersLimit)
    return "a cluster can have at most 8 regions and 64 servers";
  return "";
}

std::optional<RegionStep> next_region_step(const store::Regions& regions,
                                           const raft::Status& status, Duration now) {
  using enum RegionStep::Kind;
  const bool is_switching = regions.has_unfinished_switch();
  const std::string& target = is_switching ? regions.unfinished_switch().to() : regions.active();
  std::vector<raft::Server> inside;
  std::vector<raft::Server> outside;  // Only voters.
  for (const raft::Server& server : status.configuration) {
    if (state::listed_server(regions, server.node_name).region() == target) {
      inside.push_back(server);
    } else if (server.is_voter) {
      outside.push_back(server);
    }
  }
  if (outside.empty()) return is_switching ? std::optional(RegionStep{Complete}) : std::nullopt;
  const auto responds = [&](const raft::Server& server) {
    return is_following(server, regions, status, now - kRespondingWithin);
  };
  if (std::ranges::count_if(inside, responds) <= std::ssize(inside) / 2) return std::nullopt;
  for (const raft::Server& server : inside) {
    if (!server.is_voter && is_following(server, regions, status, now - kPresentWithin))
      return RegionStep{Promote, server.node_name};
  }
  // Silent voters go first, so that the others always form a majority. The leader goes last.
  const raft::Server next = std::ranges::min(outside, {}, [&](const raft::Server& server) {
    return std::pair(responds(server), server.node_name == status.leader_name);
  });
  return RegionStep{next.node_name == status.leader_name ? Transfer : Demote, next.node_name};
}

RegionKeeper::RegionKeeper(Services services) : services_(std::move(services)) {}

void RegionKeeper::start() {
  term_.begin();
  progress_ = {};
  // By then the standbys have responded to this leader.
  progress_.next_update_at = services_.clock.steady() + kRespondingWithin;
  tick();
}

void RegionKeeper::stop() {
  term_.end();
}

void RegionKeeper::tick() {
  const store::Regions& stored = services_.peers.regions();
  const bool has_standby = state::has_standby(stored);
  term_.after(has_standby ? kTick : kHeartbeat, [this] { tick(); });
  const raft::Status status = services_.raft.status();
  if (status.role != raft::Status::Role::Leader) return;
  auto& commits = progress_.commits;
  if (!has_standby) commits.clear();
  commits[status.commit_index] = services_.clock.wall();
  if (commits.size() > kCommitSamplesLimit) commits.erase(commits.begin());

  const store::Regions observed = observe(status);
  // A cluster that has never had a standby stores nothing.
  if (stored.active().empty() && observed.servers_size() == std::ssize(status.configuration))
    return;
  const Duration now = services_.clock.steady();
  if (now < progress_.next_step_at) return;
  const auto step = progress_.is_changing ? std::nullopt : next_region_step(observed, status, now);
  const bool completes = step && step->kind == RegionStep::Kind::Complete;
  if (completes || !have_same_servers(stored, observed) ||
      (has_standby && now >= progress_.next_update_at))
    update(observed, completes);
  if (step && !completes) perform(*step);
}

store::Regions RegionKeeper::observe(const raft::Status& status) const {
  const PeerTable& peers = services_.peers;
  store::Regions regions = peers.regions();
  regions.clear_servers();
  model::set_time(regions.mutable_updated_at(), services_.clock.wall());
  for (const raft::Server& member : status.configuration) {
    store::Regions::Server& server = *regions.add_servers();
    server = state::listed_server(peers.regions(), member.node_name);
    server.set_name(member.node_name);
    if (const Peer* peer = peers.find(member.node_name)) server.set_region(peer->region);
    if (server.region().empty()) server.set_region(peers.own_region());
    const auto follower =
        std::ranges::find(status.followers, member.id, &raft::Status::Follower::id);
    const auto lacking = progress_.commits.upper_bound(
        follower == status.followers.end() ? status.commit_index : follower->match_index);
    if (lacking != progress_.commits.begin())
      model::set_time(server.mutable_synced_at(), std::prev(lacking)->second);
  }
  for (const Peer* peer : peers.alive_servers()) {
    if (!peer->is_standby || peer->is_unregistered || peer->is_draining || peer->leaves_for_good ||
        !state::listed_server(regions, peer->name).name().empty() ||
        !why_not_standby(*peer, regions).empty())
      continue;
    store::Regions::Server& server = *regions.add_servers();
    server.set_name(peer->name);
    server.set_region(peer->region);
  }
  return regions;
}

void RegionKeeper::update(const store::Regions& observed, bool completes_switch) {
  if (std::exchange(progress_.is_updating, true)) return;
  progress_.next_update_at = services_.clock.steady() + kHeartbeat;
  store::UpdateRegionsCommand command;
  *command.mutable_now() = observed.updated_at();
  *command.mutable_servers() = observed.servers();
  command.set_leader_region(services_.peers.own_region());
  command.set_completes_switch(completes_switch);
  services_.propose(state::make_command(state::Kind::UpdateRegions, command),
                    term_.guard([this](const auto&) { progress_.is_updating = false; }));
}

// A promotion waits for its server, which may have failed, so it does not hold up other steps.
void RegionKeeper::perform(const RegionStep& step) {
  const bool is_promotion = step.kind == RegionStep::Kind::Promote;
  if (is_promotion && !progress_.promoting.insert(step.server).second) return;
  progress_.is_changing = !is_promotion;
  const auto done =
      term_.guard([this, server = step.server, is_promotion](const Result<void>& result) {
        if (is_promotion) {
          progress_.promoting.erase(server);
        } else {
          progress_.is_changing = false;
        }
        if (result) return;
        progress_.next_step_at = services_.clock.steady() + kRegionStepRetry;
        log::warning("region: A step failed, and will be retried",
                     {{"server", server}, {"error", result.error()}});
      });
  if (step.kind == RegionStep::Kind::Transfer) return services_.transfer_leadership(done);
  log::info(is_promotion ? "region: Promoting a server" : "region: Demoting a server",
            {{"server", step.server}});
  is_promotion ? services_.raft.promote(step.server, done)
               : services_.raft.demote(step.server, done);
}

}  // namespace dkron::cluster
