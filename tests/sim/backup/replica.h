// InstantReplica: a state machine in memory that commits each command at once.
#pragma once

#include <cstdint>
#include <map>
#include <memory>

#include "core/state/commands.h"
#include "core/state/machine.h"
#include "report.h"
#include "sim_store.h"

namespace dkron::sim {

class InstantReplica {
 public:
  using Rows = store::MemoryStore::Rows;

  explicit InstantReplica(const Rows& rows = {}) {
    for (const auto& [key, value] : rows) disk_.batch().put(key, value);
    must(disk_.commit());
    store_ = open_store(disk_);
    machine_ = must(state::Machine::open(*store_, [](const auto&, auto) {}));
    store::SetClusterVersionCommand version;
    version.set_version(state::kMaxClusterVersion);
    if (rows.empty()) apply(state::make_command(state::Kind::SetClusterVersion, version));
  }

  raft::Outcome apply(const raft::Command& command, std::uint64_t index_step = 1) {
    const raft::CommandView view{command.kind, command.version, 0, command.payload};
    auto outcomes = must(machine_->apply(machine_->applied_index() + index_step, {&view, 1}));
    machine_->publish();
    histories_[machine_->applied_index()] = machine_->history();
    return outcomes.front();
  }

  const Rows& rows() const { return disk_.rows(); }
  store::Store& store() { return *store_; }
  state::Machine& machine() { return *machine_; }
  std::uint64_t history_at(std::uint64_t index) const {
    return std::prev(histories_.upper_bound(index))->second;
  }

 private:
  store::MemoryStore disk_;
  std::unique_ptr<store::Store> store_;
  std::unique_ptr<state::Machine> machine_;
  std::map<std::uint64_t, std::uint64_t> histories_;
};

}  // namespace dkron::sim
