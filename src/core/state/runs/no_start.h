// Whether the work of a run has started, from kUnstartedRunsVersion on.
//
// A run in progress counts its attempts that were lost or never started. If those are all of its
// attempts when it ends, the record of its scheduled time gets a store::NoStart mark, which
// outlives the executions. Later reports of the nodes change the counts, or the mark. Raft thread.
#pragma once

#include <cstdint>
#include <optional>

#include "core/state/subject.h"
#include "core/state/txn.h"

namespace dkron::state {

// Counts the finished attempt in `run`, and marks `row` if it never started.
Result<void> count_attempt(Txn& txn, const store::DoneCommand& result, const store::Target& target,
                           store::OpenGroup* run, store::Execution* row);
// Has the leader ask the node about the attempt, if it was lost before its start was reported.
Result<void> list_lost_attempt(Txn& txn, const store::DoneCommand& result,
                               const store::JobDefinition& definition, const store::OpenGroup& run,
                               const store::Target& target);

// Nullopt if an attempt of the finished run has started.
std::optional<store::NoStart> no_start_of(const store::OpenGroup& run);
Result<void> mark_unstarted_time(Txn& txn, const EndedRun& ended);

// Takes a result for an attempt that is not open. `earlier` is its execution before that result.
Result<void> settle_lost_attempt(Txn& txn, const store::DoneCommand& result,
                                 const std::optional<store::Execution>& earlier);
// The node has reported that it is running the attempt.
Result<void> confirm_lost_start(Txn& txn, std::uint64_t uid, const store::Execution& lost);

Result<Outcome> apply_forget_lost_attempts(Txn& txn,
                                           const store::ForgetLostAttemptsCommand& command);

}  // namespace dkron::state
