// WatchedMachine: the program's state machine with the witness beside it.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/state/machine.h"
#include "storage/store/memory_store.h"
#include "witness.h"

namespace dkron::sim {

class WatchedMachine final : public raft::StateMachine {
 public:
  WatchedMachine(std::string name, Witness& witness, state::Machine& machine,
                 const store::MemoryStore& store)
      : name_(std::move(name)), witness_(witness), machine_(machine), store_(store) {}

  Result<std::vector<raft::Outcome>> apply(std::uint64_t index,
                                           std::span<const raft::CommandView> commands) override;
  Result<std::string> take_snapshot() override;
  Result<void> restore(std::string_view manifest) override;

  void publish() override { machine_.publish(); }
  std::uint64_t applied_index() const override { return machine_.applied_index(); }
  std::uint64_t history() const override { return machine_.history(); }
  void snapshot_stored(std::string_view manifest) override { machine_.snapshot_stored(manifest); }
  Result<bool> holds(std::string_view manifest) override { return machine_.holds(manifest); }
  Result<raft::SnapshotSource> snapshot_source(std::string_view manifest) override {
    return machine_.snapshot_source(manifest);
  }
  Result<raft::SnapshotTarget> snapshot_target(std::string_view manifest) override {
    return machine_.snapshot_target(manifest);
  }
  Result<void> snapshot_received(std::string_view manifest) override {
    return machine_.snapshot_received(manifest);
  }

  std::uint64_t restored() const { return restored_; }

 private:
  const std::string name_;
  Witness& witness_;
  state::Machine& machine_;
  const store::MemoryStore& store_;
  std::uint64_t restored_ = 0;
};

}  // namespace dkron::sim
