// What a backfill that skips a time, starts at a step or is abandoned means for the list.
#include <algorithm>
#include <utility>
#include <vector>

#include "core/state/backfill/backfill_plan.h"
#include "core/state/backfill/backfill_rows.h"
#include "core/state/history/run_index.h"
#include "core/state/owed/rules.h"
#include "core/state/owed/time_facts.h"
#include "core/state/owed/undone.h"
#include "core/state/pipelines/rules.h"
#include "core/state/reasons.h"
#include "core/state/runs/ledger_notes.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"

namespace dkron::state {
namespace {

using store::LedgerRow;

// A pipeline run that takes over the entry's time must keep its doubt.
LedgerRow::Reason reason_with_doubt(const OwedEntry& entry) {
  const bool would_lose_doubt = is_uncertain(entry) && !may_have_run(entry.reason());
  return would_lose_doubt ? LedgerRow::RESTORED : entry.reason();
}

// The root has succeeded outside of any pipeline run, so the new one cannot have copied that.
Result<void> keep_root_success(Txn& txn, const OwedEntry& entry, Pipeline* pipeline) {
  DK_ASSERT(entry.has_root_success());
  store::PipelineStep root;
  root.set_group(entry.root_success().run());
  *root.mutable_values() = entry.root_success().values();
  DK_TRY(put_succeeded_root(std::move(root), pipeline));
  // The other steps that the backfill leaves out stay owed.
  pipeline->run().set_unstarted_root(reason_with_doubt(entry));
  return pipeline->write(txn.batch());
}

// Times that are equally far apart share an entry.
void append_time(std::int64_t time, std::vector<OwedEntry>* entries) {
  const bool fits =
      !entries->empty() && (entries->back().count() == 1 ||
                            time - entries->back().last() == entries->back().interval_ns());
  OwedEntry& entry = fits ? entries->back() : entries->emplace_back();
  fits ? entry.set_interval_ns(time - entry.last()) : entry.set_first(time);
  entry.set_last(time);
  entry.set_count(entry.count() + 1);
}

}  // namespace

// The old servers, or the cluster after the snapshot, may have run any of its remaining times.
Result<void> note_abandoned_backfill(Txn& txn, const store::Backfill& backfill) {
  if (!has_pending(backfill) || backfill.request().missed_only()) return {};
  DK_ASSIGN(const auto times, read_backfill_times(txn.batch(), backfill.uid()));
  const std::size_t launched = std::min<std::size_t>(backfill.launched(), times.size());
  return owe_backfill_times(txn, backfill, std::span(times).subspan(launched));
}

Result<void> owe_backfill_times(Txn& txn, const store::Backfill& backfill,
                                std::span<const Instant> times) {
  DK_ASSERT(std::ranges::is_sorted(times));
  const store::BackfillRequest& request = backfill.request();
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  DK_ASSIGN(const auto closures, txn.read<store::OwedClosures>(owed_closures_key(backfill.uid())));
  std::vector<OwedEntry> entries;
  for (const Instant time : times) {
    const TimeFacts facts{.undone_at = index_time(model::get_time(backfill.started_at())),
                          .is_repeat = true,
                          .decided_at = find_decision(closures, index_time(time))};
    if (version < kSafeDefaultsVersion || !is_settled(facts))
      append_time(index_time(time), &entries);
  }
  for (OwedEntry& entry : entries) {
    entry.set_cause(OwedEntry::MISSED);
    entry.set_reason(LedgerRow::RESTORED);
    entry.set_is_lost(true);
    if (version >= kSafeDefaultsVersion) *entry.mutable_changed_at() = backfill.started_at();
    entry.set_is_separate(true);
    entry.set_is_root_only(!request.include_dependents());
    entry.set_from_step(request.from_step());
  }
  return OwedList::edit_later(txn, backfill.uid(), [entries](OwedList& list) -> Result<void> {
    for (const OwedEntry& entry : entries) DK_TRY(list.add_times(entry));
    return {};
  });
}

Result<void> note_skipped_backfill_time(Txn& txn, const store::Backfill& backfill, Instant time) {
  // A catch-up has only times that the ledger has recorded already.
  if (backfill.request().missed_only()) return {};
  LedgerRow row;
  model::set_time(row.mutable_first(), time);
  model::set_time(row.mutable_last(), time);
  row.set_reason(LedgerRow::NEEDS_UNMET);
  OwedEntry entry = undone_times(row);
  entry.set_is_separate(true);
  entry.set_is_root_only(!backfill.request().include_dependents());
  // What has succeeded for this time before is not undone.
  return OwedList::edit_later(txn, backfill.uid(), [entry, time](OwedList& list) -> Result<void> {
    DK_ASSIGN(const auto row_of_time, find_outcome(list.reader(), list.uid(), time));
    if (row_of_time && work_of(*row_of_time) == Work::Started) return {};
    return record_undone(list, entry, OwedSource::Adoption);
  });
}

Result<void> note_unstarted_root(Txn& txn, const store::Backfill&,
                                 const store::BackfillRunCommand& command) {
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version < kOwedVersion) return {};
  const std::uint64_t uid = command.uid();
  DK_ASSIGN(auto pipeline, Pipeline::find(txn.batch(), pipeline_root(uid, command.group())));
  if (!pipeline || pipeline->phase(kRootStep) == StepPhase::Succeeded) return {};
  const Instant time = model::get_time(command.scheduled_at());
  DK_ASSIGN(const auto entry, find_owed_time(txn.batch(), uid, index_time(time)));
  if (entry && entry->has_root_success()) return keep_root_success(txn, *entry, &*pipeline);
  if (pipeline->phase(kRootStep) != StepPhase::LeftOut) return {};
  DK_ASSIGN(const auto row, find_outcome(txn.batch(), uid, time));
  DK_ASSIGN(auto work, read_work(txn.batch(), uid));
  const bool was_missed = row && row->group() == 0 && work[time] != Work::Started &&
                          has_trait(row->reason(), kOwed | kOwedIfEach);
  // An entry with a pipeline run is about the steps that this run has copied from that one.
  if (entry && !entry->is_root_only() && entry->pipeline_run() == 0) {
    pipeline->run().set_unstarted_root(reason_with_doubt(*entry));
  } else if (was_missed) {
    pipeline->run().set_unstarted_root(row->reason());
  }
  return pipeline->write(txn.batch());
}

Result<bool> has_only_dismissed_failures(const Pipeline& pipeline, std::int64_t time) {
  const auto first = pipeline.graph().find(pipeline.run().from_step());
  if (!first || pipeline.run().revision() > 0) return false;
  const std::vector<bool> is_included = pipeline.graph().steps_from(*first);
  for (StepId id = *first; id < pipeline.graph().size(); ++id) {
    if (is_included[id] && is_unsuccessful(pipeline.phase(id))) return false;
  }
  return was_dismissed(pipeline.reader(), pipeline.run().root().uid(), time);
}

}  // namespace dkron::state
