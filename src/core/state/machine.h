// Machine: the replicated state machine over the store.
//
// Implements raft::StateMachine: each entry becomes one batch of rows together with its index.
// apply() depends on the log alone: no clock, no zone data, no chance, no local configuration. What
// needs them was decided by the proposer and stands in the command. Raft thread only, except where
// said.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/state/changes.h"
#include "core/state/definitions/definition_cache.h"
#include "core/state/features.h"
#include "core/state/recent_requests.h"
#include "domain/model/jobs/ancestry.h"
#include "storage/raft/node.h"
#include "storage/store/store.h"

namespace dkron::state {

// Limits that are part of the replicated semantics: the same on every server and in every version,
// or replicas diverge.
inline constexpr std::uint32_t kDefaultKeepExecutions = 100;
inline constexpr std::uint32_t kLedgerRowsLimit = 1'000;
inline constexpr Duration kLedgerAgeLimit = hours(24 * 30);
// Outcomes that lie further ahead of the clock than this are of a clock that was wrong.
inline constexpr Duration kClockBack = minutes(5);
inline constexpr std::uint32_t kRangeCountLimit = 10'000;
// At least so many: those of the ten seconds in which a request may be sent again, at full speed.
inline constexpr std::uint64_t kRememberedRequests = 262'144;
inline constexpr std::size_t kRememberedPayloadBytes = 256;
inline constexpr int kStatisticsDays = 400;
inline constexpr int kRememberedRecoveries = 100;
// Runs for which a job waits for further parents.
inline constexpr std::size_t kGatherings = 100;
// That share a concurrency_key.
inline constexpr int kKeyedJobsLimit = 100;
// Of one command.
inline constexpr std::size_t kRunsLostAtOnce = 256;
inline constexpr std::uint32_t kRunsCanceledAtOnce = 4'096;
inline constexpr std::size_t kRowsErasedAtOnce = 4'096;

class Txn;

class Machine final : public raft::StateMachine {
 public:
  // With the index of their entry.
  using OnChanges = std::function<void(Changes, std::uint64_t index)>;

  // `store` outlives the machine. `on_changes` is called on the raft thread and must only hand
  // over.
  static Result<std::unique_ptr<Machine>> open(store::Store& store, OnChanges on_changes);
  ~Machine() override;

  // Sees every entry once it is applied. A call with `previous == index` has no entry: the state
  // starts there, as it does now and after a Raft snapshot was installed. Set before Raft starts.
  using Tap = std::function<void(std::uint64_t previous, std::uint64_t index, std::uint64_t history,
                                 std::span<const raft::CommandView> commands)>;
  void set_tap(Tap tap);
  DefinitionCache& definitions() { return definitions_; }  // For any thread.

  Result<std::vector<raft::Outcome>> apply(std::uint64_t index,
                                           std::span<const raft::CommandView> commands) override;
  void publish() override;
  std::uint64_t applied_index() const override { return applied_index_; }
  std::uint64_t history() const override { return history_; }
  raft::Versions versions() const override {
    return {cluster_version_, kOldestLiveVersion, kMaxClusterVersion, kOldestLiveRelease};
  }
  Result<std::string> take_snapshot() override;
  void snapshot_stored(std::string_view manifest) override;
  Result<void> restore(std::string_view manifest) override;
  Result<bool> holds(std::string_view manifest) override;
  Result<raft::SnapshotSource> snapshot_source(std::string_view manifest) override;
  Result<raft::SnapshotTarget> snapshot_target(std::string_view manifest) override;
  Result<void> snapshot_received(std::string_view manifest) override;

 private:
  Machine(store::Store& store, OnChanges on_changes);
  Result<void> load();
  Result<raft::Outcome> apply_once(const raft::CommandView& command, Txn& txn);
  void set_newest_checkpoint(const std::string& name);
  bool is_held(const std::string& checkpoint) const;

  store::Store& store_;
  OnChanges on_changes_;
  Tap tap_;
  std::uint64_t applied_index_ = 0;
  std::uint64_t history_ = 0;
  ClusterVersion cluster_version_ = kFirstClusterVersion;
  RecentRequests requests_;
  Changes changes_;
  DefinitionCache definitions_;
  std::optional<model::Ancestry> ancestry_;
  std::string previous_checkpoint_;
  std::string newest_checkpoint_;
  // Checkpoints that are being sent, until nobody holds them.
  std::map<std::string, std::weak_ptr<void>> sent_;
};

}  // namespace dkron::state
