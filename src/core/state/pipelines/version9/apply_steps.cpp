// How the start and the end of a run change its pipeline run.
#include <algorithm>
#include <array>

#include "core/state/backfill/backfill_rows.h"
#include "core/state/history/run_index.h"
#include "core/state/machine.h"
#include "core/state/pipelines/triggers/child_triggers.h"
#include "core/state/pipelines/version9/pipeline_editor.h"
#include "core/state/pipelines/version9/rules.h"
#include "core/state/runs/rules.h"
#include "domain/model/rows.h"

namespace dkron::state::version9 {
namespace {

using store::RunSummary;

// For each root, and as many again for its backfills. Unfinished ones are always kept.
constexpr int kKeptPipelineRuns = 100;
constexpr std::uint64_t kPipelineRunsPerTrim = 16;

Result<void> trim_pipeline_runs(Txn& txn, std::uint64_t uid) {
  DK_ASSIGN(auto runs, list_messages<store::PipelineRun>(txn.batch(), pipelines_of(uid)));
  std::ranges::reverse(runs);
  std::array<int, 2> counts{};
  for (const store::PipelineRun& run : runs) {
    if (++counts.at(run.is_backfill() ? 1 : 0) <= kKeptPipelineRuns || run.open_runs() > 0)
      continue;
    const std::string steps = step_key(run.root(), "");
    txn.batch().erase_range(steps, store::keys::end_of(steps));
    txn.batch().erase(pipeline_key(run.root()));
  }
  return {};
}

Result<void> create_pipeline_run(Txn& txn, const store::OpenGroup& root, store::JobState* state) {
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  DK_ASSIGN(const auto stored, find_pipeline(txn.batch(), root_of(root)));
  if (version < 9 || stored) return {};
  store::PipelineRun run;
  if (root.kind() == store::OpenGroup::BACKFILL) {
    DK_ASSIGN(const auto backfill, find_backfill(txn.batch(), root.uid()));
    if (!backfill || !backfill->request().include_dependents() || root.is_recalled()) return {};
    run.set_is_backfill(true);
    run.set_backfill_id(backfill->id());
  }
  *run.mutable_root() = root_of(root);
  run.set_job(state->name());
  run.set_lacks_inputs(root.lacks_inputs());
  if (root.has_scheduled_at()) *run.mutable_scheduled_at() = root.scheduled_at();
  if (root.has_inputs()) *run.mutable_inputs() = root.inputs();
  state->set_pipeline_runs(state->pipeline_runs() + 1);
  if (state->pipeline_runs() % kPipelineRunsPerTrim == 0)
    DK_TRY(trim_pipeline_runs(txn, root.uid()));
  txn.put(pipeline_key(run.root()), run);
  return {};
}

template <class Map>
void merge_values(const Map& added, Map* values) {
  for (const auto& [name, value] : added) (*values)[name] = value;
}

// After a resume, the steps decide. So they do in a backfill, which would displace the gatherings
// of regular runs. A job that has a run is not started again.
Result<bool> is_triggered(Txn& txn, PipelineEditor& pipeline, const store::JobDefinition& child,
                          const EndedRun& parent) {
  if (pipeline.run().resumes() == 0 && !pipeline.run().is_backfill())
    return gather_parent(txn, child, parent.state.name(), root_of(parent.run));
  DK_ASSIGN(const auto step, pipeline.read(child.name()));
  DK_ASSIGN(const auto verdict, judge_step(txn.batch(), pipeline.run(), child));
  return verdict.outcome == RunSummary::RUNNING && step.open_runs() == 0 && step.group() == 0;
}

Result<void> trigger_steps(Txn& txn, PipelineEditor& pipeline, const EndedRun& ended) {
  return trigger_children(txn, ended, [&](const store::JobDefinition& child) -> Result<bool> {
    DK_ASSIGN(const bool starts, is_triggered(txn, pipeline, child, ended));
    // Only a damaged state has a job that is its own child. Its trigger has no root.
    if (starts && child.name() != ended.state.name()) DK_TRY(pipeline.add_run(child));
    return starts;
  });
}

}  // namespace

Result<void> begin_step(Txn& txn, const store::JobDefinition& definition, store::JobState* state,
                        store::OpenGroup* run) {
  const bool has_children = !state->dependent_jobs().empty();
  if (!run->has_root() && !has_children) return {};
  if (!run->has_root()) DK_TRY(create_pipeline_run(txn, *run, state));
  DK_ASSIGN(auto pipeline,
            PipelineEditor::open(txn, root_of(*run), Instant::from_unix_nanos(run->group())));
  if (!pipeline) return {};
  // The trigger of a recalled run is still to come, and is then skipped.
  DK_ASSIGN(const auto triggered, pipeline->read(definition.name()));
  if (triggered.open_runs() == 0 || run->is_recalled()) DK_TRY(pipeline->add_run(definition));
  DK_ASSIGN(auto step, pipeline->read(definition.name()));
  step.set_uid(definition.uid());
  step.set_group(run->group());
  pipeline->put(step);

  const store::PipelineRun& whole = pipeline->run();
  const bool is_root = whole.root().uid() == definition.uid();
  store::OpenGroup::Step& context = *run->mutable_step();
  context.set_has_children(has_children);
  if (whole.has_scheduled_at()) *context.mutable_scheduled_at() = whole.scheduled_at();
  if (whole.has_scheduled_at() && (is_root || whole.is_backfill()))
    *run->mutable_scheduled_at() = whole.scheduled_at();
  if (is_root && whole.has_inputs()) *run->mutable_inputs() = whole.inputs();
  DK_TRY(receive_values(txn, definition, run));
  return pipeline->save();
}

Result<void> receive_values(Txn& txn, const store::JobDefinition& definition,
                            store::OpenGroup* run) {
  if (!run->has_step()) return {};
  for (const std::string& name : model::parents_of(definition)) {
    DK_ASSIGN(const auto parent, txn.read<store::PipelineStep>(step_key(root_of(*run), name)));
    merge_values(parent.values(), run->mutable_step()->mutable_received());
  }
  return {};
}

Result<void> end_step(Txn& txn, const EndedRun& ended) {
  const store::JobState& state = ended.state;
  const store::OpenGroup& run = ended.run;
  DK_ASSERT(run.has_step() && !run.is_reopened());
  DK_ASSIGN(auto pipeline, PipelineEditor::open(txn, root_of(run), end_time(txn, state)));
  if (!pipeline) return trigger_without_pipeline(txn, ended);
  DK_ASSIGN(auto step, pipeline->read(state.name()));
  // Of several runs of one step, a failure counts. A replaced run triggers no children.
  const bool has_failed =
      step.outcome() == RunSummary::FAILED || step.outcome() == RunSummary::PARTIALLY_FAILED;
  if (!has_failed) step.set_outcome(run.is_replaced() ? RunSummary::CANCELED : outcome_of(run));
  step.clear_reason();
  if (step.open_runs() <= 1) step.set_group(run.group());
  step.set_is_replaced(run.is_replaced());
  *step.mutable_values() = run.step().produced();
  pipeline->end_run(std::move(step));
  if (!run.is_replaced()) DK_TRY(trigger_steps(txn, *pipeline, ended));
  DK_TRY(pipeline->update_below(state.name()));
  return pipeline->save();
}

Result<void> skip_step(Txn& txn, const store::Root& root, const std::string& job,
                       store::LedgerRow::Reason reason, Instant now) {
  DK_ASSIGN(auto pipeline, PipelineEditor::open(txn, root, now));
  if (!pipeline) return {};
  DK_ASSIGN(auto step, pipeline->read(job));
  if (step.open_runs() == 0) return {};
  if (step.outcome() == RunSummary::WAITING && step.open_runs() == 1) {
    step.set_outcome(reason == store::LedgerRow::NONE ? RunSummary::CANCELED : RunSummary::SKIPPED);
    step.set_reason(reason);
    step.set_is_replaced(reason == store::LedgerRow::SUPERSEDED);
    step.clear_group();
  }
  pipeline->end_run(std::move(step));
  DK_TRY(pipeline->update_below(job));
  return pipeline->save();
}

Result<void> correct_step(Txn& txn, const store::Execution& lost, const store::DoneCommand& result,
                          store::RunSummary::Outcome outcome) {
  const std::string key = step_key(root_of(lost), lost.job_name());
  DK_ASSIGN(auto step, txn.find<store::PipelineStep>(key));
  if (!step || step->group() != lost.group()) return {};
  step->set_outcome(outcome);
  step->clear_reason();
  *step->mutable_finished_at() = result.finished_at();
  for (const auto& [name, value] : result.values()) (*step->mutable_values())[name] = value;
  txn.put(key, *step);
  return {};
}

Result<void> block_below(Txn& txn, const store::Root& root, const std::string& job, Instant now) {
  DK_ASSIGN(auto pipeline, PipelineEditor::open(txn, root, now));
  return pipeline && pipeline->run().graph_id() == 0 ? pipeline->update_below(job) : Result<void>();
}

Result<void> cancel_backfill_steps(Txn& txn, const store::CancelRunsCommand& command) {
  store::CancelRunsCommand cancel = command;
  DK_ASSIGN(const auto runs,
            list_messages<store::PipelineRun>(txn.batch(), pipelines_of(cancel.uid())));
  for (const store::PipelineRun& run : runs) {
    if (run.backfill_id() == 0) continue;
    DK_ASSIGN(const auto steps, list_steps(txn.batch(), run.root()));
    for (const store::PipelineStep& step : steps) {
      cancel.set_uid(step.uid());
      cancel.set_group(step.group());
      if (step.open_runs() > 0 && step.group() != 0) DK_TRY(apply_cancel_runs(txn, cancel));
    }
  }
  return {};
}

}  // namespace dkron::state::version9
