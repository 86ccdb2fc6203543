// The apply rules of job definitions.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/state/subject.h"
#include "core/state/txn.h"
#include "migration.pb.h"
#include "restore.pb.h"

namespace dkron::state {

// apply_defaults.cpp
Result<void> store_first_timezone(Txn& txn, const std::string& timezone);
Result<Outcome> apply_adopt_defaults(Txn& txn, const store::AdoptDefaultsCommand& command);

// apply_ephemeral.cpp
Result<void> erase_ephemeral_job(Txn& txn, const EndedRun& ended);

// apply_family.cpp
Result<Outcome> check_parents(Txn& txn, const store::JobDefinition& definition);
Result<void> move_to_parents(Txn& txn, const std::string& child,
                             const std::vector<std::string>& before,
                             const std::vector<std::string>& after);
Result<void> add_deferred_dependents(Txn& txn);

// apply_hold.cpp
Result<void> prepare_hold_job(const PrepareContext& context, store::HoldJobCommand* command);
Result<Outcome> apply_hold_job(Txn& txn, const store::HoldJobCommand& command);
Result<void> carry_over_holds(Txn& txn, std::uint32_t generation);

// apply_import.cpp
Result<void> prepare_import_history(const PrepareContext& context,
                                    store::ImportHistoryCommand* command);
Result<Outcome> apply_import_history(Txn& txn, const store::ImportHistoryCommand& command);

// apply_jobs.cpp
Result<Outcome> apply_set_job(Txn& txn, const store::SetJobCommand& command);
Result<Outcome> apply_delete_job(Txn& txn, const store::DeleteJobCommand& command);
Result<void> erase_job(Txn& txn, const store::JobDefinition& definition);
Result<Outcome> apply_toggle_job(Txn& txn, const store::ToggleJobCommand& command);
Result<Outcome> apply_delete_executions(Txn& txn, const store::DeleteExecutionsCommand& command);
Result<Outcome> apply_set_next(Txn& txn, const store::SetNextCommand& command);

// apply_partial_restore.cpp
Result<void> prepare_restore_objects(const PrepareContext& context,
                                     store::RestoreObjectsCommand* command);
Result<Outcome> apply_restore_objects(Txn& txn, const store::RestoreObjectsCommand& command);

// apply_restored_history.cpp
// `snapshot` has a job of this name too. The first is for a job that has just been created.
Result<void> adopt_history(Txn& txn, const store::Reader& snapshot, const std::string& name);
Result<void> add_missing_executions(Txn& txn, const store::Reader& snapshot,
                                    const std::string& name, const store::Time& now);

// apply_transaction.cpp
Result<Outcome> apply_transaction(Txn& txn, const store::TransactionCommand& command);

// finished_jobs.cpp
// For a job that is about to be deleted automatically.
Result<void> remember_finished_job(Txn& txn, const store::JobDefinition& job,
                                   const store::JobState& state);
// For a command that creates a job.
Result<Outcome> refuse_finished_job(Txn& txn, const store::SetJobCommand& command);
Result<Outcome> apply_forget_finished_jobs(Txn& txn,
                                           const store::ForgetFinishedJobsCommand& command);

}  // namespace dkron::state
