// The apply rules of job definitions.
#pragma once

#include <string>
#include <vector>

#include "core/state/subject.h"
#include "core/state/txn.h"
#include "migration.pb.h"

namespace dkron::state {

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

// apply_transaction.cpp
Result<Outcome> apply_transaction(Txn& txn, const store::TransactionCommand& command);

}  // namespace dkron::state
