// Whether a job owes what it has left undone, and which entry stands for it.
#include <algorithm>
#include <utility>

#include "core/state/backfill/backfill_plan.h"
#include "core/state/definitions/job_facts.h"
#include "core/state/history/run_index.h"
#include "core/state/owed/blocking_run.h"
#include "core/state/owed/rules.h"
#include "core/state/owed/time_facts.h"
#include "core/state/owed/undone.h"
#include "core/state/reasons.h"
#include "core/state/runs/ledger_notes.h"
#include "core/state/runs/run_history.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

bool is_timer(const store::JobDefinition& job) {
  return job.schedules().empty() && model::is_one_time_schedule(job.schedule());
}

void keep_only_time(std::int64_t time, OwedEntry* entry) {
  entry->set_kind(OwedEntry::TIMES);
  entry->set_first(time);
  entry->set_last(time);
  entry->set_count(1);
  entry->clear_count_is_minimum();
  entry->clear_schedule();
}

// Runs overlap, and a queued time is dropped late, so results do not come in the order of times.
Result<bool> has_later_success(const OwedList& list, std::int64_t time) {
  const store::JobState& job = list.job().state;
  if (index_time(model::get_time(job.last_success())) <= time) return false;
  if (job.dependent_jobs().empty()) {
    DK_ASSIGN(const auto runs, list_runs(list.reader(), job.uid(), time));
    return std::ranges::any_of(runs, [time](const RunRecord& run) {
      return run.outcome == store::RunSummary::SUCCESS && index_time(run.scheduled_at) > time;
    });
  }
  bool is_found = false;
  DK_TRY(scan_rows<store::PipelineRun>(list.reader(), pipeline_key(pipeline_root(job.uid(), time)),
                                       store::keys::end_of(pipelines_of(job.uid())),
                                       [&](std::string_view, const store::PipelineRun& run) {
                                         is_found =
                                             run.graph_id() != 0 && has_succeeded(run) &&
                                             index_time(model::get_time(run.scheduled_at())) > time;
                                         return !is_found;
                                       }));
  return is_found;
}

// For a job of which only the latest time must succeed.
Result<bool> is_bad_time(const OwedList& list, const OwedEntry& entry) {
  const auto& [definition, state] = list.job();
  if (entry.cause() == OwedEntry::CANCELED ||
      (definition.disabled() && state.disabled_reason().empty()))
    return false;
  // A timer has no later run that could make up for a skip.
  if (is_timer(definition) && has_trait(entry.reason(), kOverlaps)) return true;
  const bool is_of_root = entry.pipeline_run() == 0 || entry.step() == state.name();
  DK_ASSIGN(const ClusterVersion version, list.txn().cluster_version());
  // The run of another job does not do this job's work.
  const bool has_lost_to_other_job =
      version >= kSafeDefaultsVersion && entry.reason() == store::LedgerRow::CONCURRENCY &&
      !entry.blocked_by_job().empty() && concurrency_of(definition) == Concurrency::Forbid;
  if (entry.cause() == OwedEntry::MISSED && !has_trait(entry.reason(), kOwed) &&
      !has_lost_to_other_job && (is_of_root || entry.reason() == store::LedgerRow::DISABLED)) {
    DK_ASSIGN(const auto blocking, find_blocking_run(list.reader(), state, entry));
    if (!blocking) return false;
    DK_ASSIGN(const bool hangs,
              is_hung(list.reader(), *blocking, model::get_time(entry.changed_at())));
    if (!hangs) return false;
  }
  DK_ASSIGN(const bool is_outdated, has_later_success(list, entry.last()));
  return !is_outdated;
}

// A request that has launched nothing yet applies to the entry that replaces its own, but must not
// undo a cancellation.
void keep_request(const OwedEntry& earlier, OwedEntry* entry) {
  if (earlier.progress() != OwedEntry::REQUESTED || needs_consent(*entry) ||
      (earlier.awaits_turn() && !entry->awaits_turn()) || entry->cause() == OwedEntry::CANCELED)
    return;
  entry->set_progress(OwedEntry::REQUESTED);
  if (!earlier.awaits_turn()) entry->clear_awaits_turn();
  entry->set_requested_by(earlier.requested_by());
  *entry->mutable_requested_at() = earlier.requested_at();
}

Result<void> add_to_latest(OwedList& list, const OwedEntry& entry) {
  DK_ASSIGN(const auto earlier, find_owed_from(list.reader(), list.uid(), OwedEntry::LATEST));
  const bool is_newest = !earlier || entry.last() > earlier->last();
  // A time within the entry's range has most likely been counted.
  if (!is_newest && entry.last() >= earlier->first()) return {};
  OwedEntry latest = is_newest ? entry : *earlier;
  latest.set_kind(OwedEntry::LATEST);
  latest.clear_interval_ns();
  latest.clear_schedule();
  if (!earlier) return list.put(latest);
  latest.set_first(std::min(entry.first(), earlier->first()));
  latest.set_count(entry.count() + earlier->count());
  latest.set_count_is_minimum(entry.count_is_minimum() || earlier->count_is_minimum());
  if (is_newest) keep_request(*earlier, &latest);
  return list.put(latest);
}

// Whether a pipeline run has ended without an attempt at what is left: its step was skipped, or its
// failure is the one for which the time was listed already.
bool is_left_untried(const OwedEntry& earlier, const OwedEntry& entry) {
  if (entry.pipeline_run() == 0 || entry.pipeline_run() != earlier.pipeline_run()) return false;
  return entry.run() == 0 || (entry.step() == earlier.step() && entry.run() == earlier.run());
}

// The entry of a time that has been tried again, or whose result has been corrected.
OwedEntry updated_entry(const std::string& root, const OwedEntry& earlier, OwedEntry entry,
                        OwedSource source) {
  const bool is_correction = source == OwedSource::Correction;
  // A run of the root alone does not change what is left of the steps.
  if (entry.pipeline_run() == 0 && (earlier.pipeline_run() != 0 || earlier.has_root_success())) {
    OwedEntry kept = earlier;
    kept.set_is_lost(earlier.is_lost() || entry.is_lost());
    kept.clear_progress();
    const bool has_root_undone = !earlier.has_root_success() && earlier.step() == root;
    if (is_root_repeat(entry) && !has_root_undone) *kept.mutable_root_repeat() = std::move(entry);
    return kept;
  }
  entry.set_kind(earlier.kind());
  entry.set_first(earlier.first());
  entry.set_count(earlier.count());
  entry.set_count_is_minimum(earlier.count_is_minimum());
  entry.set_is_stale(entry.is_stale() || (earlier.is_stale() && is_correction));
  entry.set_is_separate(earlier.is_separate() || entry.is_separate());
  entry.set_is_root_only(earlier.is_root_only() && entry.pipeline_run() == 0);
  // A mark of a step leaves the root's earlier failure as the cause of the pipeline run.
  if (earlier.has_root_success() && entry.run() < earlier.root_success().run())
    *entry.mutable_root_success() = earlier.root_success();
  keep_request(earlier, &entry);
  // A request that was made despite this doubt stays.
  if (earlier.is_stale() && is_left_untried(earlier, entry)) entry.set_is_stale(true);
  if (source == OwedSource::Manual) {
    entry.clear_inputs();
    if (earlier.has_inputs()) *entry.mutable_inputs() = earlier.inputs();
  }
  return entry;
}

// Returns whether the entry has taken the place of one for the same time.
Result<bool> update_listed(OwedList& list, OwedEntry* entry, OwedSource source) {
  const std::int64_t time = entry->last();
  DK_ASSIGN(auto earlier, find_owed_time(list.reader(), list.uid(), time));
  if (!earlier) return false;
  if (source == OwedSource::Adoption) return true;
  DK_ASSIGN(const auto taken, list.take(earlier->kind(), time, time));
  DK_ASSERT(taken.size() == 1);
  *entry = updated_entry(list.job().state.name(), taken.front(), std::move(*entry), source);
  // It had an entry of its own only because it might have run.
  if (source == OwedSource::Correction && entry->kind() == OwedEntry::TIMES && earlier->is_lost() &&
      !is_uncertain(*entry))
    return false;
  // No later success makes up for it any more.
  const bool is_each = entry->is_separate() || entry->is_lost() || entry->has_root_repeat();
  if (entry->kind() == OwedEntry::LATEST && is_each && !is_timer(list.job().definition)) {
    keep_only_time(time, entry);
    DK_TRY(list.add_times(*entry));
    return true;
  }
  DK_TRY(list.put(*entry));
  return true;
}

Result<void> record_manual_work(OwedList& list, const OwedEntry& entry, OwedSource source) {
  DK_ASSIGN(const auto earlier, list.take(OwedEntry::MANUAL, entry.last(), entry.last()));
  if (!earlier.empty())
    return list.put(updated_entry(list.job().state.name(), earlier.front(), entry, source));
  return entry.is_separate() ? list.put(entry) : Result<void>();
}

// For a time that is not listed. Returns whether other facts about it make up for the entry's run.
Result<bool> settle_by_facts(OwedList& list, const OwedEntry& entry) {
  DK_ASSIGN(const ClusterVersion version, list.txn().cluster_version());
  if (version < kSafeDefaultsVersion || entry.first() != entry.last() ||
      (entry.run() == 0 && entry.pipeline_run() == 0))
    return false;
  DK_ASSIGN(const TimeFacts facts, read_time_facts(list.reader(), list.job().state, entry));
  if (!is_settled(facts)) return false;
  DK_TRY(settle_attention(list, entry, OwedEnd::Dismissed));
  return true;
}

// The leader derives entries only for a job that has none, so a new one must not forestall that.
Result<void> adopt_times_before(OwedList& list, const OwedEntry& first) {
  if (list.job().state.has_owed() || !must_each_succeed(list.job().definition)) return {};
  DK_ASSIGN(const auto closures, list.reader().get(owed_closures_key(list.uid())));
  if (closures) return {};  // It has had entries before.
  DK_ASSIGN(auto entries, undone_by_attention(list.reader(), list.job().state));
  for (OwedEntry& entry : entries) {
    if (entry.last() >= first.first()) continue;
    // A restore loses its runs before it records its own time.
    entry.set_is_stale(entry.is_stale() || first.is_lost());
    DK_TRY(record_undone(list, std::move(entry), OwedSource::Adoption));
  }
  return {};
}

}  // namespace

store::JobDefinition schedule_of(const store::JobDefinition& definition) {
  store::JobDefinition schedule;
  schedule.set_name(definition.name());  // It decides a `~` and the jitter.
  schedule.set_schedule(definition.schedule());
  *schedule.mutable_schedules() = definition.schedules();
  schedule.set_timezone(definition.timezone());
  schedule.set_cluster_timezone(definition.cluster_timezone());
  schedule.set_dst_policy(definition.dst_policy());
  schedule.set_has_version12_defaults(definition.has_version12_defaults());
  schedule.set_jitter_ns(definition.jitter_ns());
  *schedule.mutable_only_on() = definition.only_on();
  *schedule.mutable_not_on() = definition.not_on();
  schedule.set_on_closed(definition.on_closed());
  if (definition.has_expires_at()) *schedule.mutable_expires_at() = definition.expires_at();
  return schedule;
}

Result<void> add_unstarted_times(OwedList& list, const std::vector<OwedEntry>& entries) {
  DK_ASSIGN(const auto work, read_work(list.reader(), list.uid()));
  DK_ASSIGN(const auto notes, read_ledger_notes(list.reader(), list.uid()));
  for (const OwedEntry& entry : entries) {
    std::vector<std::pair<std::int64_t, std::int64_t>> gaps;
    for (auto at = work.lower_bound(Instant::from_unix_nanos(entry.first()));
         at != work.end() && index_time(at->first) <= entry.last(); ++at) {
      if (at->second == Work::Started)
        gaps.emplace_back(index_time(at->first), index_time(at->first));
    }
    for (const auto& dismissal : notes.dismissals()) {
      if (entry.is_lost())
        gaps.emplace_back(index_time(model::get_time(dismissal.first())),
                          index_time(model::get_time(dismissal.last())));
    }
    std::ranges::sort(gaps);
    std::int64_t from = 0;
    for (const auto& [first, last] : gaps) {
      if (auto part = times_within(entry, from, first - 1))
        DK_TRY(list.add_times(std::move(*part)));
      from = std::max(from, last + 1);
    }
    if (auto rest = times_within(entry, from, INT64_MAX)) DK_TRY(list.add_times(std::move(*rest)));
  }
  return {};
}

Result<void> record_undone(OwedList& list, OwedEntry entry, OwedSource source,
                           std::int64_t previous) {
  if (entry.kind() == OwedEntry::MANUAL) return record_manual_work(list, entry, source);
  // A range can end with the time of an edit, which is not a scheduled one.
  if (is_timer(entry.schedule())) keep_only_time(entry.first(), &entry);
  if (entry.first() == entry.last() && list.job().state.has_owed()) {
    DK_ASSIGN(const bool is_listed, update_listed(list, &entry, source));
    if (is_listed) return {};
  }
  const store::JobDefinition& definition = list.job().definition;
  const bool is_never_owed =
      entry.pipeline_run() == 0 && !has_trait(entry.reason(), kOwed | kOwedIfEach);
  if (is_never_owed || !model::parents_of(definition).empty() ||
      (source == OwedSource::Manual && (entry.pipeline_run() == 0 || !entry.is_separate())))
    return {};
  DK_ASSIGN(const bool is_made_up_for, settle_by_facts(list, entry));
  if (is_made_up_for) return {};
  if (source == OwedSource::Regular) DK_TRY(adopt_times_before(list, entry));
  const bool is_each = must_each_succeed(definition) || entry.is_separate() || entry.is_lost();
  if (!is_each) {
    DK_ASSIGN(const bool is_bad, is_bad_time(list, entry));
    if (!is_bad) return {};
  }
  const bool has_no_run = entry.run() == 0 && entry.pipeline_run() == 0;
  // A backfill or the lost servers of a recovery may have run it.
  const bool may_be_known = has_no_run && (entry.is_lost() || source == OwedSource::Adoption);
  if (!is_each || is_timer(definition)) {
    if (may_be_known) {
      DK_ASSIGN(auto work, read_work(list.reader(), list.uid()));
      if (work[Instant::from_unix_nanos(entry.last())] == Work::Started) return {};
    }
    return add_to_latest(list, entry);
  }
  if (entry.kind() == OwedEntry::UNLISTED) {
    if (!entry.has_schedule()) *entry.mutable_schedule() = schedule_of(definition);
    return list.put(entry);
  }
  if (may_be_known) return add_unstarted_times(list, {entry});
  return list.add_times(std::move(entry), previous);
}

}  // namespace dkron::state
