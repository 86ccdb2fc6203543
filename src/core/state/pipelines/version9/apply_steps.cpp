// How the start and the end of a run change its pipeline run.
#include <algorithm>
#include <array>

#include "core/state/backfill/backfill_rows.h"
#include "core/state/history/run_index.h"
#include "core/state/machine.h"
#include "core/state/pipelines/graph.h"
#include "core/state/pipelines/version9/pipeline_editor.h"
#include "core/state/pipelines/version9/rules.h"
#include "core/state/runs/rules.h"
#include "core/state/start/facts.h"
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

// Records that a run of `parent` has ended as `child` needs it. Returns whether it was the last.
Result<bool> gather(Txn& txn, const store::JobDefinition& child, const std::string& parent,
                    const store::Root& root) {
  if (!needs_all(child)) return true;
  const std::string key = store::keys::gathering(child.uid(), root.uid(), root.group());
  DK_ASSIGN(auto stored, txn.find<store::Gathering>(key));
  store::Gathering gathering = stored.value_or(store::Gathering());
  std::set<std::string> there(gathering.parents().begin(), gathering.parents().end());
  there.insert(parent);
  const bool is_whole = std::all_of(child.parents().begin(), child.parents().end(),
                                    [&there](const auto& name) { return there.count(name) != 0; });
  if (is_whole) {
    txn.batch().erase(key);
    return true;
  }
  gathering.mutable_parents()->Assign(there.begin(), there.end());
  txn.put(key, gathering);
  if (stored) return false;
  // Those that will never be complete, because a parent failed, make room for new ones.
  std::vector<std::string> all;
  const std::string rows = store::keys::gatherings_of(child.uid());
  DK_TRY(txn.batch().scan(rows, store::keys::end_of(rows), [&all](std::string_view found, auto) {
    all.emplace_back(found);
    return true;
  }));
  if (all.size() > kGatherings) txn.batch().erase(all.front());
  return false;
}

// After a resume, the steps decide. So they do in a backfill, which would displace the gatherings
// of regular runs. A job that has a run is not started again.
Result<bool> is_triggered(Txn& txn, PipelineEditor* pipeline, const store::JobDefinition& child,
                          const std::string& parent, const store::Root& root) {
  if (pipeline == nullptr || (pipeline->run().resumes() == 0 && !pipeline->run().is_backfill()))
    return gather(txn, child, parent, root);
  DK_ASSIGN(const auto step, pipeline->read(child.name()));
  DK_ASSIGN(const auto verdict, judge_step(txn.batch(), pipeline->run(), child));
  return verdict.outcome == RunSummary::RUNNING && step.open_runs() == 0 && step.group() == 0;
}

// A recovery can recall a job that only the lost servers had in the pipeline. The graph of the run
// then decides about its own steps.
Result<bool> is_left_to_graph(Txn& txn, const store::Root& root, const std::string& parent,
                              const std::string& child) {
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version < kUnreportedStepsVersion) return false;
  DK_ASSIGN(const auto run, find_pipeline(txn.batch(), root));
  if (!run) return false;
  DK_ASSIGN(const auto graph, find_graph(txn.batch(), root.uid(), run->graph_id()));
  return graph != nullptr && !graph->find(parent) && graph->find(child);
}

Result<void> trigger_children(Txn& txn, PipelineEditor* pipeline, const store::JobState& state,
                              const store::OpenGroup& run) {
  const bool has_succeeded = outcome_of(run) == RunSummary::SUCCESS;
  store::FollowUp follow_up;
  *follow_up.mutable_root() = root_of(run);
  for (const std::string& name : state.dependent_jobs()) {
    DK_ASSIGN(const auto child, txn.find<store::JobDefinition>(store::keys::definition(name)));
    if (!child || !follows(*child, has_succeeded)) continue;
    if (name == state.name()) {  // Its trigger would be taken for the turn of a queued run.
      DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
      if (version >= kStartRulesVersion) continue;
    }
    DK_ASSIGN(const bool is_left, is_left_to_graph(txn, root_of(run), state.name(), name));
    if (is_left) continue;
    DK_ASSIGN(const bool starts,
              is_triggered(txn, pipeline, *child, state.name(), follow_up.root()));
    if (starts) follow_up.add_children(name);
    // Only a damaged state has a job that is its own child. Its trigger has no root.
    if (starts && pipeline != nullptr && name != state.name()) DK_TRY(pipeline->add_run(*child));
  }
  if (follow_up.children().empty()) return {};
  follow_up.set_uid(run.uid());
  follow_up.set_group(run.group());
  follow_up.set_job_name(state.name());
  txn.put(store::keys::follow_up(run.uid(), run.group()), follow_up);
  txn.publish(FollowUpOpened{std::move(follow_up)});
  return {};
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
  if (run.is_reopened() || (!run.has_step() && state.dependent_jobs().empty())) return {};
  DK_ASSIGN(auto pipeline, PipelineEditor::open(txn, root_of(run), end_time(txn, state)));
  if (!pipeline || !run.has_step())
    return speaks_for_job(run) ? trigger_children(txn, nullptr, state, run) : Result<void>();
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
  if (!run.is_replaced()) DK_TRY(trigger_children(txn, &*pipeline, state, run));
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
