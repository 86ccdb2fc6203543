#include "coordination/cluster/peer_table.h"

#include <algorithm>
#include <limits>

#include "coordination/cluster/server_tags.h"
#include "domain/model/unicode.h"
#include "lib/base/log.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/numbers.h"
#include "lib/base/text/saved_text.h"
#include "lib/net/http/http.h"

namespace dkron::cluster {
namespace {

Peer to_peer(const gossip::Member& member, gossip::Tags tags) {
  Peer peer;
  peer.name = member.name;
  peer.status = member.status;
  peer.rpc_address = peer.told_address = tag_of(tags, "rpc_addr");
  peer.is_server = tag_of(tags, "server") == "true";
  peer.is_passive = tags.contains(std::string(kPassiveTag));
  peer.is_witness = peer.is_server && tags.contains(std::string(kWitnessTag));
  peer.leader_priority = leading_number<std::uint32_t>(tag_of(tags, kPriorityTag));
  peer.region = tag_of(tags, "region");
  peer.datacenter = model::to_valid_utf8(tag_of(tags, "dc"));
  peer.journal = leading_number<std::uint64_t>(tag_of(tags, kLedgerTag));
  peer.leaves_for_good = tags.contains(std::string(kLeavingTag));
  peer.is_draining = tags.contains(std::string(kDrainingTag));
  peer.is_stalled = tags.contains(std::string(kStalledTag));
  peer.max_running_jobs = leading_number<std::uint32_t>(tag_of(tags, kMaxJobsTag));
  peer.expect = leading_number<int>(tag_of(tags, "expect"));
  peer.cluster_id = tag_of(tags, kClusterIdTag);
  peer.recovery_epoch = tag_of(tags, kRecoveryEpochTag);
  peer.max_version = max_version_of(tags);
  peer.tags = std::move(tags);
  return peer;
}

struct Wish {
  std::vector<std::pair<std::string, std::string>> tags;
  std::size_t count = std::numeric_limits<std::size_t>::max();
};

Wish read_wish(const model::StringMap& tags) {
  Wish wish;
  for (const auto& [key, value] : tags) {
    const auto filter = model::parse_tag_filter(value);
    if (!filter) {
      log::error("improper cardinality specified for tag " + key + ": " + value);
      wish.count = 0;
      return wish;
    }
    wish.tags.emplace_back(key, filter->value);
    if (filter->count) wish.count = std::min<std::size_t>(wish.count, *filter->count);
  }
  return wish;
}

// The original writes the names of a file's tags in lower case, and jobs that were made for it have
// them so; here a node keeps its own writing.
gossip::Tags::const_iterator find_tag(const gossip::Tags& tags, const std::string& name) {
  const auto exact = tags.find(name);
  if (exact != tags.end()) return exact;
  return std::ranges::find_if(
      tags, [&](const auto& tag) { return net::is_same_header(tag.first, name); });
}

bool has_tags(const Peer& peer, const Wish& wish) {
  if (peer.is_unregistered || peer.is_witness) return false;
  return std::all_of(wish.tags.begin(), wish.tags.end(), [&peer](const auto& tag) {
    const auto own = find_tag(peer.tags, tag.first);
    return own != peer.tags.end() && own->second == tag.second;
  });
}

bool matches(const Peer& peer, const Wish& wish) {
  return !peer.is_standby && has_tags(peer, wish);
}

bool takes_runs(const Peer& peer) {
  return peer.is_alive() && !peer.is_draining && !peer.rpc_address.empty();
}

bool supports(const Peer& peer, const needs::Needs& needs, const ExecutorNeed& executor) {
  return needs::are_met(needs, needs::Strength::Required, peer.program()) &&
         peer.allows(executor.name) && peer.may_have(executor);
}

bool is_older(const Peer& peer) {
  if (!peer.has_journal()) return !peer.is_server;
  return !peer.program().is_outdated() && peer.max_version < state::kMaxClusterVersion;
}

bool is_listed(const std::string& list, std::string_view name) {
  return ("," + list + ",").find("," + std::string(name) + ",") != std::string::npos;
}

std::string why_excluded(const Peer& peer, const Wish& wish, bool is_drained,
                         const ExecutorNeed& executor, const needs::Needs& needs) {
  if (peer.is_unregistered) return "is not registered";
  if (peer.is_witness) return "is a witness";
  if (peer.is_standby) return "is in region " + go::quote(peer.region) + ", which is not active";
  for (const auto& [name, wanted] : wish.tags) {
    const auto own = find_tag(peer.tags, name);
    if (own == peer.tags.end()) return "has no tag " + go::quote(name);
    if (own->second != wanted)
      return "has " + go::quote(name + "=" + own->second) + ", not " + go::quote(wanted);
  }
  const std::string quoted = go::quote(executor.name.substr(0, 64));
  if (!peer.allows(executor.name))
    return "does not allow the executor " + quoted + " (executors-allow)";
  if (executor.is_plugin && !peer.may_have(executor)) {
    return (executor.is_built_in ? "is not set up for the executor " : "has no executor plugin ") +
           quoted;
  }
  if (!peer.is_alive()) return "is not alive";
  if (peer.is_draining) return "is shutting down";
  if (is_drained) return "is drained";
  if (peer.rpc_address.empty()) return "has no RPC address";
  if (std::string why = needs::why_unfit(needs, peer.program()); !why.empty()) return why;
  return "belongs to a Dkron 4 cluster";
}

// "a, b and 3 more: each REASON; c REASON"
std::string list_by_reason(const std::map<std::string, std::vector<std::string>>& nodes) {
  constexpr std::size_t kNamesShown = 5;
  constexpr std::size_t kTextLimitBytes = 1'500;
  std::string text;
  for (const auto& [reason, names] : nodes) {
    if (!text.empty()) text += "; ";
    if (text.size() > kTextLimitBytes) return text + "and more";
    for (std::size_t i = 0; i < std::min(names.size(), kNamesShown); ++i)
      text += (i == 0 ? "" : ", ") + escape_control_characters(names[i]);
    if (names.size() > kNamesShown)
      text += " and " + std::to_string(names.size() - kNamesShown) + " more";
    text += (names.size() == 1 ? " " : ": each ") + reason;
  }
  return text;
}

}  // namespace

std::string tag_of(const gossip::Tags& tags, std::string_view key) {
  const auto found = tags.find(std::string(key));
  return found == tags.end() ? std::string() : found->second;
}

state::ClusterVersion max_version_of(const gossip::Tags& tags) {
  return std::max(leading_number<state::ClusterVersion>(tag_of(tags, kMaxVersionTag)),
                  state::kFirstClusterVersion);
}

bool Peer::allows(std::string_view executor) const {
  const auto allowed = tags.find(std::string(kExecutorsTag));
  if (allowed == tags.end()) return true;
  return allowed->second != "none" && is_listed(allowed->second, executor);
}

bool Peer::may_have(const ExecutorNeed& executor) const {
  if (!has_journal() || !executor.is_plugin) return true;
  const std::string plugins = tag_of(tags, kPluginsTag);
  return plugins == "*" || is_listed(plugins, executor.name);
}

void PeerTable::erase(const std::string& name) {
  peers_.erase(name);
  const std::lock_guard lock(hosts_mutex_);
  plugin_hosts_.erase(name);
}

bool PeerTable::knows_plugin(std::string_view name) const {
  const std::lock_guard lock(hosts_mutex_);
  return std::ranges::any_of(plugin_hosts_, [name](const auto& host) {
    return is_listed(tag_of(host.second.tags, kPluginsTag), name);
  });
}

bool PeerTable::has_plugin(const model::StringMap& tags, std::string_view name) const {
  const Wish wish = read_wish(tags);
  const std::lock_guard lock(hosts_mutex_);
  return std::ranges::any_of(plugin_hosts_, [&](const auto& host) {
    const Peer& peer = host.second;
    return peer.is_alive() && peer.may_have({.name = name, .is_plugin = true}) &&
           matches(peer, wish);
  });
}

bool PeerTable::has_limited_node(const model::StringMap& tags) const {
  return std::ranges::any_of(peers_, [&tags](const auto& entry) {
    const Peer& peer = entry.second;
    return peer.max_running_jobs != 0 && peer.is_alive() && matches(peer, read_wish(tags));
  });
}

std::map<needs::Program, std::string> PeerTable::find_older_nodes(
    const model::StringMap& tags) const {
  const Wish wish = read_wish(tags);
  std::map<needs::Program, std::string> nodes;
  const std::lock_guard lock(hosts_mutex_);
  for (const auto& [name, peer] : plugin_hosts_) {
    if (is_older(peer) && peer.is_alive() && matches(peer, wish))
      nodes.try_emplace(peer.program(), name);
  }
  return nodes;
}

void PeerTable::apply(const gossip::MemberEvent& event) {
  for (const gossip::Member& member : event.members) {
    if (event.type == gossip::MemberEvent::Type::Reap) {
      on_change();
      erase(member.name);
      outsiders_.erase(member.name);
      empty_servers_.erase(member.name);
    } else {
      apply(member);
    }
  }
}

void PeerTable::apply(const gossip::Member& member) {
  on_change();
  empty_servers_.erase(member.name);
  gossip::Tags tags = reveal_server(member.tags());
  const Admission admission = admit_ ? admit_(member.name, &tags) : Admission::Admitted;
  if (admission == Admission::Removed) {
    erase(member.name);
    outsiders_[member.name] = "was removed";
    return;
  }
  Peer peer = to_peer(member, std::move(tags));
  const std::string role = tag_of(peer.tags, "role");
  if (peer.is_server && peer.is_alive() && peer.has_journal() && peer.cluster_id.empty())
    empty_servers_[member.name] = peer;
  // Gossip refuses the members of other clusters, so one with a cluster ID is ours.
  const bool is_in_cluster = known_regions_.contains(peer.region) ||
                             (((peer.is_server && peer.is_passive) || !peer.cluster_id.empty()) &&
                              !peer.region.empty() && model::is_valid_utf8(peer.region));
  // A name that is no text could not be stored with a run.
  if (role != "dkron" || !is_in_cluster || !model::is_valid_utf8(member.name)) {
    erase(member.name);
    outsiders_[member.name] =
        role != "dkron"  ? "has the role " + go::quote(role) + ", not \"dkron\""
        : !is_in_cluster ? "is in region " + go::quote(peer.region) +
                               ", not in the leader's region " + go::quote(running_region_)
                         : "has a name that is not valid UTF-8";
    return;
  }
  outsiders_.erase(member.name);
  peer.is_standby = peer.region != running_region_;
  peer.is_unregistered = admission == Admission::Unregistered;
  const Peer* before = find(member.name);
  peer.first_seen = before != nullptr ? before->first_seen : clock_.steady();
  if (before != nullptr && before->told_address == peer.told_address)
    peer.rpc_address = before->rpc_address;
  if (!peer.is_alive()) {
    const bool was_gone = before != nullptr && !before->is_alive();
    peer.gone_since = was_gone ? before->gone_since : clock_.steady();
  }
  {
    const std::lock_guard lock(hosts_mutex_);
    plugin_hosts_.erase(member.name);
    if (is_older(peer) || peer.tags.contains(std::string(kPluginsTag)))
      plugin_hosts_[member.name] = peer;
  }
  peers_[member.name] = std::move(peer);
}

void PeerTable::heard_from(const std::string& name, const std::string& rpc_address) {
  const auto found = peers_.find(name);
  if (found == peers_.end() || found->second.rpc_address == rpc_address) return;
  on_change();
  found->second.rpc_address = rpc_address;
}

bool PeerTable::set_regions(const store::Regions& regions) {
  regions_ = regions;
  // During a switch, a leader uses the nodes that it can reach even if the link is cut.
  const std::string& running =
      regions.active().empty() || regions.has_unfinished_switch() ? region_ : regions.active();
  if (std::exchange(running_region_, running) != running) {
    on_change();
    const std::lock_guard lock(hosts_mutex_);
    for (auto* table : {&peers_, &plugin_hosts_}) {
      for (auto& [name, peer] : *table) peer.is_standby = peer.region != running;
    }
  }
  std::set<std::string> known(regions.former().begin(), regions.former().end());
  known.insert(region_);
  for (const store::Regions::Server& server : regions.servers()) known.insert(server.region());
  return std::exchange(known_regions_, known) != known;
}

bool PeerTable::can_run_in(const std::string& region, const model::StringMap& tags,
                           const needs::Needs& needs, const ExecutorNeed& executor) const {
  const Wish wish = read_wish(tags);
  return wish.count > 0 && std::ranges::any_of(peers_, [&](const auto& entry) {
           const Peer& peer = entry.second;
           return peer.region == region && takes_runs(peer) && has_tags(peer, wish) &&
                  !is_drained(peer.name) && supports(peer, needs, executor);
         });
}

void PeerTable::set_drained(std::set<std::string> names) {
  on_change();
  drained_ = std::move(names);
}

bool PeerTable::matches_drained_node(const std::optional<model::StringMap>& tags) const {
  return (tags ? match_of(*tags) : match_of({})).has_drained;
}

const std::string& PeerTable::explain_no_match(const model::StringMap& tags,
                                               const ExecutorNeed& executor,
                                               const needs::Needs& needs) const {
  std::string& explanation = match_of(tags).explanations[{std::string(executor.name), needs}];
  if (!explanation.empty()) return explanation;
  const Wish wish = read_wish(tags);
  if (wish.count == 0) return explanation = "a tag of the job asks for 0 nodes";
  std::map<std::string, std::vector<std::string>> nodes;
  for (const auto& [name, peer] : peers_)
    nodes[why_excluded(peer, wish, is_drained(name), executor, needs)].push_back(name);
  for (const auto& [name, reason] : outsiders_) nodes[reason].push_back(name);
  return explanation = list_by_reason(nodes);
}

void PeerTable::on_change() {
  ++revision_;
  matches_.clear();
}

const Peer* PeerTable::find(const std::string& name) const {
  const auto found = peers_.find(name);
  return found == peers_.end() ? nullptr : &found->second;
}

bool PeerTable::is_alive(const std::string& name) const {
  const Peer* peer = find(name);
  return peer != nullptr && peer->is_alive();
}

bool PeerTable::is_alive_server(const std::string& name) const {
  return is_alive(name) && find(name)->is_server;
}

std::string PeerTable::rpc_address(const std::string& name,
                                   const std::string& known_address) const {
  const Peer* peer = find(name);
  return peer != nullptr && !peer->rpc_address.empty() ? peer->rpc_address : known_address;
}

bool PeerTable::is_first_server(const std::string& name) const {
  return std::ranges::all_of(nearest_servers(), [&](const Peer* server) {
    return std::pair(is_witness(name), name) <= std::pair(server->is_witness, server->name);
  });
}

bool PeerTable::has_epoch(std::uint64_t recovery_epoch) const {
  return std::ranges::any_of(alive_servers(), [recovery_epoch](const Peer* peer) {
    return leading_number(peer->recovery_epoch) >= recovery_epoch;
  });
}

std::vector<const Peer*> PeerTable::alive_servers() const {
  std::vector<const Peer*> servers;
  for (const auto& [name, peer] : peers_) {
    if (peer.is_server && peer.is_alive() && !peer.rpc_address.empty()) servers.push_back(&peer);
  }
  return servers;
}

std::vector<const Peer*> PeerTable::nearest_servers() const {
  std::vector<const Peer*> servers = alive_servers();
  if (std::ranges::count(servers, region_, &Peer::region) > 0)
    std::erase_if(servers, [this](const Peer* peer) { return peer->region != region_; });
  return servers;
}

std::optional<Duration> PeerTable::dkron4_cluster_since() const {
  std::optional<Duration> since;
  for (const Peer* peer : alive_servers()) {
    if (peer->is_dkron4_server())
      since = std::min(since.value_or(peer->first_seen), peer->first_seen);
  }
  return since;
}

PeerTable::Match& PeerTable::match_of(const model::StringMap& tags) const {
  if (const auto kept = matches_.find(tags); kept != matches_.end()) return kept->second;
  if (matches_.size() == kKeptMatches) matches_.clear();
  const Wish wish = read_wish(tags);
  Match& match = matches_[tags];
  const std::optional<Duration> merged_at = dkron4_cluster_since();
  for (const auto& [name, peer] : peers_) {
    // A Dkron 4 node that appeared with Dkron 4 servers belongs to their cluster.
    if (merged_at && !peer.has_journal() && peer.first_seen + kMergeWindow >= *merged_at) continue;
    if (!takes_runs(peer) || !matches(peer, wish)) continue;
    if (is_drained(name)) {
      match.has_drained = wish.count > 0;
    } else {
      match.peers.push_back(&peer);
    }
  }
  match.count = std::min(wish.count, match.peers.size());
  return match;
}

std::vector<const Peer*> PeerTable::select_absent(const model::StringMap& tags,
                                                  const needs::Needs& needs,
                                                  const ExecutorNeed& executor) const {
  const Wish wish = read_wish(tags);
  std::vector<const Peer*> absent;
  for (const auto& [name, peer] : peers_) {
    if (!peer.is_alive() && peer.has_journal() && !is_drained(name) && matches(peer, wish) &&
        supports(peer, needs, executor))
      absent.push_back(&peer);
  }
  std::ranges::stable_sort(absent, std::greater<>(), &Peer::gone_since);
  absent.resize(std::min(absent.size(), wish.count));
  return absent;
}

// Fisher and Yates' shuffle, broken off when it has brought up enough that are ready.
std::vector<std::string> PeerTable::select(
    const std::optional<model::StringMap>& tags, Random& random,
    const std::function<Fitness(const std::string&)>& fitness_of, const needs::Needs& needs,
    const ExecutorNeed& executor) const {
  auto& [peers, count, has_drained, explanations] = tags ? match_of(*tags) : match_of({});
  std::map<Fitness, std::vector<const Peer*>> drawn;
  for (std::size_t i = 0; i < peers.size() && drawn[Fitness::Ready].size() < count; ++i) {
    if (count < peers.size()) std::swap(peers[i], peers[i + random.below(peers.size() - i)]);
    if (!supports(*peers[i], needs, executor)) continue;
    Fitness fitness = fitness_of ? fitness_of(peers[i]->name) : Fitness::Ready;
    if (!needs::are_met(needs, needs::Strength::Preferred, peers[i]->program()))
      fitness = std::max(fitness, Fitness::Behind);
    drawn[peers[i]->is_stalled ? Fitness::Stuck : fitness].push_back(peers[i]);
  }
  std::vector<std::string> names;
  for (const auto& [fitness, equals] : drawn) {
    for (const Peer* peer : equals) {
      if (names.size() < count) names.push_back(peer->name);
    }
  }
  return names;
}

}  // namespace dkron::cluster
