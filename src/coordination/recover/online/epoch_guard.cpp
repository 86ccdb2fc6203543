#include "coordination/recover/online/epoch_guard.h"

#include <algorithm>
#include <utility>

#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/log.h"

namespace dkron::recover {

bool is_follower_of(const store::Recovery& recovery, const rpc::Standing& server) {
  return server.recovery_epoch == recovery.old_epoch() &&
         std::ranges::any_of(recovery.followers(), [&server](const auto& follower) {
           return follower.name() == server.node_name &&
                  rpc::LogEnd{follower.last_index(), follower.last_term()}.is_of(server);
         });
}

EpochGuard::EpochGuard(Services services)
    : services_(std::move(services)),
      watch_({services_.loop, services_.clock, services_.client, [this] { return standing(); },
              [this] { return addresses_to_probe(); },
              [this](const rpc::Standing& later) {
                services_.on_transition(transition_for(standing(), later, services_.clock.wall()));
              },
              [this](const std::string& address, const Result<rpc::Standing>& response) {
                report_unverified(address, response);
                if (response) note_if_following(*response);
                if (response) record_if_fenced(*response);
                forget_if_replaced(address, response);
              }}) {}

Result<void> EpochGuard::open() {
  if (auto read = read_history(); !read) return read;
  const Path raft_directory = services_.data_directory / "raft";
  auto excluded = read_left_behind(raft_directory);
  if (!excluded) return fail(excluded.error());
  excluded_ = excluded->servers;
  if (std::exchange(excluded->is_final, true)) return {};
  return note_left_behind(raft_directory, *excluded);
}

// A recovery overrules consensus, so it is logged at every start for as long as the cluster lives.
Result<void> EpochGuard::read_history() {
  auto recoveries = state::read_recoveries(services_.store.reader());
  if (!recoveries) return fail(recoveries.error());
  recoveries_ = std::move(*recoveries);
  for (const std::string& sentence : history()) log::info("dkron: " + sentence);
  return {};
}

// A fenced server may have been recovered since, which would supersede this one.
std::vector<std::string> EpochGuard::known_addresses() const {
  std::vector<std::string> known;
  for (const raft::Server& server : standing().servers) known.push_back(server.address);
  for (const store::FencedServer& server : fenced_servers()) known.push_back(server.address());
  return known;
}

void EpochGuard::start() {
  watch_.start([this] { return known_addresses(); });
}

std::set<std::string> EpochGuard::lost_servers() const {
  std::set<std::string> names;
  if (recoveries_.list().empty()) return names;
  for (const raft::Server& server : excluded_) names.insert(server.node_name);
  for (const auto& follower : recoveries_.list().rbegin()->followers())
    names.erase(follower.name());
  return names;
}

std::vector<std::string> EpochGuard::history() const {
  std::vector<std::string> sentences;
  for (const store::Recovery& recovery : recoveries_.list())
    sentences.push_back(state::describe(recovery));
  return sentences;
}

Instant EpochGuard::last_recovery() const {
  return recoveries_.list().empty() ? Instant()
                                    : model::get_time(recoveries_.list().rbegin()->at());
}

void EpochGuard::on_change(const state::StateReplaced&) {
  if (auto read = read_history(); !read) services_.on_fatal(read.error());
}

void EpochGuard::on_raft_change() {
  const auto voters =
      std::ranges::count_if(services_.raft.status().configuration, &raft::Server::is_voter);
  if (voters <= 1 || std::exchange(has_other_voters_, true)) return;
  services_.workers.try_post(
      [raft_directory = services_.data_directory / "raft"] { forget_left_behind(raft_directory); });
}

void EpochGuard::on_later_epoch(const std::string& member, const std::string& rpc_address) {
  if (rpc_address.empty()) return;
  if (claims_.size() < EpochWatch::kOpenProbesLimit) claims_[rpc_address] = member;
  watch_.on_hint(rpc_address);
}

void EpochGuard::report_unverified(const std::string& address,
                                   const Result<rpc::Standing>& response) {
  const auto claim = claims_.extract(address);
  if (claim.empty()) return;
  log::warning(
      "agent: Could not verify the member's newer recovery epoch",
      {{"member", claim.mapped()},
       {"address", address},
       {"reason", response ? "its response does not match its tags" : response.error().message}});
}

rpc::Standing EpochGuard::standing() const {
  const raft::Status status = services_.raft.status();
  const raft::Identity identity = services_.raft.identity();
  rpc::Standing standing;
  standing.node_name = identity.node_name;
  if (!recoveries_.list().empty()) standing.digest = recoveries_.list().rbegin()->digest();
  standing.last_term = status.term;
  standing.last_index = status.last_log_index;
  standing.log_term = status.last_log_term;
  standing.cluster_id = identity.cluster_id;
  standing.recovery_epoch = identity.recovery_epoch;
  standing.has_leader = status.has_leader;
  standing.address = services_.rpc_address;
  standing.gossip_address = services_.gossip_address;
  standing.servers = status.configuration;
  for (raft::Server& server : standing.servers) {
    const bool is_self = server.node_name == identity.node_name;
    server.address = is_self ? services_.rpc_address : services_.address_of(server);
    if (status.has_leader && server.node_name == status.leader_name)
      standing.leader_address = server.address;
  }
  return standing;
}

rpc::Standing EpochGuard::on_standing(const rpc::Standing& other) {
  watch_.on_request(other);
  record_if_fenced(other);
  rpc::Standing own = standing();
  own.resets_asker = resets(other);
  return own;
}

// A live member of the same epoch needs no request while there is a leader: gossip would report
// new tags.
std::vector<std::string> EpochGuard::addresses_to_probe() const {
  const rpc::Standing own = standing();
  std::vector<std::string> addresses;
  for (const raft::Server& server : own.servers) {
    if (!own.has_leader || !services_.is_alive(server.node_name))
      addresses.push_back(server.address);
  }
  for (const raft::Server& server : excluded_) {
    if (!std::ranges::contains(own.servers, server.address, &raft::Server::address))
      addresses.push_back(server.address);
  }
  if (own.recovery_epoch == 0) return addresses;
  for (const raft::Server& server : services_.rejected_members())
    addresses.push_back(server.address);
  for (const store::FencedServer& server : fenced_servers()) addresses.push_back(server.address());
  return addresses;
}

// The leader itself is not of interest here: a server that reaches it soon follows it.
void EpochGuard::note_if_following(const rpc::Standing& other) {
  const raft::Identity own = services_.raft.identity();
  if (!other.has_leader || other.leader_address == other.address || other.fenced_by != 0 ||
      other.cluster_id != own.cluster_id || other.recovery_epoch != own.recovery_epoch)
    return;
  follower_ = other;
  follower_seen_at_ = services_.clock.steady();
}

std::optional<rpc::Standing> EpochGuard::recent_follower() const {
  const Duration age = services_.clock.steady() - follower_seen_at_;
  return age <= EpochWatch::kInterval + EpochWatch::kTimeout ? follower_ : std::nullopt;
}

bool EpochGuard::resets(const rpc::Standing& other) const {
  return !recoveries_.list().empty() && other.cluster_id == services_.raft.identity().cluster_id &&
         is_follower_of(*recoveries_.list().rbegin(), other);
}

// A read error here would also stop the state machine, which reports it.
std::vector<store::FencedServer> EpochGuard::recorded_servers() const {
  return state::read_fenced_servers(services_.store.reader())
      .value_or(std::vector<store::FencedServer>());
}

std::vector<store::FencedServer> EpochGuard::fenced_servers() const {
  std::vector<store::FencedServer> servers = recorded_servers();
  for (const auto& [address, unrecorded] : unrecorded_) {
    const bool is_recorded = std::ranges::contains(servers, address, &store::FencedServer::address);
    if (!is_recorded && services_.clock.steady() - unrecorded.seen_at < kUnrecordedMemory)
      servers.push_back(unrecorded.server);
  }
  return servers;
}

void EpochGuard::record_if_fenced(const rpc::Standing& other) {
  if (other.fenced_by == 0 || other.address.empty()) return;
  const rpc::Standing own = standing();
  if (!own.has_leader || !is_superseded(other, own) || is_superseded(own, other)) return;
  const auto is_same = [&other](const store::FencedServer& server) {
    return server.name() == other.node_name && server.address() == other.address;
  };
  if (std::ranges::any_of(recorded_servers(), is_same)) return;
  store::FencedServer server;
  server.set_name(other.node_name);
  server.set_address(other.address);
  server.set_recovery_epoch(other.recovery_epoch);
  model::set_time(server.mutable_since(), services_.clock.wall());
  submit(server, false);
}

// The record ends when the address no longer has the old data, or when it is unreachable and the
// cluster has a server of that name again.
void EpochGuard::forget_if_replaced(const std::string& address,
                                    const Result<rpc::Standing>& response) {
  const rpc::Standing own = standing();
  if (response && is_superseded(*response, own)) return;
  if (response) unrecorded_.erase(address);
  if (own.leader_address != own.address) return;
  for (const store::FencedServer& server : recorded_servers()) {
    if (server.address() != address) continue;
    const bool is_member =
        std::ranges::contains(own.servers, server.name(), &raft::Server::node_name);
    if (response || is_member) submit(server, true);
  }
}

void EpochGuard::submit(const store::FencedServer& server, bool forget) {
  if (!submitting_.insert(server.address()).second) return;
  store::SetFencedServerCommand command;
  *command.mutable_server() = server;
  command.set_forget(forget);
  services_.submit(
      state::make_write(state::Kind::SetFencedServer, command),
      [this, server, forget](const Result<std::string>& written) {
        submitting_.erase(server.address());
        if (forget) return;  // After an error, the next request tries again.
        const bool was_logged = unrecorded_.contains(server.address());
        if (written) {
          unrecorded_.erase(server.address());
        } else if (was_logged || unrecorded_.size() < kUnrecordedLimit) {
          unrecorded_.try_emplace(server.address(), Unrecorded{server}).first->second.seen_at =
              services_.clock.steady();
        }
        if (was_logged || (!written && !unrecorded_.contains(server.address()))) return;
        log::warning(
            "recovery: A server with data from before the recovery is fenced; see `dkron recover "
            "diff`",
            {{"server", server.name()}, {"address", server.address()}});
      });
}

}  // namespace dkron::recover
