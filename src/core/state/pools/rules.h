// The apply rules of pools, and of attempts that wait for a slot.
#pragma once

#include <cstdint>
#include <string>

#include "core/state/txn.h"

namespace dkron::state {

// apply_pools.cpp
Result<void> prepare_set_pool(const PrepareContext& context, store::Pool* pool);
Result<Outcome> apply_set_pool(Txn& txn, const store::Pool& command);
Result<void> prepare_pause_pool(const PrepareContext& context, store::PausePoolCommand* command);
// The answer is the pool, or empty if it was already as requested.
Result<Outcome> apply_pause_pool(Txn& txn, const store::PausePoolCommand& command);
Result<void> carry_over_pool_pauses(Txn& txn, std::uint32_t generation);
Result<Outcome> apply_delete_pool(Txn& txn, const store::DeletePoolCommand& command);
// A job leaves one pool for another. Either may be empty.
Result<Outcome> move_to_pool(Txn& txn, const std::string& before, const std::string& after);

// apply_waiting.cpp
// For an unstarted run. The caller then closes it, which says nothing about the job's status.
Result<void> skip_waiting_run(Txn& txn, store::LedgerRow::Reason reason, Instant now,
                              store::OpenGroup* run, store::JobState* state);
Result<Outcome> apply_end_wait(Txn& txn, const store::EndWaitCommand& command);

}  // namespace dkron::state
