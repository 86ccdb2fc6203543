#include "core/state/pipelines/turned_off.h"

#include <functional>
#include <set>

#include "core/state/definitions/job_rows.h"
#include "core/state/reasons.h"
#include "lib/base/assert.h"

namespace dkron::state {
namespace {

bool is_disabled_by_user(const FoundJob& job) {
  return job.definition.disabled() && job.state.disabled_reason().empty();
}

// Directly, or through other deleted steps. Such a step has since got other parents.
Result<bool> blocks_wanted_step(const Pipeline& pipeline, StepId deleted) {
  const PipelineGraph& graph = pipeline.graph();
  for (std::set<StepId> gone{deleted}; !gone.empty(); gone.erase(gone.begin())) {
    for (const StepId child : graph.children(*gone.begin())) {
      if (pipeline.phase(child) != StepPhase::Blocked) continue;
      DK_ASSIGN(const auto rows, find_job_rows(pipeline.reader(), graph[child].job()));
      if (!rows || !graph.is_job_of(child, rows->definition)) {
        gone.insert(child);
      } else if (!is_disabled_by_user(*rows)) {
        return true;
      }
    }
  }
  return false;
}

}  // namespace

Result<bool> is_job_turned_off(const store::Reader& reader, const std::string& job) {
  DK_ASSIGN(const auto rows, find_job_rows(reader, job));
  return !rows || is_disabled_by_user(*rows);
}

Result<bool> is_job_turned_off(const Pipeline& pipeline, StepId id) {
  DK_ASSERT(id < pipeline.graph().size());
  DK_ASSIGN(const auto rows, find_job_rows(pipeline.reader(), pipeline.graph()[id].job()));
  if (rows && pipeline.graph().is_job_of(id, rows->definition)) return is_disabled_by_user(*rows);
  return blocks_wanted_step(pipeline, id).transform(std::logical_not());
}

Result<bool> is_step_turned_off(const Pipeline& pipeline, StepId id) {
  DK_ASSERT(id < pipeline.graph().size());
  DK_ASSIGN(const auto step, pipeline.step(id));
  return is_step_turned_off(pipeline, id, step.reason());
}

Result<bool> is_step_turned_off(const Pipeline& pipeline, StepId id,
                                store::LedgerRow::Reason reason) {
  DK_ASSERT(id < pipeline.graph().size());
  if (id == kRootStep) return false;
  if (reason == store::LedgerRow::DELETED)
    return blocks_wanted_step(pipeline, id).transform(std::logical_not());
  if (has_trait(reason, kOutsidePeriod)) return true;
  // The step does not say who had disabled it, so it counts as wanted once it is enabled again.
  if (reason != store::LedgerRow::DISABLED) return false;
  return is_job_turned_off(pipeline, id);
}

}  // namespace dkron::state
