#include "bootstrap_simulation.h"

#include <algorithm>
#include <vector>

#include "bootstrap_server.h"
#include "report.h"

namespace dkron::sim {
namespace {

constexpr Duration kFormsWithin = seconds(40);
constexpr Duration kWriteInterval = milliseconds(50);

class BootstrapSimulation {
 public:
  explicit BootstrapSimulation(std::uint64_t seed) : world_(seed) {}
  std::string run();

 private:
  void add_hosts();
  void start(const std::string& name);
  void kill(const std::string& name);
  void lose_one();
  void lose_power();
  void write();
  void check_cluster_id();
  bool is_complete();
  // Advances in small steps, and checks the cluster ID after each.
  bool run_until(const std::function<bool()>& is_done, Duration limit);
  void pass(Duration time) {
    run_until([] { return false; }, time);
  }
  Duration any(Duration most) { return any_duration(world_.random, Duration(0), most); }
  bool one_in(std::uint64_t n) { return world_.random.below(n) == 0; }

  BootstrapWorld world_;
  std::size_t expect_ = 3;
  std::uint64_t steps_ = 0;
  std::uint64_t cluster_id_ = 0;
  bool has_had_leader_ = false;
  bool has_lost_data_ = false;
  std::uint64_t writes_ = 0;
  std::vector<std::string> acknowledged_;
  std::string story_;
};

std::size_t voters_of(const raft::Status& status) {
  return static_cast<std::size_t>(
      std::ranges::count(status.configuration, true, &raft::Server::is_voter));
}

std::string BootstrapSimulation::run() {
  add_hosts();
  write();
  const std::uint64_t fatal_step = 1 + world_.random.below(3 * expect_);
  run_until([&] { return steps_ >= fatal_step || has_had_leader_; }, kFormsWithin);
  pass(any(one_in(4) ? seconds(2) : 2 * world_.rpc_delay));
  one_in(8) ? lose_power() : lose_one();
  const std::size_t before = acknowledged_.size();
  if (!run_until([&] { return acknowledged_.size() > before && is_complete(); }, kFormsWithin))
    fail_simulation("the cluster does not form: " + story_);
  return story_ + "; " + std::to_string(acknowledged_.size()) + " writes; fingerprint " +
         std::to_string(world_.time.fingerprint());
}

void BootstrapSimulation::add_hosts() {
  world_.rpc_delay = one_in(3) ? milliseconds(300) : milliseconds(10);
  world_.gossip_interval = one_in(3) ? seconds(2) : milliseconds(200);
  world_.on_step = [this] { ++steps_; };
  if (one_in(4)) expect_ = 5;
  const std::size_t count = expect_ + (one_in(4) ? 1 + world_.random.below(2) : 0);
  const std::uint64_t always_expects = world_.random.below(count);
  for (std::size_t i = 0; i < count; ++i) {
    const std::string name = "s" + std::to_string(i + 1);
    BootstrapHost& host = world_.hosts.try_emplace(name, world_.time, world_.random).first->second;
    host.expect = i == always_expects || !one_in(5) ? static_cast<int>(expect_) : 0;
    host.directory_id = i + 1;
  }
  for (const auto& [name, host] : world_.hosts) start(name);
  story_ = std::to_string(count) + " servers expect " + std::to_string(expect_);
}

void BootstrapSimulation::start(const std::string& name) {
  world_.hosts.at(name).server = std::make_unique<BootstrapServer>(world_, name);
}

void BootstrapSimulation::kill(const std::string& name) {
  BootstrapHost& host = world_.hosts.at(name);
  host.server.reset();
  host.disk.crash();
  host.failure_noticed_at = world_.time.now() + any(seconds(5));
}

void BootstrapSimulation::lose_one() {
  const std::uint64_t number = one_in(2) ? 0 : world_.random.below(world_.hosts.size());
  const std::string name = "s" + std::to_string(number + 1);
  BootstrapHost& host = world_.hosts.at(name);
  kill(name);
  story_ +=
      "; " + name + " is killed " + (cluster_id_ == 0 ? "before" : "after") + " the first store";
  if (one_in(2)) {
    pass(seconds(1));  // Its last requests arrive.
    const std::size_t before = acknowledged_.size();
    const bool must_form = cluster_id_ != 0;
    if (!run_until([&] { return acknowledged_.size() > before; }, kFormsWithin) && must_form)
      fail_simulation("the others elect no leader: " + story_);
  } else {
    pass(any(one_in(2) ? seconds(3) : 2 * world_.rpc_delay));
  }
  if (one_in(2)) {
    host.disk.wipe();
    host.directory_id += 100;
    has_lost_data_ = true;
    story_ += ", loses its data";
  }
  if (one_in(3)) {
    ++host.port;
    story_ += ", moves";
  }
  start(name);
}

void BootstrapSimulation::lose_power() {
  story_ += "; all lose power";
  for (const auto& [name, host] : world_.hosts) kill(name);
  pass(seconds(1));
  for (const auto& [name, host] : world_.hosts) start(name);
}

void BootstrapSimulation::write() {
  world_.time.after(kWriteInterval, [this] { write(); });
  for (auto& [name, host] : world_.hosts) {
    if (host.server == nullptr || !host.server->raft().is_leader()) continue;
    SimRaft& raft = host.server->raft();
    has_had_leader_ = true;
    const std::string payload = std::to_string(++writes_);
    const auto on_outcome = [this, &raft, payload](const auto& outcomes) {
      if (!outcomes) return;
      if (voters_of(raft.status()) + (has_lost_data_ ? 1 : 0) < expect_)
        fail_simulation("a write is acknowledged with too few voters: " + story_);
      acknowledged_.push_back(payload);
    };
    raft.propose({{1, 1, 0, payload}}, on_outcome, false);
  }
}

void BootstrapSimulation::check_cluster_id() {
  for (const auto& [name, host] : world_.hosts) {
    if (!host.disk.identity) continue;
    const std::uint64_t id = host.disk.identity->identity.cluster_id;
    if (cluster_id_ != 0 && id != cluster_id_)
      fail_simulation(name + " has a second cluster ID: " + story_);
    cluster_id_ = id;
  }
}

bool BootstrapSimulation::is_complete() {
  return std::ranges::all_of(world_.hosts, [this](const auto& entry) {
    BootstrapServer& server = *entry.second.server;
    return voters_of(server.raft().status()) == world_.hosts.size() &&
           server.raft().identity().initial_voters.empty() &&
           std::ranges::all_of(acknowledged_, [&](const auto& w) { return server.has_applied(w); });
  });
}

bool BootstrapSimulation::run_until(const std::function<bool()>& is_done, Duration limit) {
  const Duration end = world_.time.now() + limit;
  while (!is_done()) {
    if (world_.time.now() >= end) return false;
    world_.time.run_until(std::min<Duration>(end, world_.time.now() + milliseconds(2)));
    check_cluster_id();
  }
  return true;
}

}  // namespace

std::string simulate_bootstrap(std::uint64_t seed) {
  return BootstrapSimulation(seed).run();
}

}  // namespace dkron::sim
