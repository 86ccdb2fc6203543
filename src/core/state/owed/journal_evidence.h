// Which entries of the list a lost history (start/doubt.h) leaves in no doubt. Raft thread.
#pragma once

#include <cstdint>
#include <optional>

#include "core/state/owed/owed_list.h"
#include "core/state/start/doubt.h"

namespace dkron::state {

// Whether reports may already show that a new entry with this reason has not run.
Result<bool> may_be_reported(Txn& txn, store::LedgerRow::Reason reason);

// For an entry that may have run: its times from this one on have no run that is not recorded or
// reported. Nullopt if that holds for none of them.
Result<std::optional<std::int64_t>> find_first_certain_time(const OwedList& list,
                                                            const LostHistory& lost,
                                                            const OwedEntry& entry);

// For the pipeline run of such an entry: records that its withheld root and retries never started.
Result<void> clear_withheld_steps(OwedList& list, const OwedEntry& entry);

}  // namespace dkron::state
