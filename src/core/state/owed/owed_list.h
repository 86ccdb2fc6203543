// OwedList: changes the entries of one job, and keeps its totals and its pipeline runs in step.
//
// It holds a copy of the job's rows until save(), so it is opened only where no caller holds
// another: in a command of this subject, or in a deferred task. Raft thread.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "core/state/owed/owed_rows.h"
#include "core/state/txn.h"

namespace dkron::state {

class OwedList {
 public:
  // Nullopt if the job does not exist.
  static Result<std::optional<OwedList>> open(Txn& txn, std::uint64_t uid);
  // Has `edit` change the job's list when the command is otherwise complete, and saves it. It does
  // nothing below kOwedVersion.
  static Result<void> edit_later(Txn& txn, std::uint64_t uid,
                                 std::function<Result<void>(OwedList&)> edit);

  Txn& txn() const { return *txn_; }
  const store::Reader& reader() const { return txn_->batch(); }
  std::uint64_t uid() const { return job_.state.uid(); }
  const FoundJob& job() const { return job_; }
  // For a change that save() is to store.
  store::JobState& edit_state();

  // Replaces the entry with the same key. A TIMES entry must not overlap another.
  Result<void> put(const OwedEntry& entry);
  Result<void> erase(const OwedEntry& entry);
  // Removes and returns what the range selects of the entries that `matches` accepts.
  Result<std::vector<OwedEntry>> take(OwedEntry::Kind kind, std::int64_t first, std::int64_t last,
                                      const std::function<bool(const OwedEntry&)>& matches = {});
  // Adds those times of a TIMES entry that are not listed yet. If an entry of the same sort ends
  // with `previous`, that one grows where it can.
  Result<void> add_times(OwedEntry times, std::int64_t previous = 0);
  // Adds the entry to the one that is only counted.
  Result<void> merge_into_counted(const OwedEntry& entry);
  // Whether trim_pipelines() has to keep the run.
  Result<void> keep_pipeline(std::int64_t id, bool is_kept);

  // Applies the limits, and stores the job's state if anything has changed.
  Result<void> save();

 private:
  OwedList(Txn& txn, FoundJob job) : txn_(&txn), job_(std::move(job)) {}

  Result<bool> extend(const OwedEntry& times, std::int64_t previous);
  Result<void> insert_between(const OwedEntry& time);

  Txn* txn_;
  FoundJob job_;
  bool has_changed_ = false;
};

}  // namespace dkron::state
