// How the late result of a lost attempt changes the outcome of its run.
//
// From kRunOutcomeVersion on, the open row of a run and its executions give the same outcome, and
// every record of that outcome follows a late result. Raft thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/state/txn.h"
#include "history.pb.h"

namespace dkron::state {

// Links the execution of the target's current attempt to the target's other attempts.
Result<void> link_attempt(Txn& txn, const store::OpenGroup& run, const store::Target& target,
                          store::Execution* row);
// Whether the attempt never started, and an earlier one of its target has succeeded meanwhile.
Result<bool> yields_to_late_success(Txn& txn, std::uint64_t uid, const store::Execution& row);
// Brings a target of a run in progress in line with its executions. `row` is stored already.
Result<void> correct_target(Txn& txn, const store::Execution& row, store::OpenGroup* run);

// Of a finished run, from its executions.
Result<store::RunSummary::Outcome> recorded_outcome(Txn& txn, std::uint64_t uid,
                                                    std::int64_t group);
Result<std::string> recorded_status(Txn& txn, std::uint64_t uid, std::int64_t group);
// For Hooks::result_corrected: the outcome to record, or nullopt to leave the records as they are.
Result<std::optional<store::RunSummary::Outcome>> find_corrected_outcome(
    Txn& txn, std::uint64_t uid, const store::Execution& result);

}  // namespace dkron::state
