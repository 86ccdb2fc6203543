// How the start and the end of a run change its step.
#include <algorithm>
#include <utility>

#include "core/state/pipelines/lost_region.h"
#include "core/state/pipelines/root_inputs.h"
#include "core/state/pipelines/rules.h"
#include "core/state/pipelines/run_order.h"
#include "core/state/pipelines/step_context.h"
#include "core/state/pipelines/steps/done_nodes.h"
#include "core/state/pipelines/steps/parts.h"
#include "core/state/pipelines/triggers/child_triggers.h"
#include "core/state/pipelines/version9/rules.h"
#include "core/state/reasons.h"
#include "core/state/runs/no_start.h"
#include "core/state/runs/rules.h"
#include "core/state/runs/run_outcome.h"
#include "core/state/start/facts.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

using store::LedgerRow;
using store::RunSummary;

Result<bool> has_graphs(Txn& txn) {
  return txn.cluster_version().transform(
      [](ClusterVersion v) { return v >= kPipelineGraphVersion; });
}

// A step that does not repeat has two runs only if the lost servers of a recovery had resumed it.
bool gives_outcome(const store::PipelineStep& end, const store::PipelineStep& step,
                   bool is_repeating) {
  if (!is_repeating) return end.group() >= step.deciding_group();
  return rank_of_end(end) >= rank_of_end(step) && (end.is_lost() || !step.is_lost());
}

// Returns false if no part was waiting for that run.
bool end_part(const store::PipelineStep& end, Instant now, store::PipelineStep* step) {
  store::PipelineStep* part =
      end.group() != 0 ? find_part_of_run(end.group(), step) : find_triggered_part(step);
  if (part == nullptr || part->open_runs() == 0) return false;
  const PartId number = part->part();
  *part = end;
  part->set_part(number);
  model::set_time(part->mutable_finished_at(), now);
  derive_from_parts(step);
  return true;
}

void count_ended_run(const store::PipelineStep& end, Instant now, bool is_repeating,
                     store::PipelineStep& step) {
  step.set_open_runs(std::max(step.open_runs(), 1U) - 1);
  if (phase_of(end) == StepPhase::Succeeded) step.set_succeeded_runs(step.succeeded_runs() + 1);
  if (phase_of(end) == StepPhase::Failed) step.set_failed_runs(step.failed_runs() + 1);
  if (gives_outcome(end, step, is_repeating)) {
    step.set_outcome(end.outcome());
    step.set_reason(end.reason());
    step.clear_blocked_by();
    step.set_is_replaced(end.is_replaced());
    step.set_is_lost(end.is_lost());
    step.set_never_started(end.never_started());
    step.set_deciding_group(end.group());
    if (end.group() != 0) *step.mutable_done_nodes() = end.done_nodes();
  }
  if (end.group() != 0 && (is_repeating || end.group() == step.deciding_group()))
    *step.mutable_values() = end.values();
  if (step.open_runs() == 0) step.set_group(step.deciding_group());
  model::set_time(step.mutable_finished_at(), now);
}

// `end` describes the run that has ended, as if it were the step's only one.
Result<void> close_step_run(Txn& txn, const store::PipelineStep& end, Instant now, StepId id,
                            Pipeline* pipeline) {
  DK_ASSIGN(auto step, pipeline->step(id));
  if (!pipeline->has_parts(id) || !end_part(end, now, &step))
    count_ended_run(end, now, pipeline->graph().is_repeating(id), step);
  if (id == kRootStep && step.never_started() && pipeline->run().resumes() > 0)
    DK_TRY(claim_time(txn, pipeline->run(), false));
  store::Root ended;
  ended.set_uid(step.uid());
  ended.set_group(end.group());
  DK_TRY(pipeline->put(id, std::move(step)));
  // The old servers of a recovery have repaired a step above it since, so it has to run again.
  if (pipeline->graph().is_finally(id) && pipeline->phase(id) == StepPhase::Succeeded &&
      pipeline->run().resumes() > 0) {
    DK_ASSIGN(const auto cleanup, pipeline->step(id));
    DK_ASSIGN(const bool is_outdated, has_later_run_above(*pipeline, id, cleanup.group()));
    if (is_outdated) pipeline->reset(id, StepPhase::Waiting);
  }
  return save_and_advance(txn, pipeline, now, id, ended);
}

// A replay gets what the execution got. It returns the pipeline run that it continues, if any.
Result<std::optional<Pipeline>> prepare_replay(Txn& txn, const store::JobDefinition& definition,
                                               store::OpenGroup* run) {
  DK_ASSIGN(const auto replayed, find_replayed_step(txn.batch(), definition, run->repeats()));
  if (replayed.context) {
    *run->mutable_step() = *replayed.context;
    run->mutable_step()->set_is_detached(true);
  }
  if (!replayed.root) return std::nullopt;
  DK_ASSIGN(auto pipeline, Pipeline::find(txn.batch(), *replayed.root));
  const auto id = pipeline ? pipeline->graph().find(definition.name()) : std::nullopt;
  if (id && run->has_step() && !run->step().has_origins()) {
    DK_ASSIGN(const RootInputs root, RootInputs::read(*pipeline, definition));
    root.classify(run);
  }
  if (run->has_step()) withhold_from_request(definition, run);
  DK_ASSIGN(pipeline, resume_with_replay(txn, definition, replayed));
  if (pipeline) *run->mutable_root() = pipeline->run().root();
  return pipeline;
}

Result<std::optional<Pipeline>> find_or_create_pipeline(Txn& txn,
                                                        const store::JobDefinition& definition,
                                                        store::JobState* state,
                                                        store::OpenGroup* run) {
  if (!run->repeats().empty()) {
    DK_ASSIGN(auto continued, prepare_replay(txn, definition, run));
    if (continued) return continued;
  }
  DK_ASSIGN(auto pipeline, Pipeline::find(txn.batch(), root_of(*run)));
  if (pipeline || run->has_root() || state->dependent_jobs().empty()) return pipeline;
  return create_pipeline(txn, definition, *run, state);
}

// Counts a run that no trigger has announced: that of a root, a replay, or one of the lost servers.
Result<void> add_untriggered_run(Txn& txn, const store::OpenGroup& run, StepId id,
                                 store::JobState* state, Pipeline* pipeline) {
  if (run.is_recalled()) DK_TRY(resume_with_recalled_run(txn, id, pipeline));
  const StepPhase phase = pipeline->phase(id);
  // If a trigger is still to come, the row that the recall has left will have it skipped.
  const bool expects_trigger =
      is_open(phase) || (run.is_recalled() && pipeline->graph().is_repeating(id) &&
                         phase != StepPhase::Requested && !pipeline->has(id, StepFlag::Done));
  if (!expects_trigger) {
    DK_TRY(take_recalled_trigger(txn, root_of(run), Instant::from_unix_nanos(run.group()), state));
    pipeline->reset(id, StepPhase::Waiting);
  }
  DK_ASSIGN(auto step, pipeline->step(id));
  DK_ASSIGN(const std::uint32_t triggers, pipeline->count_triggers(id));
  if (!expects_trigger) step.set_triggers(triggers);
  step.set_open_runs(step.open_runs() + 1);
  return pipeline->put(id, std::move(step));
}

// Triggers the part that a replay repeats. Returns false if the replay names none that is missing.
Result<bool> trigger_replayed_part(const store::OpenGroup& run, StepId id, Pipeline* pipeline) {
  const PartId number = run.step().part();
  if (!pipeline->has_parts(id) || number == 0 || number > pipeline->graph().count_parts(id))
    return false;
  DK_ASSIGN(auto step, pipeline->step(id));
  if (find_part(step, number) != nullptr) return false;
  store::PipelineStep& part = *step.add_parts();
  part.set_part(number);
  part.set_open_runs(1);
  part.set_group(run.group());
  derive_from_parts(&step);
  DK_TRY(pipeline->put(id, std::move(step)));
  return true;
}

// What made the job need attention is out of date.
void forget_earlier_runs(const store::OpenGroup& run, store::JobState* state) {
  if (run.kind() == store::OpenGroup::BACKFILL) return;
  state->clear_blocked_by();
  state->clear_blocked_run();
  if (state->has_pipelines() &&
      (root_of(run).uid() != run.uid() || state->dependent_jobs().empty())) {
    state->mutable_pipelines()->clear_failed_run();
    state->mutable_pipelines()->clear_failed_step();
  }
}

// A backfill makes up for the missed time, or the pipeline run, in which the job was blocked.
Result<void> unblock_by_backfill(Txn& txn, const store::PipelineRun& run, store::JobState* state) {
  if (!run.is_backfill() || state->blocked_by().empty()) return {};
  store::Root blocking = run.root();
  blocking.set_group(state->blocked_run());
  DK_ASSIGN(const auto earlier, txn.read<store::PipelineRun>(pipeline_key(blocking)));
  if (earlier.superseded_by() != 0 ||
      Instant::from_unix_nanos(state->blocked_run()) == model::get_time(run.scheduled_at()))
    state->clear_blocked_by();
  return {};
}

// Only the lost servers of a recovery knew the root of this step, and with it the scheduled time
// and the values. So no child may follow, and the result counts as that of a reported run.
Result<void> begin_step_without_root(Txn& txn, const store::JobState& state,
                                     store::OpenGroup* run) {
  if (!run->is_recalled() || !run->has_root()) return {};
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  DK_ASSIGN(const bool is_known, has_run(txn.batch(), run->root().uid(), run->root().group()));
  if (version < kUnreportedStepsVersion || is_known) return {};
  run->set_lacks_root(true);
  run->mutable_step()->set_has_children(!state.dependent_jobs().empty());
  return {};
}

// Whether the root has a time for which the lost servers can have launched it. That is its last
// time before the launch, if it is still due, or owed without a run.
Result<bool> has_time_for(Txn& txn, const store::Root& root) {
  DK_ASSIGN(const auto job, txn.find_job(root.uid()));
  if (!job) return false;
  const Instant launch = Instant::from_unix_nanos(root.group());
  bool is_found = job->state.has_next() && model::get_time(job->state.next()) <= launch;
  if (is_found || job->state.owed().uncertain_times() == 0) return is_found;
  DK_TRY(scan_prefix<LedgerRow>(txn.batch(), store::keys::ledger_of(root.uid()),
                                [&](auto, const LedgerRow& row) {
                                  if (model::get_time(row.first()) > launch) return true;
                                  is_found = row.group() == 0 && may_have_run(row.reason());
                                  return false;
                                }));
  return is_found;
}

// Without such a time, nothing else shows that the children are left.
Result<void> doubt_children(Txn& txn, const EndedRun& ended) {
  DK_ASSIGN(const bool has_time, has_time_for(txn, ended.run.root()));
  store::PipelineRun run;
  *run.mutable_root() = ended.run.root();
  for (const std::string& name : ended.state.dependent_jobs()) {
    DK_ASSIGN(auto child, txn.find_job(name));
    if (!child || !follows(child->definition, outcome_of(ended.run) == RunSummary::SUCCESS))
      continue;
    DK_ASSIGN(const bool is_known,
              has_recalled_trigger(txn.batch(), child->state.uid(), run.root()));
    if (is_known) continue;
    const bool is_marked = !has_time && !child->state.has_next() && !child->definition.disabled();
    const auto reason = is_marked ? LedgerRow::PARENT_LOST : LedgerRow::RESTORED;
    if (is_marked) {
      store::Time now;
      model::set_time(&now, ended.end);
      DK_TRY(add_skipped_child(txn, ended.end, now, reason, {ended.state.name(), ended.run.group()},
                               &child->state));
      txn.put_state(child->definition, &child->state);
    } else {
      DK_TRY(record_unstarted_step(txn, run, skipped_step(name, reason), ended.end));
    }
    txn.publish(InstantsSkipped{child->state.uid(), name, reason, 1, ended.end, ended.end});
  }
  return {};
}

Result<void> end_step_without_root(Txn& txn, const EndedRun& ended) {
  const store::OpenGroup& run = ended.run;
  DK_ASSIGN(const auto pipeline, find_pipeline(txn.batch(), run.root()));
  if (pipeline) {
    return record_reported_step(
        txn, {run.root(), run.uid(), run.group(), run.step().produced(), ended.end});
  }
  keep_recalled_result(txn, run);
  return doubt_children(txn, ended);
}

}  // namespace

Result<void> begin_step(Txn& txn, const store::JobDefinition& definition, store::JobState* state,
                        store::OpenGroup* run) {
  forget_earlier_runs(*run, state);
  const bool replays_step = !run->repeats().empty() && !model::parents_of(definition).empty();
  if (!run->has_root() && state->dependent_jobs().empty() && !replays_step) return {};
  DK_ASSIGN(const bool is_current, has_graphs(txn));
  if (!is_current) return version9::begin_step(txn, definition, state, run);
  DK_ASSIGN(auto pipeline, find_or_create_pipeline(txn, definition, state, run));
  if (!pipeline) return begin_step_without_root(txn, *state, run);
  const auto id = pipeline->graph().find(definition.name());
  if (!id) return {};
  DK_ASSIGN(const bool replays_part, trigger_replayed_part(*run, *id, &*pipeline));
  const bool was_triggered = is_open(pipeline->phase(*id)) && !run->is_recalled() && !replays_part;
  if (!was_triggered && !replays_part)
    DK_TRY(add_untriggered_run(txn, *run, *id, state, &*pipeline));
  if (pipeline->run().finishes_owed()) run->set_finishes_owed(true);
  if (*id == kRootStep) run->set_manual_work(pipeline->run().manual_work());
  DK_TRY(unblock_by_backfill(txn, pipeline->run(), state));
  DK_ASSIGN(auto step, pipeline->step(*id));
  step.set_uid(definition.uid());
  step.set_group(run->group());
  const bool is_replay = run->has_step();
  auto* part = was_triggered && pipeline->has_parts(*id) ? find_triggered_part(&step) : nullptr;
  if (part != nullptr) {
    part->set_group(run->group());
    run->mutable_step()->set_part(part->part());
  }
  if (is_replay) {
    run->mutable_step()->clear_is_detached();
    run->mutable_step()->set_has_children(!pipeline->graph().children(*id).empty());
  } else {
    DK_ASSIGN(*step.mutable_warning(), add_step_context(*pipeline, *id, definition, run));
    if (!step.done_nodes().empty()) *run->mutable_step()->mutable_produced() = step.values();
  }
  DK_TRY(pipeline->put(*id, std::move(step)));
  if (was_triggered && pipeline->run().is_active()) return pipeline->write(txn.batch());
  const Instant now = Instant::from_unix_nanos(run->group());
  return save_and_advance(txn, &*pipeline, now, run->has_root() ? std::nullopt : id);
}

Result<void> retry_step(Txn& txn, const store::JobDefinition& definition, store::OpenGroup* run,
                        bool* must_wait) {
  DK_ASSIGN(*must_wait, was_run_passed(txn.batch(), definition, *run));
  // A run can be recalled before the results of its parents have arrived.
  if (!run->is_recalled() || !run->has_step()) return {};
  DK_ASSIGN(const bool is_current, has_graphs(txn));
  if (!is_current) return version9::receive_values(txn, definition, run);
  DK_ASSIGN(const auto pipeline, Pipeline::find(txn.batch(), root_of(*run)));
  const auto id = pipeline ? pipeline->graph().find(definition.name()) : std::nullopt;
  if (id) DK_TRY(add_step_context(*pipeline, *id, definition, run));
  return {};
}

Result<void> end_step(Txn& txn, const EndedRun& ended) {
  const store::OpenGroup& run = ended.run;
  if (run.lacks_root()) return end_step_without_root(txn, ended);
  if (run.is_reopened() || (!run.has_step() && ended.state.dependent_jobs().empty())) return {};
  // A run that began before its job had children, or before version 9, has no pipeline run.
  if (!run.has_step()) return trigger_without_pipeline(txn, ended);
  DK_ASSIGN(const bool is_current, has_graphs(txn));
  if (!is_current) return version9::end_step(txn, ended);
  DK_ASSIGN(auto pipeline, Pipeline::find(txn.batch(), root_of(run)));
  const auto id = pipeline ? pipeline->graph().find(ended.state.name()) : std::nullopt;
  if (!id) return {};
  store::PipelineStep end;
  end.set_group(run.group());
  end.set_outcome(outcome_of(run));
  // Nothing is left to do after a success without children.
  end.set_is_replaced(run.is_replaced() && (end.outcome() != RunSummary::SUCCESS ||
                                            !pipeline->graph().children(*id).empty()));
  if (end.outcome() != RunSummary::SUCCESS) {
    // A lost attempt is no longer counted once its node has reported that it started.
    DK_ASSIGN(const auto attempts, read_attempts(txn.batch(), run.uid(), run.group()));
    end.set_is_lost(run.lost_attempts() > 0 ||
                    std::ranges::any_of(attempts, &store::Execution::lost));
    end.set_never_started(!end.is_lost() && (run.targets().empty() || no_start_of(run)));
    DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
    if (version >= kSafeDefaultsVersion && !pipeline->graph().is_repeating(*id)) {
      DK_ASSIGN(const auto step, pipeline->step(*id));
      *end.mutable_done_nodes() = step.done_nodes();
      add_done_nodes(run, end.mutable_done_nodes());
    }
  }
  *end.mutable_values() = run.step().produced();
  if (is_open(pipeline->phase(*id)) && !pipeline->graph().children(*id).empty())
    DK_TRY(claim_by_result({*id, txn.index(), ended.end}, run.group(), &*pipeline));
  return close_step_run(txn, end, ended.end, *id, &*pipeline);
}

Result<void> skip_step(Txn& txn, const store::Root& root, const std::string& job,
                       LedgerRow::Reason reason, Instant now) {
  DK_ASSIGN(const bool is_current, has_graphs(txn));
  if (!is_current)
    return version9::skip_step(txn, root, job,
                               reason == LedgerRow::DELETED ? LedgerRow::NONE : reason, now);
  DK_ASSIGN(const auto step, txn.read<store::PipelineStep>(step_key(root, job)));
  if (step.open_runs() == 0) return {};
  DK_ASSIGN(auto pipeline, Pipeline::find(txn.batch(), root));
  const auto id = pipeline ? pipeline->graph().find(job) : std::nullopt;
  if (!id) return {};
  store::PipelineStep end = skipped_step(job, reason);
  end.set_is_replaced(is_superseded(reason));
  end.set_is_lost(reason == LedgerRow::DELETED && step.group() != 0);
  end.set_never_started(!may_have_run(end));
  if (pipeline->run().is_backfill() && !may_have_run(reason))
    DK_TRY(record_unstarted_step(txn, pipeline->run(), end, now));
  return close_step_run(txn, end, now, *id, &*pipeline);
}

Result<void> end_deleted_steps(Txn& txn, const store::JobState& state) {
  const auto skip = [&](const store::Root& root, std::int64_t time) {
    return skip_step(txn, root, state.name(), LedgerRow::DELETED, Instant::from_unix_nanos(time));
  };
  DK_ASSIGN(const auto runs, groups_to_outlive(txn, state));
  for (const store::OpenGroup& run : runs) {
    if (run.has_step() && !run.is_reopened()) DK_TRY(skip(root_of(run), run.group()));
  }
  if (state.has_queued_root()) DK_TRY(skip(state.queued_root(), state.queued_root().group()));
  return {};
}

}  // namespace dkron::state
