// The apply rules of a snapshot restore.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/state/txn.h"

namespace dkron::state {

// The latest scheduled time that had an outcome in a job that was then deleted.
inline constexpr std::string_view kDeletedUntilKey = "m/deleted-until";
Result<void> remember_deleted_outcomes(Txn& txn, std::uint64_t uid);

Result<Outcome> apply_begin_restore(Txn& txn, const store::BeginRestoreCommand& command);
Result<Outcome> apply_restore_rows(Txn& txn, const store::RestoreRowsCommand& command);
Result<Outcome> apply_settle_restore(Txn& txn, const store::SettleRestoreCommand& command);
Result<Outcome> apply_finish_restore(Txn& txn, const store::FinishRestoreCommand& command);
Result<Outcome> apply_give_up_restore(Txn& txn, const store::GiveUpRestoreCommand& command);
Result<Outcome> apply_erase_rows(Txn& txn, const store::EraseRowsCommand& command);

}  // namespace dkron::state
