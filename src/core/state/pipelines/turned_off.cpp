#include "core/state/pipelines/turned_off.h"

#include "core/state/definitions/job_rows.h"
#include "core/state/reasons.h"
#include "lib/base/assert.h"

namespace dkron::state {

Result<bool> is_job_turned_off(const store::Reader& reader, const std::string& job) {
  DK_ASSIGN(const auto rows, find_job_rows(reader, job));
  return !rows || (rows->definition.disabled() && rows->state.disabled_reason().empty());
}

Result<bool> is_step_turned_off(const Pipeline& pipeline, StepId id) {
  DK_ASSERT(id < pipeline.graph().size());
  if (id == kRootStep) return false;
  DK_ASSIGN(const auto step, pipeline.step(id));
  if (step.reason() == store::LedgerRow::DELETED || has_trait(step.reason(), kOutsidePeriod))
    return true;
  // The step does not say who had disabled it, so it counts as wanted once it is enabled again.
  if (step.reason() != store::LedgerRow::DISABLED) return false;
  return is_job_turned_off(pipeline.reader(), step.job());
}

}  // namespace dkron::state
