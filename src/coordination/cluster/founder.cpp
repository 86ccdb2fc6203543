#include "coordination/cluster/founder.h"

#include <algorithm>

#include "coordination/cluster/server_tags.h"
#include "lib/base/log.h"

namespace dkron::cluster {
namespace {

// Other regions bootstrap clusters of their own, but a passive server's cluster may be ours.
bool affects_bootstrap(const Peer& peer) {
  return peer.is_passive ? !peer.cluster_id.empty() : !peer.is_standby;
}

std::unexpected<Error> refuse(std::string why) {
  return fail(ErrorCode::Conflict, std::move(why));
}

}  // namespace

Founder::Founder(Services services)
    : services_(std::move(services)), look_timer_(services_.loop.make_timer()) {}

void Founder::start() {
  running_ = services_.expect > 0;
  joining_until_ = services_.clock.steady() + kJoinTimeout;
  look();
}

void Founder::stop() {
  running_ = false;
  is_asking_ = false;
  ++round_;
  look_timer_->cancel();
}

bool Founder::is_outside() const {
  return services_.raft.status().role == raft::Status::Role::Outside;
}

// After a join, one more poll lets the events about the other members arrive.
bool Founder::has_tried_to_join() {
  const Duration now = services_.clock.steady();
  const std::optional<bool> has_joined = services_.has_joined();
  if (!has_joined.has_value()) return false;
  if (*has_joined) joining_until_ = std::min(joining_until_, now + kLookEvery);
  return now >= joining_until_;
}

void Founder::look() {
  if (!running_) return;
  if (!is_outside()) return stop();
  if (!is_asking_ && storing_ == 0 && (services_.expect > 1 || has_tried_to_join())) {
    const auto names = founders(services_.expect);
    if (names && names->front() == services_.own_name) ask(*names);
  }
  if (running_) look_timer_->start(kLookEvery, [this] { look(); });
}

std::optional<std::vector<std::string>> Founder::founders(int expect) {
  std::vector<std::string> names;
  std::vector<std::string> without_number;
  for (const auto& [name, peer] : services_.peers.all()) {
    if (!peer.is_server || peer.is_alive() || peer.cluster_id.empty() || peer.leaves_for_good ||
        !affects_bootstrap(peer))
      continue;
    say("Not bootstrapping: server " + name +
        " belongs to an existing cluster but is unreachable. If it is permanently lost, stop all "
        "waiting servers and start them again");
    return std::nullopt;
  }
  for (const Peer* peer : services_.peers.alive_servers()) {
    if (!affects_bootstrap(*peer)) continue;
    if (!peer->has_journal() || !peer->cluster_id.empty()) {
      say("Not bootstrapping: server " + peer->name +
          " belongs to an existing cluster; waiting for its leader to add this server");
      return std::nullopt;
    }
    if (expect == 1 && peer->expect != 1) continue;  // It is added afterwards.
    if (peer->expect != 0 && peer->expect != expect) {
      say("peer has a conflicting expect value. All nodes should expect the same number: " +
          peer->name + " expects " + std::to_string(peer->expect) + ", others " +
          std::to_string(expect));
      return std::nullopt;
    }
    (peer->expect == 0 ? without_number : names).push_back(peer->name);
  }
  names.insert(names.end(), without_number.begin(), without_number.end());
  const auto expected = static_cast<std::size_t>(expect);
  if (names.size() < expected) {
    say("Waiting for servers to bootstrap: found " + std::to_string(names.size()) + " of " +
        std::to_string(expected));
    return std::nullopt;
  }
  return names;
}

rpc::Founding Founder::make_proposal(const std::vector<std::string>& founders) {
  rpc::Founding proposal{services_.own_name, founders};
  if (services_.expect == 1) return proposal;
  while (proposal.cluster_id == 0) proposal.cluster_id = services_.random.next();
  for (const std::string& name : founders) {
    const Peer& peer = *services_.peers.find(name);
    proposal.voters.push_back({name, peer.rpc_address, peer.journal});
  }
  return proposal;
}

void Founder::ask(const std::vector<std::string>& founders) {
  proposal_ = make_proposal(founders);
  if (auto promised = promise(proposal_); !promised) return say(promised.error().message);
  is_asking_ = true;
  asked_at_ = services_.clock.steady();
  ++round_;
  missing_responses_ = {founders.begin() + 1, founders.end()};
  if (missing_responses_.empty()) return found();
  for (const std::string& name : std::set<std::string>(missing_responses_)) {
    services_.client.promise(services_.peers.rpc_address(name), proposal_,
                             [this, name, round = round_](const Result<void>& promised) {
                               if (round == round_ && is_asking_) on_promise(name, promised);
                             });
  }
}

void Founder::on_promise(const std::string& from, const Result<void>& promised) {
  const bool is_late = services_.clock.steady() - asked_at_ > kFoundWithin;
  if (!promised || is_late) {
    is_asking_ = false;
    say("Bootstrap is postponed because " + from +
        " has not agreed: " + (promised ? "its response came too late" : promised.error().message));
    return;
  }
  missing_responses_.erase(from);
  if (missing_responses_.empty()) found();
}

void Founder::found() {
  log::info("agent: found expected number of peers, attempting to bootstrap cluster...",
            {{"servers", services_.expect}});
  if (!proposal_.voters.empty()) return distribute();
  services_.raft.found(std::bind_front(&Founder::on_bootstrapped, this));
}

// If no server confirms, the next round begins. One that has stored the proposal all the same
// refuses that round and passes the proposal on.
void Founder::distribute() {
  const rpc::Adoption adoption{proposal_.cluster_id, 0, services_.own_name, proposal_.voters};
  missing_responses_ = {proposal_.members.begin() + 1, proposal_.members.end()};
  for (const raft::InitialVoter& voter : adoption.voters) {
    if (voter.node_name == services_.own_name) continue;
    const auto on_response = [this, adoption, name = voter.node_name,
                              round = round_](const Result<void>& stored) {
      if (round != round_) return;
      if (stored) {
        ++round_;
        return accept(adoption, std::bind_front(&Founder::on_bootstrapped, this));
      }
      missing_responses_.erase(name);
      if (missing_responses_.empty()) on_bootstrapped(stored);
    };
    services_.client.adopt(voter.address, adoption, on_response);
  }
}

void Founder::on_bootstrapped(const Result<void>& bootstrapped) {
  is_asking_ = false;
  if (!bootstrapped)
    log::error("agent: failed to bootstrap cluster", {{"error", bootstrapped.error()}});
}

Result<void> Founder::promise(const rpc::Founding& founding) {
  if (!is_outside() || storing_ > 0) return refuse("this server already belongs to a cluster");
  if (services_.joins_only) return refuse("this server is waiting to rejoin its cluster");
  const Peer* candidate = services_.peers.find(founding.candidate);
  if (candidate == nullptr || candidate->expect == 0) {
    return refuse("this server has not seen the bootstrap-expect of " + founding.candidate +
                  " yet");
  }
  if (auto kept = check_earlier_promise(founding); !kept) return kept;
  if (std::ranges::count(founding.members, services_.own_name) == 0)
    return refuse("this server is not among the initial servers");
  if (!founding.voters.empty()) {
    if (auto listed = check_listed(founding.voters); !listed) return listed;
  }
  const auto names = founders(services_.expect != 0 ? services_.expect : candidate->expect);
  if (!names) return refuse(said_);
  if (names->front() != founding.candidate)
    return refuse("this server expects " + names->front() + " to bootstrap the cluster");
  promised_ = founding;
  promised_until_ = services_.clock.steady() + kPromiseHolds;
  return {};
}

Result<void> Founder::check_earlier_promise(const rpc::Founding& founding) const {
  if (!promised_ || promised_until_ <= services_.clock.steady()) return {};
  if (promised_->candidate != founding.candidate) {
    return refuse("this server has already agreed that " + promised_->candidate +
                  " bootstraps the cluster");
  }
  // A server that is left out may have stored the earlier proposal, which may_accept() would then
  // have to reject.
  for (const std::string& name : promised_->members) {
    if (std::ranges::count(founding.members, name) == 0)
      return refuse("this server has just agreed to a bootstrap that includes " + name);
  }
  return {};
}

void Founder::accept(const rpc::Adoption& proposal, rpc::OnDone done) {
  // Raft decides for a server that has a cluster: only the same one is no conflict.
  if (is_outside()) {
    if (auto allowed = may_accept(proposal); !allowed) return done(std::move(allowed));
  }
  ++storing_;
  services_.raft.bootstrap(proposal.cluster_id, proposal.voters,
                           [this, done = std::move(done)](const Result<void>& stored) {
                             --storing_;
                             done(stored);
                           });
}

// The ID of the run journal identifies the data directory.
Result<void> Founder::check_listed(const std::vector<raft::InitialVoter>& voters) const {
  const Peer* self = services_.peers.find(services_.own_name);
  const auto own = std::ranges::find(voters, services_.own_name, &raft::InitialVoter::node_name);
  if (own == voters.end()) return refuse("this server is not among the initial servers");
  if (self == nullptr) return fail(ErrorCode::Unavailable, "this server is still starting");
  if (own->directory_id == self->journal) return {};
  return refuse("this server has restarted with another data directory");
}

Result<void> Founder::may_accept(const rpc::Adoption& proposal) const {
  if (services_.joins_only) return refuse("this server is waiting to rejoin its cluster");
  if (auto listed = check_listed(proposal.voters); !listed) return listed;
  const std::string id = std::to_string(proposal.cluster_id);
  const auto cluster_of = [this](const std::string& name) {
    const Peer* peer = services_.peers.find(name);
    return peer != nullptr ? peer->cluster_id : std::string();
  };
  for (const raft::InitialVoter& voter : proposal.voters) {
    const std::string other = cluster_of(voter.node_name);
    if (!other.empty() && other != id)
      return refuse("server " + voter.node_name + " belongs to cluster " + other);
  }
  if (!promised_ || promised_->cluster_id == proposal.cluster_id) return {};
  // The proposal that this server promised later cannot have all promises if one of its servers has
  // stored this one.
  if (std::ranges::any_of(promised_->members, [&](const auto& n) { return cluster_of(n) == id; }))
    return {};
  return fail(
      promised_until_ > services_.clock.steady() ? ErrorCode::Unavailable : ErrorCode::Conflict,
      "this server has agreed to another bootstrap by " + promised_->candidate);
}

void Founder::say(const std::string& what) {
  if (std::exchange(said_, what) != what) log::info("agent: " + what);
}

}  // namespace dkron::cluster
