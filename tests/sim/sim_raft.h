// SimRaft: the Node of one life of a simulated server: the program's own Core over libraft, on a
// disk and a network in memory, under virtual time.
//
// Its loop is the raft thread. Each event on it is followed by what a turn of the real loop does.
// Takes the place of Engine, of the threads that bring snapshots to a server, and of the files
// beside the log.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sim_io.h"
#include "storage/raft/consensus/core_node.h"
#include "storage/store/memory_store.h"

namespace dkron::sim {

class SimRaft final : public raft::CoreNode, public raft::Environment {
 public:
  static constexpr std::uint64_t kClusterId = 4711;

  struct Surroundings {
    SimTime& time;
    SimLoop& loop;  // The main thread.
    Random& random;
    const Faults& faults;
    const Clock& clock;
    SimDisk& disk;
    SimNetwork& network;
    store::MemoryStore& store;
    std::string name;
    bool is_founder = false;
    std::uint64_t snapshot_threshold_entries = 0;
    std::uint64_t trailing_entries = 0;
    std::function<SimRaft*(const std::string& name)> find_peer;
    std::function<void()> on_change;
    std::function<void(struct raft& raft)> on_turn;
    std::function<void(const std::vector<raft::Command>& commands)> on_confirmed;
    bool starts_outside = false;  // With an empty disk, it belongs to no cluster.
  };
  SimRaft(Surroundings surroundings, raft::StateMachine& machine);
  ~SimRaft() override;

  static std::string address_of(const std::string& name) { return name + ":8946"; }

  // Loads what is on the disk; nothing else may be called before.
  void start();
  // Ends as a killed process does.
  void kill();
  bool is_leader() const { return status().role == raft::Status::Role::Leader; }
  SimLoop& thread() { return thread_; }

  // May be refused by chance, see Faults.
  void propose(std::vector<raft::Command> commands, raft::ProposeCallback callback,
               bool may_linger) override;
  void accept(UniqueFd) override {}
  void close() override;
  bool is_closed() const { return is_closed_; }

 private:
  class TurnTimer;

  raft::Options options();
  raft::CoreSetup setup();
  void run(Duration delay, Task task);
  void turn();
  void fetch(const std::string& leader, const std::string& manifest);

  bool post_to_core(std::function<void(raft::Core&)> task) override;
  raft::Core::Shared& shared() const override { return shared_; }

  Result<struct raft_io*> open_io(const raft::Identity& identity) override;
  std::unique_ptr<Timer> make_timer() override;
  Result<void> write_identity(const raft::StoredIdentity& stored) override;
  Result<void> write_acknowledged(std::uint64_t index) override;
  Result<void> remove_acknowledged() override;
  void on_commit(std::uint64_t index) override;
  Result<bool> may_install(const raft::Server& leader, std::string_view manifest) override;
  void on_manifest(std::string_view manifest) override;
  void stop() override;
  void on_closed() override { is_closed_ = true; }

  const Surroundings around_;
  raft::StateMachine& machine_;
  mutable raft::Core::Shared shared_;
  SimLoop thread_;
  std::unique_ptr<SimIo> io_;
  std::unique_ptr<raft::Core> core_;
  bool is_started_ = false;
  bool is_closed_ = false;
  std::optional<Duration> closing_since_;  // In order.
  bool is_fetching_ = false;
  Duration fetch_again_at_{0};
  std::deque<std::string> manifests_;  // That others may ask for; the newest last.
};

}  // namespace dkron::sim
