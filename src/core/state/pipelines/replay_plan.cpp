#include "core/state/pipelines/replay_plan.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "core/state/definitions/job_rows.h"
#include "core/state/pipelines/turned_off.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"

namespace dkron::state {
namespace {

// Below it, a replay continues only the run of its execution, and only from an unsuccessful step.
constexpr ClusterVersion kContinuedReplaysVersion = 11;

using StepSet = std::vector<bool>;  // By step.

// `first`, and each step that has a parent in the set and is accepted.
template <class Accepts>
StepSet collect_steps_from(const PipelineGraph& graph, StepId first, const Accepts& accepts) {
  DK_ASSERT(first < graph.size());
  StepSet steps(graph.size());
  steps[first] = true;
  for (StepId id = first + 1; id < graph.size(); ++id) {
    const PipelineGraph::Step& step = graph[id];
    const auto parents = std::ranges::count_if(
        step.parents(), [&steps](StepId parent) -> bool { return steps[parent]; });
    const bool has_all = parents == step.parents_size() && step.outside_parent().empty();
    steps[id] = parents > 0 && accepts(id, step.needs_any() || has_all);
  }
  return steps;
}

// Nobody waits for a dismissed run, for a step that is turned off, or for the steps it blocks.
Result<bool> has_work_left(const Pipeline& pipeline, const StepSet& steps) {
  if (pipeline.run().is_dismissed()) return false;
  for (StepId id = 0; id < steps.size(); ++id) {
    if (!steps[id] || pipeline.phase(id) >= StepPhase::Succeeded) continue;
    DK_ASSIGN(const auto step, pipeline.step(id));
    const StepId cause = pipeline.graph().find(step.blocked_by()).value_or(id);
    DK_ASSIGN(const bool is_off, is_step_turned_off(pipeline, cause));
    if (!is_off) return true;
  }
  return false;
}

std::set<std::string_view> name_parents_in(const PipelineGraph& graph, StepId id,
                                           const StepSet& steps) {
  std::set<std::string_view> names;
  for (const StepId parent : graph[id].parents()) {
    if (steps[parent]) names.insert(graph[parent].job());
  }
  return names;
}

// Whether a new pipeline run would reach exactly the `repeated` steps, in the same way.
Result<bool> has_current_dependencies(const Pipeline& pipeline, StepId first,
                                      const StepSet& repeated) {
  const PipelineGraph& stored = pipeline.graph();
  DK_ASSIGN(const auto current, read_current_graph(pipeline.reader(), stored[first].job()));
  const StepSet below = stored.steps_from(first);
  const StepSet all(current->size(), true);
  std::ptrdiff_t reached = 1;
  for (StepId id = kRootStep + 1; id < current->size(); ++id) {
    if (!current->is_reachable(id)) continue;
    const PipelineGraph::Step& step = (*current)[id];
    const auto known = stored.find(step.job());
    if (!known || !repeated[*known] || stored[*known].condition() != step.condition() ||
        stored[*known].needs_any() != step.needs_any() ||
        name_parents_in(stored, *known, below) != name_parents_in(*current, id, all))
      return false;
    ++reached;
  }
  return reached == std::ranges::count(repeated, true);
}

// It repeats the steps that a new pipeline run would reach. A join with another branch is not among
// them, so it follows only as after any resume: if it has not succeeded, or cleans up.
Result<void> reopen_succeeded_step(StepId id, PartId part, Pipeline* pipeline, ReplayPlan* plan) {
  DK_ASSERT(id != kRootStep && pipeline->phase(id) == StepPhase::Succeeded);
  const PipelineGraph& graph = pipeline->graph();
  StepSet repeated =
      collect_steps_from(graph, id, [](StepId, bool is_reached) { return is_reached; });
  const StepSet following = collect_steps_from(graph, id, [&](StepId step, bool) {
    return repeated[step] || pipeline->phase(step) != StepPhase::Succeeded;
  });
  DK_ASSIGN(const bool is_unfinished, has_work_left(*pipeline, following));
  if (!is_unfinished || !pipeline->has(id, StepFlag::Done)) return {};
  DK_ASSIGN(const bool is_current, has_current_dependencies(*pipeline, id, repeated));
  if (!is_current) return {};
  for (StepId step = id + 1; step < graph.size() && !plan->repeats_uncertain; ++step) {
    DK_ASSIGN(plan->repeats_uncertain, repeated[step] ? pipeline->is_uncertain(step) : false);
  }
  DK_ASSIGN(plan->resume, reopen_from_step(id, part, std::move(repeated), pipeline));
  plan->repeats_success = true;
  return {};
}

Result<bool> has_newer_values(const Pipeline& pipeline, StepId id, const store::JobDefinition& job,
                              const ReplayedStep& replayed) {
  if (id == kRootStep || !replayed.context) return false;
  store::OpenGroup current;
  current.mutable_step()->set_part(replayed.context->part());
  DK_TRY(add_step_context(pipeline, id, job, &current));
  const auto& earlier = replayed.context->received();
  // A repeating step also runs before all of its parents have supplied their values.
  const bool expects_all = !pipeline.graph().is_repeating(id);
  return std::ranges::any_of(current.step().received(), [&](const auto& value) {
    return earlier.contains(value.first) ? earlier.at(value.first) != value.second : expects_all;
  });
}

// The runs for the execution's time: its own, and if that began at a step, those above it.
Result<std::vector<Pipeline>> list_runs_of_time(const store::Reader& reader,
                                                const ReplayedStep& replayed) {
  const store::OpenGroup::Step context = replayed.context.value_or(store::OpenGroup::Step());
  std::vector<Pipeline> runs;
  DK_ASSIGN(auto own, find_current_pipeline(reader, *replayed.root, context));
  if (own) runs.push_back(std::move(*own));
  DK_ASSIGN(const auto root, find_job_rows(reader, replayed.root->uid()));
  if (!root || !context.has_scheduled_at()) return runs;
  DK_ASSIGN(const auto above, with_ancestors(reader, model::parents_of(root->definition)));
  for (const std::string& name : above) {
    DK_ASSIGN(const auto job,
              read_message<store::JobDefinition>(reader, store::keys::definition(name)));
    DK_ASSIGN(auto run,
              find_pipeline_at(reader, job.uid(), model::get_time(context.scheduled_at())));
    if (!run) continue;
    DK_ASSIGN(auto pipeline, Pipeline::read(reader, std::move(*run)));
    runs.push_back(std::move(pipeline));
  }
  return runs;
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
  const bool follows_time = is_below_root && replayed.context.has_value();
  DK_ASSIGN(auto pipeline, follows_time
                               ? find_current_pipeline(reader, *replayed.root, *replayed.context)
                               : Pipeline::find(reader, *replayed.root));
  const auto id = pipeline ? pipeline->graph().find(job.name()) : std::nullopt;
  if (!id) return plan;
  DK_ASSIGN(const auto row,
            read_part_or_step(*pipeline, *id, replayed.context ? replayed.context->part() : 0));
  const PartId part = row.part();
  const StepPhase phase = part != 0 ? phase_of(row) : pipeline->phase(*id);
  DK_ASSIGN(plan.has_outdated_values, has_newer_values(*pipeline, *id, job, replayed));
  if (is_unsuccessful(phase)) {
    DK_ASSIGN(plan.resume, reopen_one_step(*id, part, false, &*pipeline));
    const store::PipelineRun& run = pipeline->run();
    if (run.root().group() == replayed.root->group() && run.superseded_by() == 0)
      plan.refusal = plan.resume.refusal + plan.resume.stopped[job.name()];
  } else if (is_below_root && *id != kRootStep && pipeline->phase(*id) == StepPhase::Succeeded) {
    DK_TRY(reopen_succeeded_step(*id, part, &*pipeline, &plan));
  }
  if (!plan.resume.jobs.empty()) plan.continued = std::move(pipeline);
  return plan;
}

Result<std::optional<store::PipelineRun>> find_bypassed_run(const store::Reader& reader,
                                                            const store::JobDefinition& job,
                                                            const ReplayedStep& replayed,
                                                            const ReplayPlan& plan) {
  if (!replayed.root || !plan.refusal.empty()) return std::nullopt;
  const std::int64_t continued = plan.continued ? plan.continued->run().root().group() : 0;
  DK_ASSIGN(const auto runs, list_runs_of_time(reader, replayed));
  for (const Pipeline& pipeline : runs) {
    const auto id = pipeline.graph().find(job.name());
    if (!id || *id == kRootStep || pipeline.run().root().group() == continued) continue;
    DK_ASSIGN(const bool is_unfinished, has_work_left(pipeline, pipeline.graph().steps_from(*id)));
    if (is_unfinished) return std::optional(pipeline.run());
  }
  return std::nullopt;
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
