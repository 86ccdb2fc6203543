// SimServer: one life of a server's process: the leader's code of src/ over simulated surroundings.
//
// It runs the program's own leader::Leader. Its store and its disk stay when the process dies;
// everything else goes.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "coordination/cluster/hand_over.h"
#include "coordination/cluster/regions/region_keeper.h"
#include "coordination/cluster/sites/leader_steering.h"
#include "roles/leader/leader.h"
#include "sim_nodes.h"
#include "sim_raft.h"
#include "sim_store.h"
#include "storage/store/memory_store.h"
#include "watched_machine.h"

namespace dkron::sim {

class SimServer final : public Headquarters {
 public:
  struct Environment {
    SimTime& time;
    Random& random;
    const SimClock& clock;
    const Faults& faults;
    SimDisk& disk;
    SimNetwork& network;
    Fleet& fleet;
    store::MemoryStore& store;
    Witness& witness;
    std::string name;
    std::uint64_t life = 1;
    bool is_founder = false;
    std::size_t spare = 0;  // See SimNodes.
    std::uint64_t snapshot_threshold_entries = 0;
    std::uint64_t trailing_entries = 0;
    std::function<SimRaft*(const std::string& name)> find_peer;
    Sites sites{};
    state::ClusterVersion version = state::kMaxClusterVersion;  // That its leader commits.
  };
  // More of the program, for the same life.
  class Extension {
   public:
    virtual ~Extension() = default;
    virtual void on_applied(const state::Change& change) = 0;
  };
  explicit SimServer(Environment environment);
  ~SimServer() override;

  bool holds_office() const { return leader_->is_established() && raft_->is_leader(); }
  // Results are proposed as soon as raft takes them.
  bool takes_results() const { return raft_->is_leader(); }
  leader::LeaderControl& control() { return leader_->control(); }
  leader::Leader& leader() { return *leader_; }
  SimLoop& loop() { return loop_; }
  const store::Store& store() const { return *store_; }
  const Witness& witness() const { return env_.witness; }
  // Before time passes.
  void extend(std::unique_ptr<Extension> extension) { extension_ = std::move(extension); }
  Extension* extension() const { return extension_.get(); }
  SimRaft& raft() { return *raft_; }
  const SimClock& clock() const { return env_.clock; }
  const state::Machine& machine() const { return *machine_; }
  std::uint64_t restored_snapshots() const { return watched_->restored(); }
  // The process gets no time (a stopped or swapped-out one), or only one of its threads does.
  void stall(bool main, bool raft, Duration pause);
  const state::JobIndex& index() const { return index_; }
  const cluster::PeerTable& peers() const { return nodes_->peers(); }
  const store::Regions& regions() const { return peers().regions(); }
  const runner::Launcher& launcher() const { return leader_->launcher(); }

  const std::string& name() const override { return env_.name; }
  std::uint64_t life() const { return env_.life; }  // Tells the lives of servers apart.
  void report(std::uint64_t uid, model::Execution execution,
              std::function<void(bool)> done) override;

 private:
  SimRaft::Surroundings raft_surroundings();
  void on_turn(struct raft& raft);
  leader::Leader::Services leader_services();
  leader::RunRecall::OwnServer own_server();
  void on_changes(const state::Changes& changes);
  void load_index();
  void add_region_keeper();
  void add_steering();

  Environment env_;
  std::unique_ptr<store::Store> store_ = open_store(env_.store);
  SimLoop loop_;
  SimWorkers workers_;
  telemetry::Metrics metrics_;
  telemetry::Timings timings_{metrics_};
  std::string traced_state_;
  state::JobIndex index_;
  executor::Registry executors_;
  std::unique_ptr<SimNodes> nodes_;
  std::unique_ptr<state::Machine> machine_;
  std::unique_ptr<WatchedMachine> watched_;
  std::unique_ptr<SimRaft> raft_;
  std::unique_ptr<leader::Leader> leader_;
  std::unique_ptr<cluster::HandOver> hand_over_;
  std::unique_ptr<cluster::RegionKeeper> region_keeper_;
  std::unique_ptr<cluster::LeaderSteering> steering_;
  std::unique_ptr<Extension> extension_;
};

}  // namespace dkron::sim
