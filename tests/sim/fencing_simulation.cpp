#include "fencing_simulation.h"

#include <algorithm>
#include <array>
#include <vector>

#include "fencing_raft_process.h"

namespace dkron::sim {
namespace {

constexpr Duration kSettlesWithin = seconds(90);
constexpr Duration kClientInterval = milliseconds(200);
constexpr Duration kCheckInterval = milliseconds(100);
constexpr int kRecoveryAttempts = 6;
constexpr std::uint64_t kMostRandomSteps = 24;

class FencingSimulation {
 public:
  explicit FencingSimulation(std::uint64_t seed) : world_(seed) {}
  std::string run();

 private:
  using Hosts = std::vector<FencingHost*>;

  void add_hosts();
  void write();
  void lose_majority();
  void split_without_majority();
  void recover_from(FencingHost& host);
  void take_random_step();
  void settle();
  bool has_one_side();
  bool is_complete();

  void start(FencingHost& host);
  void crash(FencingHost& host);
  void isolate(const Hosts& side);
  void heal();
  Hosts shuffled_hosts();
  void wait_for(const std::function<bool()>& is_done, const std::string& failure);
  void pass(Duration time) { world_.time.run_until(world_.time.now() + time); }
  bool one_in(std::uint64_t n) { return world_.random.below(n) == 0; }

  FencingWorld world_;
  std::uint64_t writes_ = 0;
  bool is_settling_ = false;
};

std::string FencingSimulation::run() {
  add_hosts();
  write();
  wait_for([this] { return !world_.witness.writes_of_latest_epoch().empty(); },
           "the cluster takes no write");
  one_in(4) ? split_without_majority() : lose_majority();
  for (std::uint64_t steps = world_.random.below(kMostRandomSteps); steps > 0; --steps) {
    pass(world_.any(one_in(3) ? milliseconds(100) : seconds(2)));
    take_random_step();
  }
  settle();
  return std::to_string(world_.hosts.size()) + " servers, " + world_.witness.summary() +
         "; fingerprint " + std::to_string(world_.time.fingerprint());
}

void FencingSimulation::add_hosts() {
  // With the longest delay, an election can finish before the first responses arrive.
  const std::array<Duration, 3> delays = {milliseconds(10), milliseconds(200), milliseconds(900)};
  world_.rpc_delay = delays.at(world_.random.below(delays.size()));
  world_.gossip_interval = one_in(2) ? seconds(3) : milliseconds(600);
  // As the hello of a Raft connection does.
  world_.network.admits = [this](const std::string& from, const std::string& to) {
    return world_.hosts.at(from).epoch() == world_.hosts.at(to).epoch();
  };
  world_.on_transition = [this](FencingHost& host) {
    if (!one_in(6)) return;
    world_.time.after(world_.any(milliseconds(500)), [this, &host] {
      if (is_settling_) return;
      crash(host);
      world_.time.after(world_.any(seconds(2)), [this, &host] { start(host); });
    });
  };
  std::vector<std::string> names = {"s1", "s2", "s3"};
  if (one_in(2)) names.insert(names.end(), {"s4", "s5"});
  for (const std::string& name : names) {
    FencingHost& host = world_.hosts.try_emplace(name, world_, name).first->second;
    write_fresh_log({{name, SimRaft::kClusterId, 0}, 1, 1, names, {make_client_write("0")}},
                    &host.disk);
  }
  for (auto& [name, host] : world_.hosts) host.start();
}

void FencingSimulation::write() {
  world_.time.after(world_.any(2 * kClientInterval), [this] { write(); });
  for (auto& [name, host] : world_.hosts) {
    RaftProcess* process = host.raft_process();
    if (process != nullptr && process->accepts_writes()) process->write(std::to_string(++writes_));
  }
}

void FencingSimulation::lose_majority() {
  const Hosts hosts = shuffled_hosts();
  const auto count = static_cast<std::ptrdiff_t>(one_in(3) ? 1 : hosts.size() / 2);
  const Hosts lost(hosts.begin() + count, hosts.end());
  if (one_in(2)) isolate({hosts.front()});  // This survivor becomes stale.
  pass(world_.any(seconds(2)));
  heal();
  if (one_in(3)) {
    isolate(lost);  // They keep running, and the operator is wrong to recover.
  } else {
    for (FencingHost* host : lost) crash(*host);
  }
  recover_from(*hosts.front());
}

void FencingSimulation::split_without_majority() {
  const Hosts hosts = shuffled_hosts();
  const std::size_t half = hosts.size() / 2;
  crash(*hosts.back());
  isolate({hosts.begin(), hosts.begin() + static_cast<std::ptrdiff_t>(half)});
  recover_from(*hosts.front());
  recover_from(*hosts.at(half));
}

void FencingSimulation::recover_from(FencingHost& host) {
  for (int i = 0; i < kRecoveryAttempts && host.epoch() == 0U && !host.fence; ++i) {
    if (host.process() != nullptr) host.process()->recover_cluster();
    pass(seconds(1) + world_.any(seconds(1)));
  }
}

void FencingSimulation::take_random_step() {
  Hosts hosts = shuffled_hosts();
  FencingHost& host = *hosts.front();
  switch (world_.random.below(10)) {
    case 0: return crash(host);
    case 1: crash(host); return start(host);
    case 2: return start(host);
    case 3:
      for (FencingHost* each : hosts) start(*each);
      return;
    case 4:
      heal();
      hosts.resize(1 + world_.random.below(2));
      return isolate(hosts);
    case 5:
      world_.network.cut(host.name(), hosts.back()->name());
      world_.witness.note("the link from " + host.name() + " to " + hosts.back()->name() +
                          " fails");
      return world_.witness.on_network_change();
    case 6: return heal();
    case 7:
      if (host.process() != nullptr) host.process()->rejoin_cluster();
      return;
    default:
      if (host.process() != nullptr) host.process()->recover_cluster();
  }
}

void FencingSimulation::settle() {
  is_settling_ = true;
  heal();
  pass(seconds(8));  // The operator's last commands finish.
  // Some servers of an earlier epoch stay down for now.
  for (auto& [name, host] : world_.hosts) {
    if (!host.epoch() || host.epoch() == world_.witness.latest_epoch() || !one_in(4)) start(host);
  }
  wait_for([this] { return has_one_side(); }, "the servers do not settle on the latest epoch");
  // A fenced server finds the leader only through the servers that it knows.
  for (auto& [name, host] : world_.hosts) start(host);
  const std::size_t before = world_.witness.writes_of_latest_epoch().size();
  wait_for(
      [this, before] {
        for (auto& [name, host] : world_.hosts) {
          if (host.process() != nullptr) host.process()->rejoin_cluster();
        }
        return world_.witness.writes_of_latest_epoch().size() > before && is_complete();
      },
      "not all servers become voters that have every write of the latest epoch");
}

bool FencingSimulation::has_one_side() {
  int leaders = 0;
  for (const auto& [name, host] : world_.hosts) {
    if (host.is_down() || host.fence) continue;
    if (host.raft_process() == nullptr || host.epoch() != world_.witness.latest_epoch())
      return false;
    if (host.raft_process()->accepts_writes()) ++leaders;
  }
  return leaders == 1;
}

bool FencingSimulation::is_complete() {
  return has_one_side() && std::ranges::all_of(world_.hosts, [this](const auto& entry) {
           const RaftProcess* process = entry.second.raft_process();
           const auto is_its_vote = [&entry](const raft::Server& server) {
             return server.is_voter && server.node_name == entry.first;
           };
           return process != nullptr &&
                  std::ranges::any_of(process->status().configuration, is_its_vote) &&
                  std::ranges::includes(process->applied_writes(),
                                        world_.witness.writes_of_latest_epoch());
         });
}

void FencingSimulation::start(FencingHost& host) {
  if (!host.is_down()) return;
  world_.witness.note(host.name() + " starts");
  host.start();
}

void FencingSimulation::crash(FencingHost& host) {
  if (host.is_down()) return;
  world_.witness.note(host.name() + " crashes");
  host.crash();
}

void FencingSimulation::isolate(const Hosts& side) {
  std::string names;
  for (const FencingHost* inside : side) {
    names += " " + inside->name();
    for (const auto& [name, host] : world_.hosts) {
      if (std::ranges::find(side, &host) == side.end())
        world_.network.cut_both(inside->name(), name);
    }
  }
  world_.witness.note("a partition isolates" + names);
  world_.witness.on_network_change();
}

void FencingSimulation::heal() {
  world_.network.heal();
  world_.witness.note("the network heals");
}

FencingSimulation::Hosts FencingSimulation::shuffled_hosts() {
  Hosts hosts;
  for (auto& [name, host] : world_.hosts) {
    hosts.push_back(&host);
    std::swap(hosts.back(), hosts.at(world_.random.below(hosts.size())));
  }
  return hosts;
}

void FencingSimulation::wait_for(const std::function<bool()>& is_done, const std::string& failure) {
  const Duration end = world_.time.now() + kSettlesWithin;
  while (!is_done()) {
    if (world_.time.now() >= end) world_.witness.fail(failure);
    pass(kCheckInterval);
  }
}

}  // namespace

std::string simulate_fencing(std::uint64_t seed) {
  return FencingSimulation(seed).run();
}

}  // namespace dkron::sim
