#include "core/state/pipelines/replay_plan.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"

namespace dkron::state {
namespace {

// Below it, a replay continues only the run of its execution, and only from an unsuccessful step.
constexpr ClusterVersion kContinuedReplaysVersion = 11;

// By step: whether it is `first` or below it. A join counts only if `includes_joins` is set, or if
// all parents that it needs count.
std::vector<bool> mark_steps_from(const PipelineGraph& graph, StepId first, bool includes_joins) {
  DK_ASSERT(first < graph.size());
  std::vector<bool> is_marked(graph.size());
  is_marked[first] = true;
  for (StepId id = first + 1; id < graph.size(); ++id) {
    const PipelineGraph::Step& step = graph[id];
    const auto marked = std::ranges::count_if(
        step.parents(), [&is_marked](StepId parent) -> bool { return is_marked[parent]; });
    const bool has_all = marked == step.parents_size() && step.outside_parent().empty();
    is_marked[id] = marked > 0 && (includes_joins || step.needs_any() || has_all);
  }
  return is_marked;
}

bool has_work_left(const Pipeline& pipeline, const std::vector<bool>& steps) {
  for (StepId id = 0; id < steps.size(); ++id) {
    if (steps[id] && pipeline.phase(id) < StepPhase::Succeeded) return true;
  }
  return false;
}

// Whether these are the steps that a new pipeline run would reach from `first`.
Result<bool> are_current_steps(const Pipeline& pipeline, StepId first,
                               const std::vector<bool>& steps) {
  DK_ASSIGN(const auto current,
            read_current_graph(pipeline.reader(), pipeline.graph()[first].job()));
  std::ptrdiff_t reached = 0;
  for (StepId id = 0; id < current->size(); ++id) {
    if (!current->is_reachable(id)) continue;
    const auto known = pipeline.graph().find((*current)[id].job());
    if (!known || !steps[*known]) return false;
    ++reached;
  }
  return reached == std::ranges::count(steps, true);
}

// It repeats the same succeeded steps as a new pipeline run would, so no join with another branch.
Result<ResumePlan> reopen_succeeded_step(StepId id, Pipeline* pipeline) {
  DK_ASSERT(id != kRootStep && pipeline->phase(id) == StepPhase::Succeeded);
  std::vector<bool> repeated = mark_steps_from(pipeline->graph(), id, false);
  if (!pipeline->has(id, StepFlag::Done) || !has_work_left(*pipeline, repeated))
    return ResumePlan();
  DK_ASSIGN(const bool is_current, are_current_steps(*pipeline, id, repeated));
  return is_current ? reopen_from_step(id, std::move(repeated), pipeline) : ResumePlan();
}

}  // namespace

Result<ReplayPlan> plan_replay(const store::Reader& reader, const store::JobDefinition& job,
                               const ReplayedStep& replayed) {
  ReplayPlan plan;
  if (!replayed.root) return plan;
  DK_ASSIGN(const auto cluster, read_cluster(reader));
  // The new run of a replayed root takes over its scheduled time, so it leaves nothing behind.
  const bool is_below_root =
      cluster_version_of(cluster) >= kContinuedReplaysVersion && replayed.root->uid() != job.uid();
  DK_ASSIGN(const auto pipeline,
            is_below_root&& replayed.context
                ? find_current_pipeline(reader, *replayed.root, *replayed.context)
                : Pipeline::find(reader, *replayed.root));
  const auto id = pipeline ? pipeline->graph().find(job.name()) : std::nullopt;
  if (!id) return plan;
  const store::PipelineRun& run = pipeline->run();
  Pipeline reopened = *pipeline;
  if (is_unsuccessful(pipeline->phase(*id))) {
    DK_ASSIGN(plan.resume, reopen_one_step(*id, false, &reopened));
    if (run.root().group() == replayed.root->group() && run.superseded_by() == 0)
      plan.refusal = plan.resume.refusal + plan.resume.stopped[job.name()];
  } else if (is_below_root && *id != kRootStep && pipeline->phase(*id) == StepPhase::Succeeded) {
    DK_ASSIGN(plan.resume, reopen_succeeded_step(*id, &reopened));
  }
  if (!plan.resume.jobs.empty()) {
    plan.continued = std::move(reopened);
    plan.repeats_success = pipeline->phase(*id) == StepPhase::Succeeded;
  } else if (is_below_root && plan.refusal.empty() &&
             has_work_left(*pipeline, mark_steps_from(pipeline->graph(), *id, true))) {
    plan.bypassed_run = run.root().group();
  }
  return plan;
}

Result<std::optional<Pipeline>> find_current_pipeline(const store::Reader& reader,
                                                      const store::Root& root,
                                                      const store::OpenGroup::Step& context) {
  DK_ASSERT(root.uid() != 0);
  if (!context.has_scheduled_at()) return Pipeline::find(reader, root);
  DK_ASSIGN(const auto latest,
            find_pipeline_at(reader, root.uid(), model::get_time(context.scheduled_at())));
  return Pipeline::find(reader, latest ? latest->root() : root);
}

}  // namespace dkron::state
