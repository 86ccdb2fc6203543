#include "cluster/founder.h"

#include <algorithm>

#include "base/log.h"

namespace dkron::cluster {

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

// A Dkron 4 leader would make this server a voter that never votes, and could lose its quorum.
void Founder::check_for_dkron4() {
  if (has_met_dkron4_ || services_.joins_only || !services_.is_outside()) return;
  const std::vector<const Peer*> servers = services_.peers.alive_servers();
  // One of our clusters is about to add this server, and its servers carry the same tags.
  if (std::ranges::any_of(servers, [](const Peer* peer) { return !peer->cluster_id.empty(); }))
    return;
  for (const Peer* peer : servers) {
    if (!peer->is_dkron4_server()) continue;
    has_met_dkron4_ = true;
    return services_.on_dkron4_cluster(
        {ErrorCode::Conflict,
         "server " + peer->name +
             " runs Dkron 4, whose servers cannot be replaced one by one. Start a separate cluster "
             "with its own retry-join addresses and a different encrypt key, and copy the jobs "
             "with `dkron import`"});
  }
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
  check_for_dkron4();
  if (!running_) return;
  if (!services_.is_outside()) return stop();
  if (!is_asking_ && (services_.expect > 1 || has_tried_to_join())) {
    const auto names = founders(services_.expect);
    if (names && names->front() == services_.own_name) ask(*names);
  }
  if (running_) look_timer_->start(kLookEvery, [this] { look(); });
}

std::optional<std::vector<std::string>> Founder::founders(int expect) {
  std::vector<std::string> names;
  std::vector<std::string> without_number;
  for (const auto& [name, peer] : services_.peers.all()) {
    if (!peer.is_server || peer.is_alive() || peer.cluster_id.empty() || peer.leaves_for_good)
      continue;
    say("Not bootstrapping: server " + name +
        " belongs to an existing cluster but is unreachable. If it is permanently lost, stop all "
        "waiting servers and start them again");
    return std::nullopt;
  }
  for (const Peer* peer : services_.peers.alive_servers()) {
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

void Founder::ask(const std::vector<std::string>& founders) {
  if (auto promised = promise({services_.own_name, founders}); !promised) {
    return say(promised.error().message);
  }
  is_asking_ = true;
  asked_at_ = services_.clock.steady();
  ++round_;
  missing_promises_ = {founders.begin() + 1, founders.end()};
  if (missing_promises_.empty()) return found();
  for (const std::string& name : std::set<std::string>(missing_promises_)) {
    const Peer* peer = services_.peers.find(name);
    services_.client.promise(peer->rpc_address, {services_.own_name, founders},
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
  missing_promises_.erase(from);
  if (missing_promises_.empty()) found();
}

void Founder::found() {
  log::info("agent: found expected number of peers, attempting to bootstrap cluster...",
            {{"servers", services_.expect}});
  services_.found([this, round = round_](const Result<void>& founded) {
    if (round != round_) return;
    is_asking_ = false;
    if (!founded) log::error("agent: failed to bootstrap cluster", {{"error", founded.error()}});
  });
}

Result<void> Founder::promise(const rpc::Founding& founding) {
  const auto no = [](std::string why) { return fail(ErrorCode::Conflict, std::move(why)); };
  if (!services_.is_outside()) return no("this server already belongs to a cluster");
  if (services_.joins_only) return no("this server is waiting to rejoin its cluster");
  const Peer* candidate = services_.peers.find(founding.candidate);
  if (candidate == nullptr || candidate->expect == 0)
    return no("this server has not seen the bootstrap-expect of " + founding.candidate + " yet");
  const Duration now = services_.clock.steady();
  if (promised_until_ > now && promised_to_ != founding.candidate) {
    return no("this server has already agreed that " + promised_to_ + " bootstraps the cluster");
  }
  const auto& members = founding.members;
  if (std::find(members.begin(), members.end(), services_.own_name) == members.end()) {
    return no("this server is not among the initial servers");
  }
  const auto names = founders(services_.expect != 0 ? services_.expect : candidate->expect);
  if (!names) return no(said_);
  if (names->front() != founding.candidate) {
    return no("this server expects " + names->front() + " to bootstrap the cluster");
  }
  promised_to_ = founding.candidate;
  promised_until_ = now + kPromiseHolds;
  return {};
}

void Founder::say(const std::string& what) {
  if (std::exchange(said_, what) != what) log::info("agent: " + what);
}

}  // namespace dkron::cluster
