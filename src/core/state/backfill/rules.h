// The apply rules of backfills.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "backfill.pb.h"
#include "core/state/txn.h"
#include "history.pb.h"

namespace dkron::state {

Result<void> prepare_start_backfill(const PrepareContext& context,
                                    store::StartBackfillCommand* command);
Result<void> prepare_cancel_backfill(const PrepareContext& context,
                                     store::CancelBackfillCommand* command);
Result<Outcome> apply_start_backfill(Txn& txn, const store::StartBackfillCommand& command);
Result<Outcome> apply_cancel_backfill(Txn& txn, const store::CancelBackfillCommand& command);
Result<Outcome> apply_backfill_run(Txn& txn, const store::BackfillRunCommand& command);
// Starts a dependent job for a backfilled time. Like the root, it waits for conflicting runs.
Result<Outcome> run_backfill_step(Txn& txn, const store::DependentRunCommand& command,
                                  const store::PipelineRun& pipeline, FoundJob* job);
// The run for one time has ended, and so have those of the dependent jobs that it includes.
Result<void> count_backfilled_time(Txn& txn, std::uint64_t uid, bool has_succeeded,
                                   const store::Time& now);
Result<void> end_backfill_run(Txn& txn, const store::OpenGroup& group, std::string_view status,
                              const store::JobState& state);
Result<void> correct_backfill_run(Txn& txn, std::uint64_t uid, const store::Execution& execution);
// For a state that may lack runs which were launched. Runs in progress continue.
Result<void> abandon_backfills(Txn& txn, const store::Time& now, const std::string& by);
Result<void> erase_backfill_executions(Txn& txn, std::uint32_t keep, store::JobState* state);

}  // namespace dkron::state
