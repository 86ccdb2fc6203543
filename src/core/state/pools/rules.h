// The apply rules of pools, and of attempts that wait for a slot.
#pragma once

#include <cstdint>
#include <string>

#include "core/state/txn.h"

namespace dkron::state {

// Of one job that needs slots, because an edit or a cancellation visits them all.
inline constexpr std::uint32_t kWaitingJobRunsLimit = 5'000;

// apply_edits.cpp
Result<void> update_waiting(Txn& txn, const store::JobDefinition& previous,
                            const store::JobDefinition& definition, const store::JobState& state);

// apply_pools.cpp
Result<void> prepare_set_pool(const PrepareContext& context, store::Pool* pool);
Result<Outcome> apply_set_pool(Txn& txn, const store::Pool& command);
Result<Outcome> apply_delete_pool(Txn& txn, const store::DeletePoolCommand& command);
// A job leaves one pool for another. Either may be empty.
Result<Outcome> move_to_pool(Txn& txn, const std::string& before, const std::string& after);

// apply_waiting.cpp
// Whether the leader must give the job's next attempt a slot.
Result<bool> needs_slot(Txn& txn, const store::JobDefinition& definition, bool has_limited_node);
void begin_wait(const store::JobDefinition& definition, Instant now, store::Target* target);
// Publishes the run's waiting attempts, or only the one on `node`.
Result<void> publish_waiting(Txn& txn, const store::JobDefinition& definition,
                             const store::JobState& state, const store::OpenGroup& run,
                             const std::string& node = {});
Result<void> show_wait_in_ledger(Txn& txn, const store::OpenGroup& run);
// For an unstarted run. The caller then closes it, which says nothing about the job's status.
Result<void> skip_waiting_run(Txn& txn, store::LedgerRow::Reason reason, Instant now,
                              store::OpenGroup* run, store::JobState* state);
Result<Outcome> apply_end_wait(Txn& txn, const store::EndWaitCommand& command);

}  // namespace dkron::state
