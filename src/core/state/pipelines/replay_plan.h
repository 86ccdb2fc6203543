// Which pipeline run a replay continues. The apply rule and the preview both ask here.
//
// A replay that did the work of an unsuccessful pipeline run outside of it would leave the same
// work for a resume. So it continues that run wherever it can, and otherwise begins a new one.
// Reads the disk: worker threads and the Raft thread only.
#pragma once

#include <optional>
#include <string>

#include "core/state/pipelines/resume_plan.h"
#include "core/state/pipelines/step_context.h"

namespace dkron::state {

struct ReplayPlan {
  std::optional<Pipeline> continued{};  // With its steps reset as `resume` says, but not stored.
  ResumePlan resume{};
  bool repeats_success = false;      // The step has succeeded in that run.
  bool repeats_uncertain = false;    // A step that follows may have run, or may still be running.
  bool has_outdated_values = false;  // A step above has produced others since the execution.
  // Set if the replay must not start. Completes "It cannot continue its run, because ...".
  std::string refusal{};
};

Result<ReplayPlan> plan_replay(const store::Reader& reader, const store::JobDefinition& job,
                               const ReplayedStep& replayed);

// A pipeline run for the same time that the replay does not continue, although it has yet to finish
// the step or one below it.
Result<std::optional<store::PipelineRun>> find_bypassed_run(const store::Reader& reader,
                                                            const store::JobDefinition& job,
                                                            const ReplayedStep& replayed,
                                                            const ReplayPlan& plan);

// The pipeline run that now stands for the scheduled time of that one. `context` is of its step.
Result<std::optional<Pipeline>> find_current_pipeline(const store::Reader& reader,
                                                      const store::Root& root,
                                                      const store::OpenGroup::Step& context);

}  // namespace dkron::state
