#include "coordination/cluster/membership.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "coordination/cluster/joiner.h"
#include "coordination/cluster/server_tags.h"
#include "lib/base/log.h"
#include "lib/base/text/numbers.h"
#include "storage/raft/node.h"

namespace dkron::cluster {
namespace {

// The same refusal is logged again after so long.
constexpr Duration kRefusedLogPause = minutes(1);

model::Member shown(const gossip::Member& member) {
  model::Member row;
  row.name = member.name;
  row.address = member.endpoint.ip.to_string();
  row.port = member.endpoint.port;
  row.tags = reveal_server(member.tags());
  row.status = static_cast<int>(member.status);
  row.versions = {member.versions.protocol_min,     member.versions.protocol_max,
                  member.versions.protocol_current, member.versions.delegate_min,
                  member.versions.delegate_max,     member.versions.delegate_current};
  return row;
}

std::uint64_t epoch_of(const gossip::Tags& tags) {
  return leading_number(tag_of(tags, kRecoveryEpochTag));
}

// Of the same cluster, so others may go on speaking of it.
std::unexpected<Error> before_recovery(std::string why) {
  return fail(ErrorCode::InvalidArgument, std::move(why));
}

// Whether a member with these tags may be one of ours; errors as of gossip's accept.
Result<gossip::Standing> check_tags(const std::string& name, const gossip::Tags& theirs,
                                    const gossip::Tags& ours) {
  using gossip::Standing;
  const std::string their_id = tag_of(theirs, kClusterIdTag);
  const std::string our_id = tag_of(ours, kClusterIdTag);
  if (their_id.empty() || our_id.empty()) return Standing::Unknown;
  if (their_id != our_id) {
    return fail(ErrorCode::Conflict, "member \"" + name + "\" belongs to cluster " + their_id +
                                         ", not to cluster " + our_id);
  }
  // Agents hold no state, so they are of no time.
  const auto is_server = [](const gossip::Tags& tags) { return tag_of(tags, "server") == "true"; };
  if (!is_server(theirs) || !is_server(ours)) return Standing::Ours;
  const std::uint64_t their_epoch = epoch_of(theirs);
  const std::uint64_t our_epoch = epoch_of(ours);
  if (their_epoch == our_epoch) return Standing::Ours;
  if (their_epoch > our_epoch) {
    return before_recovery("member \"" + name +
                           "\" is from a later recovery epoch, which will fence this server");
  }
  return before_recovery("member \"" + name +
                         "\" has data from before the recovery, and will be fenced or reset. See "
                         "`dkron status`");
}

// Servers of Dkron 4 keep no run journal. They never join Raft, so their version does not matter.
Result<void> check_server_version(const std::string& name, const gossip::Tags& tags,
                                  state::ClusterVersion committed) {
  const bool is_our_server = tag_of(tags, "server") == "true" && !tag_of(tags, kLedgerTag).empty();
  if (!is_our_server || max_version_of(tags) >= committed) return {};
  // Conflict fails its join, so that its own log shows the reason too.
  return fail(ErrorCode::Conflict,
              "server \"" + name + "\" supports only cluster version " +
                  std::to_string(max_version_of(tags)) + ", but the cluster is at version " +
                  std::to_string(committed) + ". Upgrade it, or raise its max-cluster-version");
}

Finding describe_outdated(const std::string& name, const gossip::Tags& tags,
                          state::ClusterVersion required) {
  const bool is_server = tag_of(tags, "server") == "true";
  return make_finding(
      "node_outdated", name,
      fmt::format("{} {} supports only cluster version {}, but {} is required, so {}",
                  is_server ? "server" : "agent", name, max_version_of(tags), required,
                  is_server ? "it cannot take part in the cluster" : "it gets no new runs"));
}

void log_server(gossip::MemberEvent::Type type, const std::string& name, const gossip::Tags& tags) {
  const std::string server =
      name + " (Addr: " + tag_of(tags, "rpc_addr") + ") (DC: " + tag_of(tags, "dc") + ")";
  if (type == gossip::MemberEvent::Type::Join) {
    log::info("Adding LAN adding server", {{"server", server}});
  } else if (type == gossip::MemberEvent::Type::Update) {
    log::info("Updating LAN server", {{"server", server}});
  } else {
    log::info("removing server " + server);
  }
}

void log_event(const gossip::MemberEvent& event) {
  for (const gossip::Member& member : event.members) {
    log::info("agent: Received event", {{"event", "member-" + std::string(to_string(event.type))},
                                        {"member", member.name},
                                        {"address", member.endpoint.to_string()}});
    const gossip::Tags tags = reveal_server(member.tags());
    if (tag_of(tags, "server") == "true") log_server(event.type, member.name, tags);
  }
}

}  // namespace

Membership::Membership(const Clock& clock, Handlers handlers)
    : clock_(clock), handlers_(std::move(handlers)) {}

Membership::~Membership() = default;

Result<std::unique_ptr<Membership>> Membership::start(net::Loop& loop, net::WorkerPool& workers,
                                                      const Clock& clock, Options options,
                                                      Handlers handlers) {
  auto made = std::unique_ptr<Membership>(new Membership(clock, std::move(handlers)));
  Membership* self = made.get();
  self->own_tags_ = reveal_server(options.gossip.serf.tags);
  self->own_name_ = options.gossip.serf.name;
  options.gossip.serf.accept = [self](const std::string& name, const gossip::Tags& tags) {
    return self->accept(name, reveal_server(tags));
  };
  gossip::Serf::Handlers events;
  events.on_member_event = [self](const gossip::MemberEvent& event) { self->on_event(event); };
  self->memory_ = MemberMemory::open(loop, workers, options.memory_file);
  options.gossip.clocks = self->memory_->clocks();
  options.lost.insert(options.gossip.serf.name);
  options.join.remembered = self->memory_->remembered(options.lost);
  self->others_before_ = options.join.remembered.size();
  events.on_name_lost = [self](const gossip::Endpoint& rival) {
    self->handlers_.on_fatal(
        {ErrorCode::Conflict,
         "another node is already using the name \"" + self->serf().local().name + "\" at " +
             rival.to_string() +
             ". Give each node a unique --node-name. A copy of a machine also needs an empty "
             "data-dir, and credentials of its own"});
  };
  auto service = gossip::Service::start(loop, clock, std::move(options.gossip), std::move(events));
  if (!service) return fail(service.error());
  self->service_ = std::move(*service);
  self->joiner_ =
      std::make_unique<Joiner>(loop, workers, *self->service_, options.join,
                               [self](Error e) { self->handlers_.on_fatal(std::move(e)); });
  self->joiner_->start();
  return made;
}

void Membership::on_event(const gossip::MemberEvent& event) {
  log_event(event);
  memory_->record(event, serf().clocks());
  if (handlers_.on_event) handlers_.on_event(event);
}

bool Membership::has_met_others() {
  const auto members = serf().members();
  const auto alive = std::count_if(members.begin(), members.end(), [](const gossip::Member& m) {
    return m.status == gossip::MemberStatus::Alive;
  });
  return static_cast<std::size_t>(alive) > others_before_;  // This node is one of them.
}

void Membership::reach_failed() {
  std::size_t tried = 0;
  for (const gossip::Member& member : serf().members()) {
    if (member.status == gossip::MemberStatus::Failed && tried++ < kReachedAtOnce)
      serf().join({member.endpoint}, false, [](const Result<std::size_t>&) {});
  }
}

Result<gossip::Standing> Membership::accept(const std::string& name, const gossip::Tags& tags) {
  auto checked = check_tags(name, tags, own_tags_);
  if (!checked && name == own_name_) return checked;  // What others still say of an earlier life.
  if (checked && name != own_name_) {
    if (auto fits = check_server_version(name, tags, handlers_.cluster_version()); !fits) {
      remember_refused(name, tags, fits.error(),
                       "agent: Rejected server: too old for the cluster version", true);
      return fail(fits.error());
    }
  }
  if (checked) {
    refused_.erase(name);
  } else {
    remember_refused(name, tags, checked.error(),
                     checked.error().code == ErrorCode::Conflict
                         ? "agent: Rejected member: it belongs to another cluster"
                         : "agent: Rejected member: recovery epoch mismatch");
    // This server might lead others of its time, and launch what the cluster launches as well.
    const bool is_ours = tag_of(own_tags_, kClusterIdTag) == tag_of(tags, kClusterIdTag);
    if (is_ours && epoch_of(own_tags_) < epoch_of(tags))
      handlers_.on_later_recovery(name, tag_of(tags, "rpc_addr"));
  }
  return checked;
}

void Membership::remember_refused(const std::string& name, const gossip::Tags& tags,
                                  const Error& reason, const char* log_message, bool is_outdated) {
  const Duration now = clock_.steady();
  std::erase_if(refused_, [now](const auto& r) { return now - r.second.seen > kRefusedMemory; });
  const bool is_new = !refused_.contains(name);
  if (is_new && refused_.size() >= kMaxRefused) return;
  Refused& refused = refused_[name];
  refused.member.name = name;
  refused.member.tags = tags;
  refused.member.status = 0;
  refused.member.refused = reason.message;
  refused.seen = now;
  refused.is_outdated = is_outdated;
  if (!is_new && now - refused.logged < kRefusedLogPause) return;
  refused.logged = now;
  log::error(log_message, {{"member", name}, {"reason", reason}});
}

std::vector<model::Member> Membership::members() {
  std::vector<model::Member> rows;
  for (const gossip::Member& member : serf().members()) rows.push_back(shown(member));
  for (model::Member& member : refused()) rows.push_back(std::move(member));
  return rows;
}

std::vector<model::Member> Membership::refused() const {
  std::vector<model::Member> rows;
  for (const auto& [name, refused] : refused_) {
    if (clock_.steady() - refused.seen <= kRefusedMemory) rows.push_back(refused.member);
  }
  return rows;
}

Findings Membership::outdated_nodes(const PeerTable& peers) const {
  Findings found;
  for (const auto& [name, peer] : peers.all()) {
    if (peer.is_alive() && peer.program().is_outdated())
      found.push_back(describe_outdated(name, peer.tags, state::kOldestLiveVersion));
  }
  for (const auto& [name, refused] : refused_) {
    if (refused.is_outdated && clock_.steady() - refused.seen <= kRefusedMemory)
      found.push_back(describe_outdated(name, refused.member.tags, handlers_.cluster_version()));
  }
  return found;
}

std::vector<raft::Server> Membership::refused_servers() const {
  std::vector<raft::Server> servers;
  for (const model::Member& member : refused()) {
    const std::string address = tag_of(member.tags, "rpc_addr");
    if (!address.empty())
      servers.push_back({raft::server_id(member.name), member.name, address, true});
  }
  return servers;
}

Result<> Membership::set_tags(gossip::Tags tags) {
  own_tags_ = reveal_server(tags);
  return serf().set_tags(std::move(tags), [](const Result<>& told) {
    if (!told) log::warning("agent: The new tags may not have reached every member yet");
  });
}

void Membership::manage_keys(gossip::KeyAction action, const std::string& key,
                             const std::function<void(Result<gossip::KeyReport>)>& done) {
  if (service_->keyring() == nullptr) {
    done(fail(ErrorCode::Conflict, "gossip is not encrypted: start the nodes with --encrypt"));
    return;
  }
  if (service_->keyring()->is_managed())
    return done(fail(ErrorCode::Conflict, gossip::kManagedKeysText));
  const Result<> asked =
      serf().manage_keys(action, key, [done](const gossip::KeyReport& report) { done(report); });
  if (!asked) done(fail(asked.error()));
}

model::GossipStatus Membership::status() {
  gossip::Serf& serf = this->serf();
  model::GossipStatus status;
  status.members = 0;
  for (const gossip::Member& member : serf.members()) {
    ++status.members;
    if (member.status == gossip::MemberStatus::Failed) ++status.failed;
    if (member.status == gossip::MemberStatus::Left) ++status.left;
  }
  const gossip::Serf::Clocks clocks = serf.clocks();
  status.health_score = serf.memberlist().health_score();
  status.is_encrypted = service_->keyring() != nullptr;
  // The times that the next message will carry.
  status.member_time = clocks.member + 1;
  status.event_time = clocks.event + 1;
  status.query_time = clocks.query + 1;
  using Queue = gossip::SerfBroadcasts::Kind;
  status.intent_queue = serf.waiting(Queue::Intent);
  status.event_queue = serf.waiting(Queue::Event);
  status.query_queue = serf.waiting(Queue::Query);
  return status;
}

std::optional<bool> Membership::has_joined() const {
  return joiner_ != nullptr ? joiner_->has_joined() : std::nullopt;
}

void Membership::stop_joining() {
  joiner_.reset();
}

void Membership::leave(Stop how, std::function<void()> done) {
  stop_joining();
  serf().leave([this, how, done = std::move(done)](const Result<>& left) {
    if (!left) log::warning("agent: The leave message may not have reached the other members");
    if (how == Stop::Pause) return done();
    memory_->forget(done);
  });
}

}  // namespace dkron::cluster
