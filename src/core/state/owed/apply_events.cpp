// What runs, pipeline runs, ledger rows, edits and recoveries mean for the list.
#include <algorithm>
#include <utility>

#include "core/state/backfill/backfill_plan.h"
#include "core/state/backfill/backfill_rows.h"
#include "core/state/history/run_index.h"
#include "core/state/needs/rules.h"
#include "core/state/owed/journal_evidence.h"
#include "core/state/owed/rules.h"
#include "core/state/owed/time_facts.h"
#include "core/state/owed/undone.h"
#include "core/state/pipelines/steps/done_nodes.h"
#include "core/state/reasons.h"
#include "core/state/runs/ledger_notes.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"

namespace dkron::state {
namespace {

using store::LedgerRow;

// Whether the run's backfill repeats times, so that a later success does not make up for one. That
// is assumed of a backfill which only the old servers of a recovery knew.
Result<bool> is_full_backfill(const OwedList& list, std::int64_t run) {
  DK_ASSIGN(const ClusterVersion version, list.txn().cluster_version());
  DK_ASSIGN(const bool is_of_lost_history,
            has_lost_history_since(list.reader(), Instant::from_unix_nanos(run)));
  if (version >= kSafeDefaultsVersion && is_of_lost_history) return true;
  DK_ASSIGN(const auto backfill, find_backfill(list.reader(), list.uid()));
  return backfill && !backfill->request().missed_only();
}

Result<void> close_by_manual_success(OwedList& list, const store::Root& run,
                                     const store::RunInputs& inputs) {
  DK_ASSIGN(const bool counts, had_default_inputs(list.txn(), run, inputs));
  if (!counts) return {};
  // A timer has this entry even if each of its times must succeed.
  const bool is_each = must_each_succeed(list.job().definition);
  DK_ASSIGN(const auto closed, list.take(OwedEntry::LATEST, 0, run.group(),
                                         [is_each](const OwedEntry&) { return !is_each; }));
  for (const OwedEntry& entry : closed) DK_TRY(settle_attention(list, entry, OwedEnd::Succeeded));
  return {};
}

// The time's pipeline run, if it is still open and its root has not succeeded.
Result<std::optional<Pipeline>> find_pipeline_awaiting_root(const store::Reader& reader,
                                                            const store::JobState& job,
                                                            const store::Time& time) {
  if (job.pipelines().active() == 0) return std::nullopt;
  DK_ASSIGN(const auto run, find_pipeline_at(reader, job.uid(), model::get_time(time)));
  if (!run || !is_running(*run)) return std::nullopt;
  DK_ASSIGN(auto pipeline, Pipeline::read(reader, *run));
  if (pipeline.phase(kRootStep) == StepPhase::Succeeded) return std::nullopt;
  return std::optional(std::move(pipeline));
}

// A mark can start steps of the entry's pipeline run, in which the root stays unsuccessful. While
// that run is open, the steps that follow the failure need the values of the failed root.
Result<void> pass_on_root_values(OwedList& list, const OwedEntry& entry) {
  DK_ASSIGN(auto pipeline,
            Pipeline::find(list.reader(), pipeline_root(list.uid(), entry.pipeline_run())));
  if (!pipeline || is_running(pipeline->run()) || !is_unsuccessful(pipeline->phase(kRootStep)))
    return {};
  DK_ASSIGN(auto root, pipeline->step(kRootStep));
  *root.mutable_values() = entry.root_success().values();
  DK_TRY(pipeline->put(kRootStep, std::move(root)));
  return pipeline->write(list.txn().batch());
}

Result<void> record_pipeline(OwedList& list, std::int64_t id, bool is_correction);

// A time is normally listed when its pipeline run ends, but only its entry can keep a success of
// the root alone.
Result<void> list_open_pipeline(OwedList& list, const store::Time& time) {
  DK_ASSIGN(const auto open, find_pipeline_awaiting_root(list.reader(), list.job().state, time));
  if (!open || open->run().is_owed() || !is_unsuccessful(open->phase(kRootStep))) return {};
  return record_pipeline(list, open->run().root().group(), false);
}

// A run without a pipeline run leaves the steps of its time owed.
Result<void> record_plain_success(OwedList& list, const store::OpenGroup& run) {
  if (!run.has_scheduled_at()) {
    if (run.manual_work() != 0) {
      DK_ASSIGN(const auto done,
                list.take(OwedEntry::MANUAL, run.manual_work(), run.manual_work()));
      for (const OwedEntry& entry : done) DK_TRY(settle_attention(list, entry, OwedEnd::Succeeded));
    }
    const bool is_manual = run.kind() == store::OpenGroup::MANUAL && !run.lacks_inputs();
    return is_manual ? close_by_manual_success(list, root_of(run), run.inputs()) : Result<void>();
  }
  if (run.kind() == store::OpenGroup::BACKFILL)
    DK_TRY(list_open_pipeline(list, run.scheduled_at()));
  const std::int64_t time = index_time(model::get_time(run.scheduled_at()));
  DK_ASSIGN(const auto listed, find_owed_time(list.reader(), list.uid(), time));
  DK_ASSIGN(const bool is_outdated,
            listed ? is_later_repeat(list.reader(), *listed, run.group()) : false);
  if (is_outdated) return {};
  const OwedEnd end = run.finishes_owed() ? OwedEnd::Finished : OwedEnd::Succeeded;
  if (list.job().state.dependent_jobs().empty() || (listed && listed->is_root_only()))
    return close_owed_time(list, time, end);
  if (!listed) return {};
  DK_ASSIGN(auto taken, list.take(listed->kind(), time, time));
  DK_ASSERT(taken.size() == 1);
  OwedEntry& entry = taken.front();
  entry.clear_root_repeat();
  if (entry.pipeline_run() != 0 && entry.step() != list.job().state.name()) return list.put(entry);
  entry.mutable_root_success()->set_run(run.group());
  *entry.mutable_root_success()->mutable_values() = run.step().produced();
  entry.clear_is_partial();
  entry.clear_done_nodes();
  if (!may_have_run(entry.reason())) entry.clear_is_lost();
  DK_TRY(pass_on_root_values(list, entry));
  return list.put(entry);
}

// A job that its failure limit has disabled owes times that it gets only when it is enabled.
bool may_owe(const store::JobState& job) {
  return job.has_owed() || job.has_disabled_from();
}

// The leader lists only times whose root has not started, so it would lose the steps of this one.
Result<void> list_time_early(OwedList& list, const store::Time& scheduled_at) {
  const auto& [definition, state] = list.job();
  if (state.dependent_jobs().empty() || !must_each_succeed(definition)) return {};
  const Instant time = model::get_time(scheduled_at);
  DK_ASSIGN(const auto around, find_owed_around(list.reader(), list.uid(), index_time(time)));
  const bool is_unlisted =
      around ? around->kind() == OwedEntry::UNLISTED
             : state.has_disabled_from() && model::get_time(state.disabled_from()) <= time;
  if (!is_unlisted) return {};
  DK_ASSIGN(const auto pipeline, find_pipeline_at(list.reader(), list.uid(), time));
  if (pipeline) return {};
  LedgerRow row;
  *row.mutable_first() = *row.mutable_last() = scheduled_at;
  row.set_reason(around ? around->reason() : LedgerRow::DISABLED);
  return list.add_times(undone_times(row));
}

// If the run began before a recovery, the old servers may have had its result, and somebody may
// have finished the time there. `listed_run` is the one for which the time is listed already.
Result<void> record_undone_run(OwedList& list, OwedEntry entry, OwedSource source,
                               std::int64_t listed_run) {
  bool is_stale = false;
  if (entry.run() != 0 && (entry.run() != listed_run || entry.is_lost())) {
    DK_ASSIGN(is_stale,
              has_lost_history_since(list.reader(), Instant::from_unix_nanos(entry.run())));
  }
  entry.set_is_stale(is_stale);
  DK_TRY(record_undone(list, std::move(entry), source));
  return is_stale ? clear_unreported(list) : Result<void>();
}

// A run that is to begin a pipeline run has to pass on the values of all nodes, so it spares none.
Result<void> keep_done_nodes(const OwedList& list, const store::OpenGroup& run, OwedEntry* entry) {
  DK_ASSIGN(const ClusterVersion version, list.txn().cluster_version());
  const store::JobState& job = list.job().state;
  if (version < kSafeDefaultsVersion || (!entry->is_partial() && !job.has_owed())) return {};
  DK_ASSIGN(const auto listed,
            find_owed_from(list.reader(), list.uid(), entry->kind(), entry->last()));
  DK_ASSIGN(const auto latest, find_owed_from(list.reader(), list.uid(), OwedEntry::LATEST));
  OwedEntry earlier;
  for (const auto& one : {latest, listed}) {
    if (one && one->last() == entry->last() && one->pipeline_run() == 0) earlier = *one;
  }
  if (!job.dependent_jobs().empty() && !entry->is_root_only() && !earlier.is_root_only()) return {};
  const bool continues_manual_work = run.manual_work() != 0 && run.repeats().empty();
  if (run.finishes_owed() || continues_manual_work || earlier.run() == run.group())
    *entry->mutable_done_nodes() = earlier.done_nodes();
  add_done_nodes(run, entry->mutable_done_nodes());
  constexpr int kNodesPerStep = 10;  // They count towards the limit of steps.
  entry->set_steps(static_cast<std::uint32_t>(entry->done_nodes_size() / kNodesPerStep));
  return {};
}

Result<void> record_plain_run(OwedList& list, const store::OpenGroup& run, OwedSource source) {
  if (run.kind() == store::OpenGroup::BACKFILL && source != OwedSource::Correction)
    DK_TRY(list_time_early(list, run.scheduled_at()));
  if (outcome_of(run) == store::RunSummary::SUCCESS) return record_plain_success(list, run);
  if (!run.has_scheduled_at() && run.manual_work() == 0) return {};
  DK_ASSIGN(auto entry, undone_run(list.reader(), run));
  if (source == OwedSource::Correction) {
    DK_ASSIGN(const auto listed,
              run.has_scheduled_at()
                  ? find_owed_time(list.reader(), list.uid(), entry.last())
                  : find_owed_from(list.reader(), list.uid(), OwedEntry::MANUAL, entry.last()));
    if (!listed || listed->run() != run.group()) return {};
  } else if (run.kind() == store::OpenGroup::MANUAL) {
    source = OwedSource::Manual;
    // A repair only updates the entry, and a user who cancels the first run has given it up.
    entry.set_is_separate(run.manual_work() == run.group() && entry.cause() != OwedEntry::CANCELED);
  } else if (run.kind() == store::OpenGroup::BACKFILL && !run.finishes_owed()) {
    DK_ASSIGN(const bool repeats, is_full_backfill(list, run.group()));
    entry.set_is_separate(repeats);
    // If nothing was owed when it started, it has collected no values for the steps.
    const bool lacks_values = !run.has_step() && !list.job().state.dependent_jobs().empty();
    entry.set_is_root_only(repeats || lacks_values);
  }
  DK_TRY(keep_done_nodes(list, run, &entry));
  if (entry.kind() == OwedEntry::MANUAL) {
    constexpr std::size_t kInputBytesPerStep = 256;  // They count towards the limit of steps.
    entry.set_steps(entry.steps() +
                    static_cast<std::uint32_t>(entry.inputs().ByteSizeLong() / kInputBytesPerStep));
  }
  return record_undone_run(list, std::move(entry), source, 0);
}

// An empty entry if the run's time is not owed.
Result<OwedEntry> read_listed_time(const OwedList& list, const store::PipelineRun& run) {
  if (!run.has_scheduled_at() || !list.job().state.has_owed()) return OwedEntry();
  const std::int64_t time = index_time(model::get_time(run.scheduled_at()));
  DK_ASSIGN(const auto entry, find_owed_time(list.reader(), list.uid(), time));
  return entry ? times_within(*entry, time, time).value_or(OwedEntry()) : OwedEntry();
}

// A resume or a backfill from a step does not run the root, so it leaves a failed repeat undone.
Result<std::optional<OwedEntry>> find_undone_repeat(const Pipeline& pipeline,
                                                    const OwedEntry& listed) {
  if (!listed.has_root_repeat() && !is_root_repeat(listed)) return std::nullopt;
  OwedEntry repeat = listed.has_root_repeat() ? listed.root_repeat() : listed;
  DK_ASSIGN(const auto root, pipeline.step(kRootStep));
  if (pipeline.phase(kRootStep) == StepPhase::Succeeded &&
      root.group() > std::max(repeat.run(), index_time(model::get_time(repeat.changed_at()))))
    return std::nullopt;
  repeat.clear_progress();
  repeat.set_is_stale(repeat.is_stale() || listed.is_stale());
  return std::optional(std::move(repeat));
}

Result<void> close_time_of_pipeline(OwedList& list, const store::PipelineRun& run,
                                    const OwedEntry& listed, std::optional<OwedEntry> repeat) {
  if (repeat && is_root_repeat(listed)) return {};
  DK_ASSIGN(const bool is_outdated, is_later_repeat(list.reader(), listed, run.root().group()));
  if (is_outdated && !listed.is_root_only()) return {};
  DK_TRY(close_owed_time(list, index_time(model::get_time(run.scheduled_at())),
                         run.finishes_owed() ? OwedEnd::Finished : OwedEnd::Succeeded));
  if (!repeat) return {};
  // The request to finish the time continues, but its consent was only for the steps.
  if (listed.progress() != OwedEntry::IDLE && !needs_consent(*repeat)) {
    repeat->set_progress(OwedEntry::REQUESTED);
    repeat->set_requested_by(listed.requested_by());
    *repeat->mutable_requested_at() = listed.requested_at();
  }
  return list.add_times(std::move(*repeat));
}

Result<void> close_manual_pipeline(OwedList& list, const store::PipelineRun& run) {
  const std::int64_t id = manual_entry_time(run);
  DK_TRY(list.take(OwedEntry::MANUAL, id, id));
  return close_by_manual_success(list, run.root(), {});
}

// The mark has asked for the steps after it, so the leader starts them when there is room.
Result<void> request_waiting_steps(const Pipeline& pipeline, OwedEntry* entry) {
  for (StepId id = 0; id < pipeline.graph().size(); ++id) {
    DK_ASSIGN(const auto step, pipeline.step(id));
    if (!step.marked_by().empty()) entry->set_requested_by(step.marked_by());
    if (awaits_turn(step)) entry->set_awaits_turn(true);
  }
  if (!entry->awaits_turn()) return {};
  entry->set_is_separate(true);
  entry->set_progress(OwedEntry::REQUESTED);
  *entry->mutable_requested_at() = pipeline.run().finished_at();
  return {};
}

Result<void> record_pipeline(OwedList& list, std::int64_t id, bool is_correction) {
  DK_ASSIGN(const auto pipeline, Pipeline::find(list.reader(), pipeline_root(list.uid(), id)));
  if (!pipeline) return {};
  const store::PipelineRun& run = pipeline->run();
  DK_TRY(list.keep_pipeline(id, false));  // An entry that names it keeps it again.
  DK_ASSIGN(const OwedEntry listed, read_listed_time(list, run));
  DK_ASSIGN(auto repeat, find_undone_repeat(*pipeline, listed));
  DK_ASSIGN(auto entry, undone_pipeline(*pipeline, listed.step()));
  if (!entry) {
    return run.has_scheduled_at() ? close_time_of_pipeline(list, run, listed, std::move(repeat))
                                  : close_manual_pipeline(list, run);
  }
  const bool will_run_root =
      entry->step() == run.job() && entry->run() >= listed.root_success().run();
  if (repeat && !will_run_root) *entry->mutable_root_repeat() = std::move(*repeat);
  DK_ASSIGN(const bool stays_dismissed, has_only_dismissed_failures(*pipeline, entry->last()));
  if (stays_dismissed) return settle_pipeline(list, id, OwedEnd::Dismissed);
  if (run.is_backfill() && !run.finishes_owed() && !entry->is_separate()) {
    DK_ASSIGN(const bool repeats, is_full_backfill(list, id));
    entry->set_is_separate(repeats);
  }
  const bool keeps_waiting = listed.awaits_turn() && listed.progress() == OwedEntry::REQUESTED;
  if (run.stop() == store::PipelineRun::AT_LIMIT && (!is_correction || keeps_waiting))
    DK_TRY(request_waiting_steps(*pipeline, &*entry));
  // A manual run of a step has no schedule above it, whatever time it repeats.
  const OwedSource source = run.is_manual() ? OwedSource::Manual
                            : is_correction ? OwedSource::Correction
                                            : OwedSource::Regular;
  // A step that was still running when the reports were complete leaves no doubt below it.
  const bool is_unreported = entry->reason() == LedgerRow::RESTORED && entry->run() == 0;
  DK_TRY(record_undone_run(list, std::move(*entry), source, listed.run()));
  DK_ASSIGN(const OwedEntry recorded, read_listed_time(list, run));
  if (recorded.has_root_success()) DK_TRY(pass_on_root_values(list, recorded));
  return is_unreported || recorded.is_stale() ? clear_unreported(list) : Result<void>();
}

}  // namespace

// The steps that stay owed after this run will need its values.
Result<void> note_opening_run(Txn& txn, const store::JobDefinition&, store::JobState* state,
                              store::OpenGroup* run) {
  if (run->kind() != store::OpenGroup::BACKFILL || run->has_root() || run->has_step() ||
      state->dependent_jobs().empty())
    return {};
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version < kOwedVersion) return {};
  DK_ASSIGN(const auto open, find_pipeline_awaiting_root(txn.batch(), *state, run->scheduled_at()));
  // The entry for the time of a recalled run may be yet to come.
  const bool is_recalled = run->is_recalled() && version >= kSafeDefaultsVersion;
  if (!may_owe(*state) && !open && !is_recalled) return {};
  run->mutable_step()->set_is_detached(true);
  run->mutable_step()->set_has_children(true);
  *run->mutable_step()->mutable_scheduled_at() = run->scheduled_at();
  // The leader may list the times around this one before the run ends.
  return OwedList::edit_later(txn, state->uid(), [time = run->scheduled_at()](OwedList& list) {
    return list_time_early(list, time);
  });
}

Result<void> note_closed_run(Txn& txn, const EndedRun& ended) {
  const store::OpenGroup& run = ended.run;
  DK_TRY(settle_backfilled_failure(txn, ended));
  const bool has_values_for_steps = run.kind() == store::OpenGroup::BACKFILL && run.has_step();
  const bool must_succeed = run.has_scheduled_at() || run.manual_work() != 0;
  if (!may_owe(ended.state) && !has_values_for_steps &&
      (!must_succeed || outcome_of(run) == store::RunSummary::SUCCESS))
    return {};
  if (run.has_root() || is_step(run) || run.is_reopened()) return {};
  return OwedList::edit_later(txn, ended.state.uid(), [run](OwedList& list) {
    return record_plain_run(list, run, OwedSource::Regular);
  });
}

Result<void> note_corrected_run(Txn& txn, const store::JobState& state,
                                const store::DoneCommand& result, const store::Execution& row) {
  const bool may_serve_pipeline = row.is_backfill() && state.pipelines().active() > 0;
  if ((!state.has_owed() && !may_serve_pipeline) || row.root_uid() != 0) return {};
  const auto correct = [group = row.group(),
                        values = result.values()](OwedList& list) -> Result<void> {
    DK_ASSIGN(auto run, find_plain_run(list.reader(), list.uid(), group));
    if (!run) return {};
    *run->mutable_step()->mutable_produced() = values;
    return record_plain_run(list, *run, OwedSource::Correction);
  };
  return OwedList::edit_later(txn, state.uid(), correct);
}

Result<void> note_reported_run(Txn& txn, const store::JobState& job,
                               const store::DoneCommand& last) {
  const auto record = [group = last.group(),
                       values = last.values()](OwedList& list) -> Result<void> {
    DK_ASSIGN(auto run, find_plain_run(list.reader(), list.uid(), group));
    if (!run) return {};
    *run->mutable_step()->mutable_produced() = values;
    return record_plain_run(list, *run, OwedSource::Regular);
  };
  return OwedList::edit_later(txn, job.uid(), record);
}

Result<void> note_recorded_times(Txn& txn, std::uint64_t uid, const std::string&,
                                 const LedgerRow& row) {
  // A time for which a failure is recorded is owed as that run.
  if (row.outcome() == LedgerRow::LAUNCHED || row.outcome() == LedgerRow::LATE ||
      !has_trait(row.reason(), kOwed | kOwedIfEach) || has_trait(row.reason(), kRecordsFailure))
    return {};
  // The stored rows are still those from before this command, also if it edits the schedule.
  DK_ASSIGN(const auto job, txn.find_job(uid));
  if (!job || !model::parents_of(job->definition).empty()) return {};
  // A job that its failure limit disables gets these times when it is enabled.
  if (job->state.has_disabled_from() && row.reason() == LedgerRow::EDITED) return {};
  OwedEntry entry = undone_times(row);
  if (entry.kind() == OwedEntry::UNLISTED) *entry.mutable_schedule() = schedule_of(job->definition);
  const std::int64_t previous = index_time(model::get_time(job->state.last_instant()));
  // A recovery cannot tell until when the lost servers went on launching.
  DK_ASSIGN(
      const bool is_stale,
      entry.is_lost() ? false : has_lost_history_since(txn.batch(), model::get_time(row.first())));
  entry.set_is_stale(is_stale);
  // What the old servers have reported for the time says more than this row.
  bool is_reported = false;
  if (may_have_run(row.reason()) && entry.first() == entry.last()) {
    DK_ASSIGN(const auto reported,
              txn.batch().get(reported_time_key(uid, model::get_time(row.last()))));
    is_reported = reported.has_value();
  }
  const OwedSource source = is_reported ? OwedSource::Adoption : OwedSource::Regular;
  return OwedList::edit_later(txn, uid, [=](OwedList& list) -> Result<void> {
    DK_TRY(record_undone(list, entry, source, previous));
    DK_ASSIGN(const bool has_evidence, may_be_reported(list.txn(), entry.reason()));
    return is_stale || has_evidence ? clear_unreported(list) : Result<void>();
  });
}

Result<void> note_finished_pipeline(Txn& txn, const store::JobState& root, store::PipelineRun* run,
                                    bool is_correction) {
  const bool is_success = has_succeeded(*run);
  if (is_success) DK_TRY(settle_outdated_replays(txn, *run));
  if ((is_success && !root.has_owed()) || run->superseded_by() != 0 || run->is_dismissed())
    return {};
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version < kOwedVersion) return {};
  // Further runs that end in this command must not have it trimmed before it gets its entry.
  if (!is_success) run->set_is_owed(true);
  return OwedList::edit_later(txn, root.uid(),
                              [id = run->root().group(), is_correction](OwedList& list) {
                                return record_pipeline(list, id, is_correction);
                              });
}

Result<void> follow_disabling(Txn& txn, const store::JobDefinition& before, bool is_disabled,
                              Instant now, store::JobState* state) {
  if (is_disabled == before.disabled() || before.uid() == 0) return {};
  if (is_disabled) {
    if (!state->has_owed()) return {};
    return OwedList::edit_later(txn, state->uid(), [](OwedList& list) -> Result<void> {
      if (!must_each_succeed(list.job().definition))
        DK_TRY(list.take(OwedEntry::LATEST, 0, INT64_MAX));
      return {};
    });
  }
  return owe_disabled_times(txn, before, now, state);
}

Result<void> owe_disabled_times(Txn& txn, const store::JobDefinition& before, Instant now,
                                store::JobState* state) {
  if (!state->has_disabled_from()) return {};
  LedgerRow row;
  row.set_allocated_first(state->release_disabled_from());
  if (model::get_time(row.first()) > now || !must_each_succeed(before)) return {};
  model::set_time(row.mutable_last(), now);
  row.set_count_is_minimum(true);
  row.set_reason(LedgerRow::DISABLED);
  OwedEntry entry = undone_times(row);
  if (entry.kind() == OwedEntry::UNLISTED) *entry.mutable_schedule() = schedule_of(before);
  // In that history, somebody may have enabled the job.
  DK_ASSIGN(const bool is_stale, has_lost_history_since(txn.batch(), model::get_time(row.first())));
  entry.set_is_stale(is_stale);
  return OwedList::edit_later(txn, state->uid(), [entry](OwedList& list) {
    return record_undone(list, entry, OwedSource::Regular);
  });
}

}  // namespace dkron::state
