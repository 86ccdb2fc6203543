#include "core/state/pipelines/steps/repairs.h"

#include <utility>

#include "lib/base/try.h"

namespace dkron::state {

Result<void> count_as_success(const Pipeline& pipeline, StepId id, const ResumeRequest& mark,
                              store::PipelineStep* step) {
  step->set_mark_reason(mark.mark_reason());
  if (pipeline.has_parts(id)) DK_TRY(mark_parts(pipeline, id, mark.marked_values(), step));
  if (!pipeline.has_parts(id) || step->parts().empty()) {
    step->set_outcome(store::RunSummary::SUCCESS);
    step->set_succeeded_runs(step->succeeded_runs() + 1);
    step->clear_failed_runs();
    step->clear_reason();
    step->clear_blocked_by();
    step->clear_is_replaced();
  }
  for (const auto& [name, value] : mark.marked_values()) (*step->mutable_values())[name] = value;
  return {};
}

Result<void> wait_again(StepId id, Pipeline* pipeline) {
  if (pipeline->has_parts(id)) {
    DK_ASSIGN(auto kept, without_outdated_parts(*pipeline, id));
    if (!kept.parts().empty()) return pipeline->put(id, std::move(kept));
  }
  const bool was_blocked = pipeline->phase(id) == StepPhase::Blocked;
  pipeline->reset(id, was_blocked ? StepPhase::Unblocked : StepPhase::Waiting);
  if (was_blocked || !pipeline->graph().is_repeating(id) || pipeline->has_parts(id)) return {};
  const auto& parents = pipeline->graph()[id].parents();
  DK_ASSIGN(auto step, pipeline->step(id));
  for (const StepId parent : parents) {
    if (pipeline->has(parent, StepFlag::Done)) step.add_ignored_parents(parent);
  }
  if (step.ignored_parents().empty() || step.ignored_parents_size() == parents.size()) return {};
  return pipeline->put(id, std::move(step));
}

}  // namespace dkron::state
