#include "core/state/runs/slot_waits.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "core/state/runs/open_run.h"

namespace dkron::state {

Result<bool> needs_slot(Txn& txn, const store::JobDefinition& definition, bool has_limited_node) {
  const bool is_placed = !definition.prefer_tags().entries().empty() ||
                         (!definition.placement().empty() && definition.placement() != "random");
  if (!has_limited_node && !is_placed && definition.pool().empty()) return false;
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  return version >= kSlotsVersion;
}

void begin_wait(const store::JobDefinition& definition, Instant now, store::Target* target) {
  target->set_phase(store::Target::WAITING);
  target->set_pool(definition.pool());
  model::set_time(target->mutable_waiting_since(), now);
}

Result<Taken> find_taken_nodes(Txn& txn, const store::JobDefinition& definition,
                               const store::JobState& state) {
  return counts_by_node(definition) ? read_taken(txn.batch(), definition, state) : Taken();
}

Result<void> publish_waiting(Txn& txn, const store::JobDefinition& definition,
                             const store::JobState& state, const store::OpenGroup& run,
                             const std::string& node) {
  DK_ASSIGN(const auto taken, node.empty() ? Taken() : find_taken_nodes(txn, definition, state));
  const auto job = std::make_shared<const model::Job>(model::to_job(definition, state));
  for (AttemptWaiting& attempt : waiting_attempts(job, facts_of(definition, state), run)) {
    if (!node.empty() && run.targets(attempt.index).node() != node) continue;
    for (const auto& [name, holder] : taken.nodes) attempt.taken_nodes.push_back(name);
    txn.publish(std::move(attempt));
  }
  return {};
}

Result<void> show_wait_in_ledger(Txn& txn, const store::OpenGroup& run) {
  return edit_ledger_row(txn, run, [&run](store::LedgerRow& row) {
    const auto waiting =
        std::ranges::find(run.targets(), store::Target::WAITING, &store::Target::phase);
    if (is_unstarted(run) && waiting != run.targets().end()) {
      row.mutable_wait()->set_pool(waiting->pool());
    } else if (!row.wait().is_over()) {
      row.clear_wait();
    }
  });
}

Result<void> undo_admission(Txn& txn, store::OpenGroup* run, store::Target* target) {
  DK_ASSERT(target->phase() == store::Target::WAITING);
  target->clear_journal();
  target->set_lacks_node(true);
  if (target->attempt() - target->skipped_attempts() > 1) return {};
  target->clear_admitted_at();
  if (!is_unstarted(*run)) return {};
  return edit_ledger_row(txn, *run, [target](store::LedgerRow& row) {
    row.clear_wait();
    row.mutable_wait()->set_pool(target->pool());
  });
}

bool lacks_node(const store::JobState& job, const store::Target& waiting) {
  return job.waits_for_node() || waiting.lacks_node();
}

}  // namespace dkron::state
