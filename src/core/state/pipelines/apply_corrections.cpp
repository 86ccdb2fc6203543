// What changes the outcome of a step that has already ended: the real result of a lost attempt, or
// a success for the same time in another pipeline run.
#include <algorithm>
#include <utility>

#include "core/state/features.h"
#include "core/state/pipelines/replay_runs.h"
#include "core/state/pipelines/rules.h"
#include "core/state/pipelines/version9/rules.h"
#include "core/state/runs/late_outcome.h"
#include "core/state/runs/rules.h"
#include "core/state/runs/run_outcome.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

// The run was recorded as failed because an attempt was lost, and has now turned out to be a
// success.
Result<void> record_forgone_children(Txn& txn, const store::DoneCommand& command,
                                     const store::JobState& parent) {
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  DK_ASSIGN(const auto status, recorded_status(txn, command.uid(), command.group()));
  if (version < 9 || status != "success") return {};
  const auto reason = store::LedgerRow::PARENT_LOST;
  const Holder holder{parent.name(), command.group()};
  const Instant now = model::get_time(command.now());
  for (const std::string& name : parent.dependent_jobs()) {
    if (name == parent.name()) continue;  // The caller would overwrite its state.
    DK_ASSIGN(auto child, txn.find_job(name));
    if (!child || child->definition.disabled() || child->state.has_next() ||
        follows(child->definition, false))
      continue;
    DK_TRY(add_skipped_child(txn, now, command.now(), reason, holder, &child->state));
    txn.put_state(child->definition, &child->state);
    txn.publish(InstantsSkipped{child->state.uid(), name, reason, 1, now, now});
  }
  return {};
}

// Its children keep their outcomes, because whoever looks after them knows only of the loss.
Result<void> take_late_result(Txn& txn, const store::Execution& lost,
                              const store::DoneCommand& result,
                              store::RunSummary::Outcome outcome) {
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version < kPipelineGraphVersion) return version9::correct_step(txn, lost, result, outcome);
  DK_ASSIGN(auto pipeline, Pipeline::find(txn.batch(), root_of(lost)));
  const auto id = pipeline ? pipeline->graph().find(lost.job_name()) : std::nullopt;
  if (!id) return {};
  DK_ASSIGN(auto step, pipeline->step(*id));
  const std::int64_t deciding = step.open_runs() > 0 ? step.deciding_group() : step.group();
  if (deciding != lost.group() || !step.marked_by().empty()) return {};
  DK_ASSIGN(const auto attempts, read_attempts(txn.batch(), result.uid(), lost.group()));
  const bool is_success = outcome == store::RunSummary::SUCCESS;
  // With several failed runs, this result does not speak for the others.
  if (step.failed_runs() <= 1) {
    step.set_outcome(outcome);
    step.set_is_lost(!is_success && std::ranges::any_of(attempts, &store::Execution::lost));
    step.set_never_started(std::ranges::all_of(attempts, &store::Execution::never_started));
    step.clear_reason();
    if (is_success) step.clear_is_replaced();
  }
  *step.mutable_finished_at() = result.finished_at();
  for (const auto& [name, value] : result.values()) (*step.mutable_values())[name] = value;
  DK_TRY(pipeline->put(*id, std::move(step)));
  return save_and_advance(txn, &*pipeline, model::get_time(result.now()), id);
}

// Whether a success of the step in run `group` can stand for it in this pipeline run. It also takes
// the place of an earlier success, so that later steps get values that belong together.
Result<bool> can_share_success(const Pipeline& pipeline, StepId id, std::int64_t group) {
  const PipelineGraph& graph = pipeline.graph();
  const StepPhase phase = pipeline.phase(id);
  // The steps below a replaced one have been judged as not needed.
  if ((!is_unsuccessful(phase) && phase != StepPhase::Succeeded) || phase == StepPhase::Replaced ||
      graph.is_repeating(id))
    return false;
  // Such a child follows that success in the other pipeline run.
  if (std::ranges::any_of(graph.children(id), [&](StepId child) {
        return graph.is_repeating(child) && !pipeline.has(child, StepFlag::Done);
      }))
    return false;
  DK_ASSIGN(const auto own, pipeline.step(id));
  if (phase == StepPhase::Succeeded && own.group() > group) return false;
  // It must have been able to use what the steps above it have produced.
  for (const StepId parent : graph[id].parents()) {
    DK_ASSIGN(const auto above, pipeline.step(parent));
    if (above.group() > group) return false;
  }
  DK_ASSIGN(const auto verdict, pipeline.judge(id));
  return verdict.phase == StepPhase::Triggered;
}

// No resume would start an unsuccessful handler of a failure that has been made up for.
Result<void> drop_needless_steps(Txn& txn, StepId above, Pipeline* pipeline) {
  for (StepId id = above + 1; id < pipeline->graph().size(); ++id) {
    if (!is_unsuccessful(pipeline->phase(id))) continue;
    DK_ASSIGN(const auto verdict, pipeline->judge(id));
    if (verdict.phase != StepPhase::NotNeeded) continue;
    DK_TRY(pipeline->put(id, verdict));
    DK_TRY(show_blocked(txn, pipeline->run(), pipeline->graph()[id].job(), ""));
  }
  return {};
}

Result<void> add_shared_success(Txn& txn, const store::PipelineRun& other, const EndedRun& ended) {
  DK_ASSIGN(auto pipeline, Pipeline::read(txn.batch(), other));
  const auto id = pipeline.graph().find(ended.state.name());
  if (!id) return {};
  DK_ASSIGN(const bool is_enough, can_share_success(pipeline, *id, ended.run.group()));
  if (!is_enough) return {};
  store::PipelineStep step;
  step.set_job(ended.state.name());
  step.set_uid(ended.state.uid());
  step.set_outcome(store::RunSummary::SUCCESS);
  step.set_succeeded_runs(1);
  step.set_group(ended.run.group());
  step.set_deciding_group(ended.run.group());
  model::set_time(step.mutable_finished_at(), ended.end);
  *step.mutable_values() = ended.run.step().produced();
  DK_TRY(pipeline.put(*id, std::move(step)));
  DK_TRY(drop_needless_steps(txn, *id, &pipeline));
  return save_and_advance(txn, &pipeline, ended.end, id);
}

}  // namespace

Result<void> share_success(Txn& txn, const EndedRun& ended) {
  const store::OpenGroup& run = ended.run;
  if (!run.step().has_scheduled_at() || outcome_of(run) != store::RunSummary::SUCCESS) return {};
  const Instant time = model::get_time(run.step().scheduled_at());
  DK_ASSIGN(const auto runs, find_runs_above(txn.batch(), ended.definition, time));
  for (const store::PipelineRun& other : runs) {
    if (other.root().group() != root_of(run).group() && !has_succeeded(other))
      DK_TRY(add_shared_success(txn, other, ended));
  }
  return {};
}

Result<void> correct_pipeline(Txn& txn, const store::JobState& state,
                              const store::DoneCommand& result, const store::Execution& row) {
  DK_ASSIGN(const auto outcome, find_corrected_outcome(txn, state.uid(), row));
  if (!row.is_backfill() && (outcome || !row.has_retry()))
    DK_TRY(record_forgone_children(txn, result, state));
  return outcome ? take_late_result(txn, row, result, *outcome) : Result<void>();
}

}  // namespace dkron::state
