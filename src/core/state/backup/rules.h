// The apply rules of a snapshot restore.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/state/txn.h"

namespace dkron::state {

// The latest scheduled time that had an outcome in a job that was then deleted.
inline constexpr std::string_view kDeletedUntilKey = "m/deleted-until";
Result<void> remember_deleted_outcomes(Txn& txn, std::uint64_t uid);

// Conflict unless this restore is in progress.
Result<void> check_restore_id(const store::RestoreState& restore, std::uint64_t id);
// Records the unfinished runs of one job of a snapshot as lost. `restored` works on its rows.
Result<void> lose_runs(Txn& restored, std::uint64_t uid, Instant now);

Result<Outcome> apply_begin_restore(Txn& txn, const store::BeginRestoreCommand& command);
Result<Outcome> apply_restore_rows(Txn& txn, const store::RestoreRowsCommand& command);
Result<Outcome> apply_settle_restore(Txn& txn, const store::SettleRestoreCommand& command);
Result<Outcome> apply_finish_restore(Txn& txn, const store::FinishRestoreCommand& command);
Result<Outcome> apply_give_up_restore(Txn& txn, const store::GiveUpRestoreCommand& command);
Result<Outcome> apply_erase_rows(Txn& txn, const store::EraseRowsCommand& command);

}  // namespace dkron::state
