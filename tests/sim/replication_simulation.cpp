#include "replication_simulation.h"

#include <algorithm>
#include <deque>
#include <vector>

#include "fencing_data.h"
#include "report.h"
#include "sim_raft.h"

namespace dkron::sim {
namespace {

class ReplicationSimulation {
 public:
  explicit ReplicationSimulation(std::uint64_t seed) : random_(seed) {}
  std::string run();

 private:
  static constexpr Duration kReportedWithin = seconds(15);
  static constexpr Duration kLeaderWithin = seconds(3);
  static constexpr int kFaults = 5;

  struct Host {
    Host(SimTime& time, Random& random) : disk(time, random), copy(time, random) {}
    std::string name;
    SimDisk disk;
    SimDisk copy;  // From before an earlier fault.
    std::unique_ptr<SimLoop> loop;
    std::unique_ptr<FencingMachine> machine;
    std::unique_ptr<SimRaft> raft;
  };

  void add_hosts();
  void start(Host& host);
  void roll_back(Host& host);
  void isolate(const Host& host);
  void write();

  void roll_back_follower();
  void roll_back_and_lose_leader();
  void cut_off_follower();
  void cut_off_all();
  void stall_one_disk();
  void stall_all_followers();

  void settle();
  bool is_healthy();
  bool is_stuck(const Host& follower) const;
  Host* find_leader();
  void expect(const std::string& what, const std::function<bool()>& holds,
              Duration limit = kReportedWithin);
  void pass(Duration time) { time_.run_until(time_.now() + time); }

  SimTime time_;
  SeededRandom random_;
  SimClock clock_{time_};
  Faults faults_;
  SimNetwork network_{time_, random_};
  std::uint64_t log_entries_ = 0;  // With few, a follower catches up from a snapshot.
  std::uint64_t writes_ = 0;
  Writes acknowledged_;
  std::deque<Host> hosts_;
  Host* leader_ = nullptr;  // When the present fault began, as are the followers.
  std::vector<Host*> followers_;
  std::string story_;
};

std::string ReplicationSimulation::run() {
  add_hosts();
  write();
  settle();
  for (int i = 0; i < kFaults; ++i) {
    for (Host& host : hosts_) {
      if (i == 0 || random_.below(2) == 0) host.copy.copy_from(host.disk);
    }
    pass(any_duration(random_, seconds(1), seconds(10)));
    switch (random_.below(6)) {
      case 0: roll_back_follower(); break;
      case 1: roll_back_and_lose_leader(); break;
      case 2: cut_off_follower(); break;
      case 3: cut_off_all(); break;
      case 4: stall_one_disk(); break;
      default: stall_all_followers();
    }
    settle();
  }
  return story_ + "; fingerprint " + std::to_string(time_.fingerprint());
}

void ReplicationSimulation::add_hosts() {
  std::vector<std::string> names = {"s1", "s2", "s3", "s4", "s5"};
  if (random_.below(3) != 0) names.resize(3);
  log_entries_ = random_.below(2) == 0 ? 16 : 8192;
  for (const std::string& name : names) {
    Host& host = hosts_.emplace_back(time_, random_);
    host.name = name;
    write_fresh_log({{name, SimRaft::kClusterId, 0}, 1, 2, names, {make_client_write("0")}},
                    &host.disk);
    start(host);
  }
  story_ = std::to_string(names.size()) + " servers";
}

void ReplicationSimulation::start(Host& host) {
  host.loop = std::make_unique<SimLoop>(time_);
  host.machine = std::make_unique<FencingMachine>([] {});
  host.raft = std::make_unique<SimRaft>(
      SimRaft::Surroundings{.time = time_,
                            .loop = *host.loop,
                            .random = random_,
                            .faults = faults_,
                            .clock = clock_,
                            .disk = host.disk,
                            .network = network_,
                            .store = host.machine->store(),
                            .name = host.name,
                            .snapshot_threshold_entries = log_entries_,
                            .trailing_entries = log_entries_,
                            .find_peer = [](const std::string&) -> SimRaft* { return nullptr; },
                            .on_change = [] {},
                            .on_turn = [](struct raft&) {},
                            .on_confirmed = [](const auto&) {}},
      *host.machine);
  host.raft->start();
}

void ReplicationSimulation::roll_back(Host& host) {
  story_ += "; " + host.name + " is rolled back";
  host.loop->kill();
  host.raft.reset();
  host.disk.copy_from(host.copy);
  start(host);
}

void ReplicationSimulation::isolate(const Host& host) {
  for (const Host& other : hosts_) network_.cut_both(host.name, other.name);
}

void ReplicationSimulation::write() {
  time_.after(milliseconds(250), [this] { write(); });
  Host* leader = find_leader();
  if (leader == nullptr) return;
  const std::uint64_t number = ++writes_;
  const auto on_outcome = [this, number](const auto& outcomes) {
    if (outcomes) acknowledged_.insert(std::to_string(number));
  };
  leader->raft->propose({make_client_write(std::to_string(number))}, on_outcome, false);
}

void ReplicationSimulation::roll_back_follower() {
  Host& follower = *followers_.front();
  const std::uint64_t term = leader_->raft->status().term;
  roll_back(follower);
  if (random_.below(2) == 0) {
    network_.cut(follower.name, leader_->name);
    expect("both sides report the follower that cannot catch up",
           [&] { return is_stuck(follower) && follower.raft->status().cannot_commit; });
  }
  settle();
  if (leader_->raft->status().term != term) fail_simulation("a needless election: " + story_);
}

// The follower and the lagging servers are a quorum in which nobody has the latest writes.
void ReplicationSimulation::roll_back_and_lose_leader() {
  Host& follower = *followers_.front();
  const std::size_t current = followers_.size() / 2;
  for (std::size_t i = current; i < followers_.size(); ++i) isolate(*followers_[i]);
  pass(seconds(2));
  network_.cut(follower.name, leader_->name);
  roll_back(follower);
  story_ += " and the leader is lost";
  expect("the follower hears from the leader", [&] { return follower.raft->status().has_leader; });
  network_.heal();
  isolate(*leader_);
  for (std::size_t i = 1; i < current; ++i) isolate(*followers_[i]);
  pass(seconds(10));
  if (find_leader() != nullptr) fail_simulation("a leader lacks committed entries: " + story_);
}

void ReplicationSimulation::cut_off_follower() {
  const Host& follower = *followers_.front();
  story_ += "; " + follower.name + " is cut off";
  isolate(follower);
  expect("both sides report the partition",
         [&] { return is_stuck(follower) && !follower.raft->status().silent.empty(); });
  pass(any_duration(random_, seconds(1), minutes(1)));
  if (leader_->raft->status().cannot_commit || is_stuck(*followers_.back()))
    fail_simulation("a healthy server is reported: " + story_);
}

void ReplicationSimulation::cut_off_all() {
  story_ += "; all are cut off";
  for (const Host& host : hosts_) isolate(host);
  expect("every server reports all others as unresponsive", [this] {
    return std::ranges::all_of(hosts_, [this](const Host& host) {
      return host.raft->status().silent.size() == followers_.size();
    });
  });
  pass(any_duration(random_, seconds(1), minutes(1)));
  network_.heal();
  expect("a leader is elected", [this] { return find_leader() != nullptr; }, kLeaderWithin);
}

void ReplicationSimulation::stall_one_disk() {
  Host& follower = *followers_.front();
  story_ += "; the disk of " + follower.name + " hangs";
  follower.disk.set_full(false, true);
  expect("both sides report the follower that stores nothing",
         [&] { return is_stuck(follower) && follower.raft->status().cannot_commit; });
}

void ReplicationSimulation::stall_all_followers() {
  const bool is_full = random_.below(2) == 0;
  story_ += is_full ? "; the followers' disks are full" : "; the followers' disks hang";
  for (Host* follower : followers_) follower->disk.set_full(is_full, !is_full);
  expect("the leader reports that it cannot commit",
         [this] { return leader_->raft->status().cannot_commit; });
}

// Ends the fault, and waits until nothing is left of it.
void ReplicationSimulation::settle() {
  network_.heal();
  for (Host& host : hosts_) host.disk.set_full(false, false);
  const std::size_t before = acknowledged_.size();
  expect("all servers have every write and report no fault",
         [&] { return acknowledged_.size() > before && is_healthy(); });
  leader_ = find_leader();
  followers_.clear();
  for (Host& host : hosts_) {
    if (&host != leader_) followers_.push_back(&host);
  }
  std::swap(followers_.front(), followers_[random_.below(followers_.size())]);
}

bool ReplicationSimulation::is_healthy() {
  return find_leader() != nullptr && std::ranges::all_of(hosts_, [this](const Host& host) {
           const raft::Status status = host.raft->status();
           return status.has_leader && !status.cannot_commit &&
                  std::ranges::none_of(status.followers, &raft::Status::Follower::is_stuck) &&
                  std::ranges::includes(client_writes_of(host.machine->commands()), acknowledged_);
         });
}

bool ReplicationSimulation::is_stuck(const Host& follower) const {
  return std::ranges::any_of(leader_->raft->status().followers, [&follower](const auto& entry) {
    return entry.is_stuck && entry.id == raft::server_id(follower.name);
  });
}

ReplicationSimulation::Host* ReplicationSimulation::find_leader() {
  const auto found =
      std::ranges::find_if(hosts_, [](const Host& host) { return host.raft->is_leader(); });
  return found == hosts_.end() ? nullptr : &*found;
}

void ReplicationSimulation::expect(const std::string& what, const std::function<bool()>& holds,
                                   Duration limit) {
  const Duration end = time_.now() + limit;
  while (!holds() && time_.now() < end) pass(milliseconds(40));
  if (!holds())
    fail_simulation("not within " + format_duration(limit) + ": " + what + ": " + story_);
}

}  // namespace

std::string simulate_replication(std::uint64_t seed) {
  return ReplicationSimulation(seed).run();
}

}  // namespace dkron::sim
