// The apply rules of the run index.
#pragma once

#include <cstdint>
#include <string>

#include "core/state/history/run_index.h"
#include "core/state/subject.h"
#include "core/state/txn.h"

namespace dkron::state {

// These collect summaries in the Txn.
void index_run(Txn& txn, store::RunSummary summary);
Result<void> index_closed_run(Txn& txn, const EndedRun& ended);
Result<void> index_times(Txn& txn, std::uint64_t uid, const std::string& job,
                         const store::LedgerRow& row);
// Stores the collected summaries, and trims the index. No refusal may follow in the same command.
Result<void> write_run_index(Txn& txn);
// The real result of a lost attempt has changed the outcome of a finished run.
Result<void> correct_indexed_run(Txn& txn, const store::JobState& state,
                                 const store::DoneCommand& command, const store::Execution& result);
// The time has been launched again. Its run that never started gets the reason LOST.
Result<void> supersede_lost_run(Txn& txn, std::uint64_t uid, Instant time);
// Executions from before `now` have been stored without a summary.
Result<void> mark_run_index_incomplete(Txn& txn, Instant now);

}  // namespace dkron::state
