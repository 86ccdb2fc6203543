// What the run of a step receives: the scheduled time, the root's inputs, and values.
// Reads the disk: worker threads and the Raft thread only.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "core/state/pipelines/pipeline.h"

namespace dkron::state {

// Of the values that do not come from the step's parents, including their names.
inline constexpr std::size_t kInheritedValuesLimitBytes = std::size_t{32} * 1024;

// Fills in `run`. Returns a warning about what the step does not get, or else an empty text.
Result<std::string> add_step_context(const Pipeline& pipeline, StepId id,
                                     const store::JobDefinition& job, store::OpenGroup* run);

// An execution of a step, as a replay needs it.
struct ReplayedStep {
  std::optional<store::Root> root{};
  std::optional<store::OpenGroup::Step> context{};  // Nullopt if its values are no longer known.
};
// Both parts are absent if the execution is unknown, or was not a step.
Result<ReplayedStep> find_replayed_step(const store::Reader& reader,
                                        const store::JobDefinition& job,
                                        const std::string& execution_id);

}  // namespace dkron::state
