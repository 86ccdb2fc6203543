// How an attempt begins to wait for a slot, and how the ledger and the leader learn of that.
// pools/apply_waiting.cpp ends the wait.
#pragma once

#include <string>

#include "core/state/runs/gaps.h"
#include "core/state/runs/open_run.h"
#include "core/state/txn.h"
#include "domain/model/rows.h"

namespace dkron::state {

// Whether the leader must give the job's next attempt a slot.
Result<bool> needs_slot(Txn& txn, const store::JobDefinition& definition, bool has_limited_node);
void begin_wait(const store::JobDefinition& definition, Instant now, store::Target* target);
// The nodes to which a waiting attempt of the job may not move.
Result<Taken> find_taken_nodes(Txn& txn, const store::JobDefinition& definition,
                               const store::JobState& state);
// Publishes the run's waiting attempts, or only the one on `node`.
Result<void> publish_waiting(Txn& txn, const store::JobDefinition& definition,
                             const store::JobState& state, const store::OpenGroup& run,
                             const std::string& node = {});
Result<void> show_wait_in_ledger(Txn& txn, const store::OpenGroup& run);
// apply_edits.cpp
Result<void> update_waiting(Txn& txn, const store::JobDefinition& previous,
                            const store::JobDefinition& definition, const store::JobState& state);

// Does nothing if the run has no row, or if that was trimmed.
template <class Edit>
Result<void> edit_ledger_row(Txn& txn, const store::OpenGroup& run, Edit edit) {
  if (!is_scheduled(run)) return {};
  const std::string key = store::keys::ledger(run.uid(), model::get_time(run.scheduled_at()));
  DK_ASSIGN(auto row, txn.find<store::LedgerRow>(key));
  if (!row || row->group() != run.group()) return {};
  edit(*row);
  note_edited_row(txn, run.uid(), *row);
  txn.put(key, *row);
  return {};
}

inline constexpr ClusterVersion kNodeWindowVersion = 11;
// For an attempt that never reached its node, and now waits for one. A first attempt counts as
// unstarted again, so that holds, edits and the window apply to it.
Result<void> undo_admission(Txn& txn, store::OpenGroup* run, store::Target* target);
// For views: whether it waits because no node is there, and not for a slot.
bool lacks_node(const store::JobState& job, const store::Target& waiting);

}  // namespace dkron::state
