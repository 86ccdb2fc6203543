// The data of a server in the fencing simulation: its state machine, and its log as a recovery
// reads and replaces it.
//
// The state is the list of all applied commands, and a snapshot's manifest contains that list. The
// recovery records and the fenced servers are also kept in a store, where EpochGuard reads them.
#pragma once

#include <cstdint>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "coordination/recover/inspect.h"
#include "sim_disk.h"
#include "storage/store/memory_store.h"
#include "store.pb.h"

namespace dkron::sim {

using Commands = std::vector<raft::Command>;
using Writes = std::set<std::string>;

raft::Command make_client_write(std::string payload);
Writes client_writes_of(const Commands& commands);

class FencingMachine final : public raft::StateMachine {
 public:
  explicit FencingMachine(Task on_replaced) : on_replaced_(std::move(on_replaced)) {}

  store::MemoryStore& store() { return store_; }
  const Commands& commands() const { return commands_; }

  Result<std::vector<raft::Outcome>> apply(std::uint64_t index,
                                           std::span<const raft::CommandView> commands) override;
  void publish() override {}
  std::uint64_t applied_index() const override { return index_; }
  Result<std::string> take_snapshot() override;
  void snapshot_stored(std::string_view) override {}
  Result<void> restore(std::string_view manifest) override;
  Result<bool> holds(std::string_view) override { return true; }
  Result<raft::SnapshotSource> snapshot_source(std::string_view) override { return no_files(); }
  Result<raft::SnapshotTarget> snapshot_target(std::string_view) override { return no_files(); }
  Result<void> snapshot_received(std::string_view) override { return no_files(); }

 private:
  static std::unexpected<Error> no_files() { return fail(ErrorCode::Unsupported, "no files"); }
  void apply_to_store(const raft::Command& command);

  const Task on_replaced_;
  store::MemoryStore store_;
  Commands commands_;
  store::Recoveries recoveries_;
  store::FencedServers fenced_;
  std::uint64_t index_ = 0;
};

// What recover::inspect() reports about a data directory, as far as a plan needs it.
recover::Inspection inspect_disk(const SimDisk& disk);
// The latest one in the log.
std::vector<raft::Server> read_configuration(const SimDisk& disk);
// The commands of the snapshot and of the log entries up to this index.
Commands read_commands(const SimDisk& disk, std::uint64_t up_to);

struct FreshLog {
  raft::Identity identity;
  std::uint64_t term = 0;
  std::uint64_t index = 0;
  std::vector<std::string> voters;
  Commands commands;  // At least one, unless there is a manifest.
  std::string manifest{};
};
// Replaces everything on the disk with one snapshot.
void write_fresh_log(const FreshLog& log, SimDisk* disk);

}  // namespace dkron::sim
