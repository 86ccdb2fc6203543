// The apply rules of a snapshot restore.
#pragma once

#include "core/state/txn.h"

namespace dkron::state {

Result<Outcome> apply_begin_restore(Txn& txn, const store::BeginRestoreCommand& command);
Result<Outcome> apply_restore_rows(Txn& txn, const store::RestoreRowsCommand& command);
Result<Outcome> apply_settle_restore(Txn& txn, const store::SettleRestoreCommand& command);
Result<Outcome> apply_finish_restore(Txn& txn, const store::FinishRestoreCommand& command);
Result<Outcome> apply_give_up_restore(Txn& txn, const store::GiveUpRestoreCommand& command);
Result<Outcome> apply_erase_rows(Txn& txn, const store::EraseRowsCommand& command);

}  // namespace dkron::state
