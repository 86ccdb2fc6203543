#include "core/state/pipelines/steps/missing_values.h"

#include <algorithm>
#include <vector>

#include "core/state/features.h"
#include "core/state/views.h"
#include "lib/base/try.h"

namespace dkron::state {
namespace {

bool has_followed_successes(const Pipeline& pipeline, StepId id) {
  return id != kRootStep && pipeline.phase(id) == StepPhase::Succeeded &&
         pipeline.graph()[id].condition() == store::PipelineGraph::SUCCESS;
}

// `above` has not succeeded, although its child has.
Result<StepPhase> judge_gap(const Pipeline& pipeline, StepId above, StepId child) {
  DK_ASSIGN(const auto cluster, read_cluster(pipeline.reader()));
  DK_ASSIGN(const auto row, pipeline.step(above));
  if (cluster_version_of(cluster) < kSafeDefaultsVersion ||
      row.outcome() == store::RunSummary::SUCCESS ||
      (pipeline.graph().is_repeating(above) && row.succeeded_runs() > 0))
    return StepPhase::Triggered;
  if (!is_unsuccessful(pipeline.phase(above))) return StepPhase::Waiting;
  DK_ASSIGN(const bool is_uncertain, pipeline.is_uncertain(above));
  DK_ASSIGN(const auto below, pipeline.step(child));
  // A later run of the child shows that the step has succeeded where this cluster did not see it.
  const bool has_run_since = below.marked_by().empty() && below.group() > row.group();
  return is_uncertain || has_run_since ? StepPhase::Blocked : StepPhase::Triggered;
}

}  // namespace

Result<Pipeline::Verdict> judge_values_above(const Pipeline& pipeline, StepId parent) {
  // A backfill from a step has checked its values when it was requested.
  if (!has_followed_successes(pipeline, parent) || !pipeline.run().from_step().empty())
    return Pipeline::Verdict();
  const PipelineGraph& graph = pipeline.graph();
  const auto is_success = [&](StepId id) { return pipeline.phase(id) >= StepPhase::Succeeded; };
  std::vector<bool> is_source(parent + 1);
  is_source[parent] = true;
  for (StepId id = parent; id > kRootStep; --id) {
    if (!is_source[id] || !has_followed_successes(pipeline, id)) continue;
    const auto& parents = graph[id].parents();
    const bool has_its_parent = graph[id].needs_any() && std::ranges::any_of(parents, is_success);
    for (const StepId above : parents) {
      is_source[above] = true;
      if (is_success(above) || has_its_parent) continue;
      DK_ASSIGN(const StepPhase phase, judge_gap(pipeline, above, id));
      if (phase != StepPhase::Triggered) return Pipeline::Verdict{phase, above};
    }
  }
  return Pipeline::Verdict();
}

Result<Pipeline::Verdict> judge_start(const Pipeline& pipeline, StepId id) {
  DK_ASSIGN(Pipeline::Verdict verdict, pipeline.judge(id));
  const PipelineGraph::Step& step = pipeline.graph()[id];
  if (verdict.phase != StepPhase::Triggered || step.condition() != store::PipelineGraph::SUCCESS)
    return verdict;
  for (const StepId parent : step.parents()) {
    if (pipeline.phase(parent) != StepPhase::Succeeded) continue;
    DK_ASSIGN(verdict, judge_values_above(pipeline, parent));
    if ((verdict.phase == StepPhase::Triggered) == step.needs_any()) break;
  }
  return verdict;
}

}  // namespace dkron::state
