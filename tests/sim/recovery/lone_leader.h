// LoneLeader: one term of the real leader::Leader, over a log that commits without other servers.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/state/machine.h"
#include "roles/leader/leader.h"
#include "sim_nodes.h"

namespace dkron::sim {

// What a recovery adds to the survivor's log.
std::vector<raft::Command> recovery_commands(Instant now);

class LoneLeader final : public Headquarters, private raft::Node {
 public:
  static constexpr const char* kName = "server";

  struct World {
    SimTime& time;
    Random& random;
    const Clock& clock;
    const Faults& faults;
    SimNetwork& network;
    Fleet& fleet;
    store::Store& store;
    Instant recovered_at;
    std::function<void(const state::Change&)> on_change;
    Sites sites{};
    rpc::RunClient* client = nullptr;  // Takes the place of the fleet's nodes.
    std::function<void(std::uint64_t index, const std::vector<raft::Command>&)> before_entry{};
  };
  // Applies `offline` before it leads.
  LoneLeader(World world, const std::vector<raft::Command>& offline);
  ~LoneLeader() override { loop_.kill(); }

  state::Control& control() { return leader_->control(); }
  const runner::Services& runner_services() const { return leader_->runner_services(); }
  const std::string& name() const override { return name_; }
  void report(std::uint64_t uid, model::Execution execution,
              std::function<void(bool)> done) override;

 private:
  std::vector<raft::Outcome> apply(const std::vector<raft::Command>& commands);
  void load_state();
  leader::Leader::Services leader_services();

  void propose(std::vector<raft::Command> commands, raft::ProposeCallback done, bool) override;
  raft::Status status() const override;
  raft::Identity identity() const override { return {}; }
  std::uint64_t applied_index() const override { return machine_->applied_index(); }
  void barrier(OnDone done) override { done({}); }
  void together(const Task& proposing) override { proposing(); }
  // The leader calls none of these.
  void found(OnDone) override {}
  void adopt(std::uint64_t, std::uint64_t, OnDone) override {}
  void bootstrap(std::uint64_t, std::vector<raft::InitialVoter>, OnDone) override {}
  void settle_initial_voter(std::string, OnDone) override {}
  void add_server(std::string, std::string, OnDone) override {}
  void promote(std::string, OnDone) override {}
  void demote(std::string, OnDone) override {}
  void remove_server(std::uint64_t, OnDone) override {}
  void transfer_leadership(raft::Successor, OnDone) override {}
  void accept(UniqueFd) override {}
  void snapshot(OnDone) override {}
  void close() override {}

  World world_;
  const std::string name_ = kName;
  SimLoop loop_{world_.time};
  SimWorkers workers_{loop_, world_.random, world_.faults};
  telemetry::Metrics metrics_;
  telemetry::Timings timings_{metrics_};
  state::JobIndex index_;
  executor::Registry executors_;
  SimNodes nodes_;
  std::unique_ptr<state::Machine> machine_;
  std::unique_ptr<leader::Leader> leader_;
};

}  // namespace dkron::sim
