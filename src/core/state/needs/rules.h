// The apply rules of `needs`. They do nothing for a job that neither has needs nor is needed, and
// no job has either before kNeedsVersion.
#pragma once

#include <cstdint>
#include <optional>

#include "core/state/subject.h"
#include "core/state/txn.h"
#include "needs.pb.h"

namespace dkron::state {

// apply_links.cpp
// Refuses unknown jobs and cycles. A new parent can close a cycle too.
Result<Outcome> check_needs(Txn& txn, const std::optional<FoundJob>& stored,
                            const store::JobDefinition& definition);
// Updates `needed_by` of the other jobs. A job that is created or deleted has an empty definition.
Result<void> move_to_needed_jobs(Txn& txn, const store::JobDefinition& before,
                                 const store::JobDefinition& after);

// apply_results.cpp
Result<void> record_needed_run(Txn& txn, const EndedRun& ended);
Result<void> correct_needed_run(Txn& txn, const store::JobState& state,
                                const store::DoneCommand& result, const store::Execution& row);
Result<void> record_needed_mark(Txn& txn, std::uint64_t uid, const store::Root& root, Instant time,
                                Instant now);
// Takes results from the executions of a needed job, for runs that it has not seen ending.
Result<void> adopt_needed_results(Txn& txn, const store::JobState& state,
                                  std::int64_t first_group = 0);
void erase_needed_results(Txn& txn, std::uint64_t uid);
// Whether a manual run can stand for a scheduled one. `root` is that run, or that of its pipeline.
Result<bool> had_default_inputs(Txn& txn, const store::Root& root,
                                const store::RunInputs& own_inputs);

// apply_waits.cpp
Result<void> find_unmet_need(Txn& txn, const store::JobDefinition& definition, Instant time,
                             store::NeedStatus* unmet);
Result<void> await_needs(Txn& txn, const store::JobDefinition& definition, Instant time,
                         Instant since, store::JobState* state);
Result<Outcome> apply_settle_needs(Txn& txn, const store::SettleNeedsCommand& command);

}  // namespace dkron::state
