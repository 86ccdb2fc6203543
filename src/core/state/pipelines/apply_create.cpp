// Creating a pipeline run: its graph, and its claim to a scheduled time.
#include <algorithm>
#include <utility>
#include <vector>

#include "core/state/backfill/backfill_rows.h"
#include "core/state/backfill/rules.h"
#include "core/state/machine.h"
#include "core/state/pipelines/root_inputs.h"
#include "core/state/pipelines/rules.h"
#include "core/state/pipelines/steps/repairs.h"
#include "core/state/runs/rules.h"
#include "core/state/start/facts.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

constexpr ClusterVersion kChildlessCopiesVersion = 11;
constexpr ClusterVersion kManualPipelinesVersion = 11;
constexpr ClusterVersion kRejudgedBlocksVersion = 11;
constexpr ClusterVersion kUnreachableStepsVersion = 11;
// The times that come due while a backlog passes through the pipeline wait with it. This bounds
// them, so that a step which is slower than the schedule does not fall ever further behind.
constexpr std::uint32_t kOnTimeRunsPerCaughtUpRun = 4;
constexpr Duration kCaughtUpDelay = seconds(1);

bool joins_catch_up(const store::JobDefinition& definition, const store::OpenGroup& root,
                    store::JobState::Pipelines* counts) {
  if (!is_scheduled(root) || definition.missed_runs().policy() != store::MissedRuns::ALL ||
      counts->active() >= model::kActiveRunsLimit)
    return false;
  const Duration delay =
      Instant::from_unix_nanos(root.group()) - model::get_time(root.scheduled_at());
  std::uint32_t credit = counts->catch_up_credit();
  if (root.kind() == store::OpenGroup::LATE || delay >= kCaughtUpDelay)
    credit += 1 + kOnTimeRunsPerCaughtUpRun;
  if (credit == 0) return false;
  counts->set_catch_up_credit(std::min<std::uint32_t>(credit - 1, model::kActiveRunsLimit));
  return true;
}

// Makes the run the one that stands for its time. Returns the one that did until now.
Result<std::optional<store::PipelineRun>> take_over_time(Txn& txn, const store::PipelineRun& run,
                                                         bool is_first) {
  if (!run.has_scheduled_at()) return std::nullopt;
  const Instant time = model::get_time(run.scheduled_at());
  DK_ASSIGN(auto earlier, is_first ? std::optional<store::PipelineRun>()
                                   : find_pipeline_at(txn.batch(), run.root().uid(), time));
  const std::string key = pipeline_time_key(run.root().uid(), time);
  DK_ASSIGN(auto row, txn.read<store::PipelineTime>(key));
  row.set_group(run.root().group());
  txn.put(key, row);
  if (!earlier) return std::nullopt;
  earlier->set_superseded_by(run.root().group());
  txn.put(pipeline_key(earlier->root()), *earlier);
  return earlier;
}

bool can_have_parts(const PipelineGraph& graph) {
  bool is_any_repeating = false;
  for (StepId id = 0; id < graph.size(); ++id) {
    if (graph.count_parts(id) > kPartsLimit) return false;
    is_any_repeating |= graph.is_repeating(id);
  }
  return is_any_repeating;
}

Result<Pipeline> new_pipeline(Txn& txn, const store::JobDefinition& definition,
                              store::OpenGroup root) {
  store::PipelineRun run;
  *run.mutable_root() = root_of(root);
  run.set_job(definition.name());
  run.set_lacks_inputs(root.lacks_inputs());
  run.set_manual_work(root.manual_work());
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version >= kInputOriginsVersion)
    *run.mutable_origins() = find_input_origins(definition, root);
  run.set_is_manual(version >= kManualPipelinesVersion && root.kind() == store::OpenGroup::MANUAL);
  run.set_skips_unreachable(version >= kUnreachableStepsVersion);
  if (!root.lacks_inputs()) add_defaults(definition, &root);
  if (root.has_inputs()) *run.mutable_inputs() = root.inputs();
  if (root.step().has_scheduled_at()) *run.mutable_scheduled_at() = root.step().scheduled_at();
  if (root.has_scheduled_at()) *run.mutable_scheduled_at() = root.scheduled_at();
  *run.mutable_inherited() = root.step().received();
  DK_ASSIGN(const auto counters, txn.read<store::PipelineCounters>(kPipelineCountersKey));
  run.set_graph_id(counters.graph_edits() + 1);
  DK_ASSIGN(auto graph, find_graph(txn.batch(), root.uid(), run.graph_id()));
  if (graph == nullptr) {
    DK_ASSIGN(graph, read_current_graph(txn.batch(), definition.name()));
    txn.put(graph_key(root.uid(), run.graph_id()), graph->row());
  }
  run.set_has_parts(version >= kSafeDefaultsVersion && can_have_parts(*graph));
  return Pipeline(txn.batch(), std::move(run), std::move(graph));
}

// After an edit of the dependencies, the step that blocked it may no longer be above it.
bool has_left_its_blocker(const PipelineGraph& graph, StepId id, const store::PipelineStep& step) {
  if (phase_of(step) != StepPhase::Blocked) return false;
  const auto blocker = graph.find(step.blocked_by());
  return !blocker || !graph.steps_from(*blocker)[id];
}

// A step that the backfill does not run keeps what the earlier run of that time has for it.
Result<void> carry_over_step(Txn& txn, const std::optional<store::PipelineRun>& earlier, StepId id,
                             Pipeline* pipeline) {
  pipeline->reset(id, StepPhase::LeftOut);
  if (!earlier) return {};
  DK_ASSIGN(auto step,
            txn.read<store::PipelineStep>(step_key(earlier->root(), pipeline->graph()[id].job())));
  step.clear_ignored_parents();
  // A replaced step that succeeded leaves only its children undone, and it may have none by now.
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version >= kChildlessCopiesVersion && step.outcome() == store::RunSummary::SUCCESS &&
      pipeline->graph().children(id).empty())
    step.clear_is_replaced();
  if (version >= kRejudgedBlocksVersion && earlier->graph_id() != pipeline->run().graph_id() &&
      has_left_its_blocker(pipeline->graph(), id, step)) {
    DK_ASSIGN(const auto verdict, pipeline->judge(id));
    // A blocked step has an end only if it may have run; see Pipeline::is_uncertain().
    return end_left_out_step(txn, id, verdict, step.has_finished_at(),
                             Instant::from_unix_nanos(pipeline->run().root().group()), pipeline);
  }
  return phase_of(step) > StepPhase::Started ? pipeline->put(id, std::move(step)) : Result<void>();
}

// Returns false, and stores no run, if the step has left the pipeline.
Result<bool> begin_at_step(Txn& txn, const std::string& step, Pipeline pipeline) {
  store::PipelineRun& run = pipeline.run();
  run.set_is_backfill(true);
  run.set_from_step(step);
  run.clear_has_parts();  // The steps that it leaves out have no runs that could be their sources.
  const PipelineGraph& graph = pipeline.graph();
  const auto first = graph.find(step);
  if (!first) return false;
  DK_ASSIGN(const auto earlier, take_over_time(txn, run, false));
  if (earlier && earlier->has_inputs()) *run.mutable_inputs() = earlier->inputs();
  if (earlier && earlier->has_origins()) *run.mutable_origins() = earlier->origins();
  for (StepId id = 0; id < graph.size(); ++id) {
    const bool is_below = std::ranges::any_of(graph[id].parents(), [&pipeline](StepId parent) {
      return is_untriggered(pipeline.phase(parent));
    });
    if (id == first) {
      pipeline.reset(id, StepPhase::Requested);
    } else {
      DK_TRY(is_below ? wait_again(id, &pipeline) : carry_over_step(txn, earlier, id, &pipeline));
    }
    pipeline.update_flags(id);
  }
  DK_TRY(save_and_advance(txn, &pipeline, Instant::from_unix_nanos(run.root().group())));
  return true;
}

Result<Pipeline> new_pipeline_at(Txn& txn, const store::JobDefinition& definition, std::int64_t id,
                                 Instant time) {
  store::OpenGroup root;
  root.set_uid(definition.uid());
  root.set_group(id);
  model::set_time(root.mutable_scheduled_at(), time);
  return new_pipeline(txn, definition, root);
}

}  // namespace

Result<std::optional<Pipeline>> create_pipeline(Txn& txn, const store::JobDefinition& definition,
                                                const store::OpenGroup& root,
                                                store::JobState* state) {
  DK_ASSERT(!root.has_root());
  std::optional<store::Backfill> backfill;
  if (root.finishes_owed()) {
    if (root.step().is_detached()) return std::nullopt;
  } else if (root.kind() == store::OpenGroup::BACKFILL) {
    DK_ASSIGN(backfill, find_backfill(txn.batch(), root.uid()));
    if (!backfill || !backfill->request().include_dependents() || root.is_recalled())
      return std::nullopt;
  }
  DK_ASSIGN(auto pipeline, new_pipeline(txn, definition, root));
  store::PipelineRun& run = pipeline.run();
  run.set_is_backfill(backfill.has_value() || root.finishes_owed());
  run.set_finishes_owed(root.finishes_owed());
  if (root.is_recalled()) {
    DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
    run.set_is_recalled(version >= kUnreportedStepsVersion);
  }
  if (backfill) run.set_backfill_id(backfill->id());
  run.set_is_catch_up(joins_catch_up(definition, root, state->mutable_pipelines()));
  const bool is_first = root.kind() == store::OpenGroup::SCHEDULED && !root.is_recalled();
  DK_ASSIGN(const auto earlier, take_over_time(txn, run, is_first));
  // A replay that takes the time from an unfinished run also takes over what that one owes.
  if (earlier && is_running(*earlier) && !earlier->is_manual()) run.clear_is_manual();
  return std::optional(std::move(pipeline));
}

Result<void> begin_backfill_at_step(Txn& txn, const store::Backfill& backfill,
                                    const store::BackfillRunCommand& command) {
  DK_ASSIGN(const auto job, txn.find_job(command.uid()));
  DK_ASSERT(job && !backfill.request().from_step().empty());
  DK_ASSIGN(auto pipeline, new_pipeline_at(txn, job->definition, command.group(),
                                           model::get_time(command.scheduled_at())));
  pipeline.run().set_backfill_id(backfill.id());
  DK_ASSIGN(const bool has_begun,
            begin_at_step(txn, backfill.request().from_step(), std::move(pipeline)));
  if (has_begun) return {};
  store::Time now;
  model::set_time(&now, Instant::from_unix_nanos(command.group()));
  return count_backfilled_time(txn, command.uid(), false, now);
}

Result<void> finish_time_from_step(Txn& txn, const store::JobDefinition& definition,
                                   std::int64_t id, Instant time, const std::string& step) {
  DK_ASSIGN(auto pipeline, new_pipeline_at(txn, definition, id, time));
  pipeline.run().set_finishes_owed(true);
  return begin_at_step(txn, step, std::move(pipeline)).transform([](bool) {});
}

Result<Pipeline> create_reported_pipeline(Txn& txn, const store::JobDefinition& definition,
                                          const store::OpenGroup& root) {
  DK_ASSIGN(auto pipeline, new_pipeline(txn, definition, root));
  pipeline.run().set_is_backfill(root.kind() == store::OpenGroup::BACKFILL);
  DK_TRY(take_over_time(txn, pipeline.run(), false));
  return pipeline;
}

Result<void> put_succeeded_root(store::PipelineStep root, Pipeline* pipeline) {
  const store::Root& id = pipeline->run().root();
  root.set_job(pipeline->run().job());
  root.set_uid(id.uid());
  root.set_outcome(store::RunSummary::SUCCESS);
  root.set_succeeded_runs(1);
  root.set_deciding_group(root.group());
  model::set_time(root.mutable_finished_at(), Instant::from_unix_nanos(id.group()));
  return pipeline->put(kRootStep, std::move(root));
}

Result<void> begin_pipeline_after_root(Txn& txn, const store::JobDefinition& definition,
                                       std::int64_t id, Instant time, store::PipelineStep root,
                                       store::PipelineRun::Stop stop) {
  DK_ASSIGN(auto pipeline, new_pipeline_at(txn, definition, id, time));
  pipeline.run().set_stop(stop);
  pipeline.run().set_is_backfill(true);
  pipeline.run().set_finishes_owed(true);
  DK_TRY(take_over_time(txn, pipeline.run(), false));
  DK_TRY(put_succeeded_root(std::move(root), &pipeline));
  return save_and_advance(txn, &pipeline, Instant::from_unix_nanos(id));
}

Result<void> note_dependency_edit(Txn& txn, const store::JobDefinition& before,
                                  const store::JobDefinition& after) {
  if (model::parents_of(before) == model::parents_of(after) &&
      before.on_parent() == after.on_parent() && before.parents_needed() == after.parents_needed())
    return {};
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version < kPipelineGraphVersion) return {};
  DK_ASSIGN(auto counters, txn.read<store::PipelineCounters>(kPipelineCountersKey));
  counters.set_graph_edits(counters.graph_edits() + 1);
  txn.put(kPipelineCountersKey, counters);
  return {};
}

// A claim outlives its run, for as long as the ledger can show the time as missed.
Result<void> forget_old_claims(Txn& txn, std::uint64_t uid, Instant time) {
  DK_ASSIGN(const auto claimed, list_claimed_times(txn.batch(), uid));
  for (const Instant other : claimed) {
    if (time - other > kLedgerAgeLimit) txn.batch().erase(pipeline_time_key(uid, other));
  }
  return {};
}

Result<void> claim_time(Txn& txn, const store::PipelineRun& run, bool is_claimed) {
  if (!run.has_scheduled_at() || run.superseded_by() != 0) return {};
  const std::uint64_t uid = run.root().uid();
  const Instant time = model::get_time(run.scheduled_at());
  DK_TRY(forget_old_claims(txn, uid, time));
  store::PipelineTime row;
  row.set_group(run.root().group());
  row.set_is_claimed(is_claimed);
  txn.put(pipeline_time_key(uid, time), row);
  return {};
}

}  // namespace dkron::state
