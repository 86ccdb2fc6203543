// What is left of a pipeline run. Resuming, marking, replaying and their previews all ask here.
// Reads the disk: worker threads and the Raft thread only.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/state/pipelines/pipeline.h"
#include "core/state/pipelines/steps/parts.h"

namespace dkron::state {

using ResumeRequest = store::ResumePipelineCommand::Request;

// No text here names a job, because the caller may not be allowed to read it.
struct ResumePlan {
  std::vector<std::string> jobs{};       // That start again, sorted.
  std::vector<std::string> following{};  // That may run after those.
  // The steps that cannot start now. Each text completes "It cannot start again, because ...".
  std::map<std::string, std::string> stopped{};
  std::vector<std::string> uncertain{};  // Those of them that need include_may_have_run.
  // Those of them that were not needed until now, and the reasons with which they are recorded.
  std::map<StepId, store::LedgerRow::Reason> skipped{};
  // Repeating steps of a run that has no parts. The first start once for several runs, which
  // had different values. The others have succeeded, and do not follow the parents that start
  // again.
  std::vector<std::string> merged{};
  std::vector<std::string> passed_over{};
  // Set if the request is refused as a whole. Completes "The run cannot be changed, because ...".
  std::string refusal{};
  bool is_at_limit = false;    // Only max_active_runs is in the way.
  bool needs_consent = false;  // The refusal goes away with include_may_have_run.
  // A mark is recorded at max_active_runs too. The steps after it are then owed, and requested.
  bool awaits_turn = false;
};

// A mark can be carried out even if it starts no job. Below cluster version 10, only
// include_may_have_run applies, and `jobs` includes the uncertain steps.
Result<ResumePlan> plan_resume(const store::Reader& reader, const store::PipelineRun& run,
                               Instant now, const ResumeRequest& request = {});

// Whether the run had failed before a recovery or a restore, so that somebody may have finished it
// in the history that was lost. A resume does not check this.
Result<bool> may_have_been_finished(const store::Reader& reader, const store::PipelineRun& run);

struct StepObstacle {
  std::string cause{};  // Why the step's job cannot start; empty if it can.
  // BLOCKED unless the job is deleted, disabled, on hold or outside its period.
  store::LedgerRow::Reason reason = store::LedgerRow::BLOCKED;
};
Result<StepObstacle> find_job_obstacle(const store::Reader& reader, const PipelineGraph& graph,
                                       StepId id, Instant now);

struct ResumeChoice {
  ResumeRequest request{};
  std::function<Result<StepObstacle>(StepId)> find_obstacle{};
  std::optional<StepId> named{};  // It starts even if it may have run.
  PartId part = 0;                // Of that step. Its other parts stay as they are.
  bool has_started = false;       // That step is already running, so no limit applies.
  // By step: which of those below `from_step` run again whatever their outcome. If it is empty, all
  // do, except that one which may have run needs include_may_have_run.
  std::vector<bool> repeated{};
};
// Resets the steps that run again. After a refusal, `pipeline` must be discarded.
Result<ResumePlan> reopen_steps(const store::Reader& reader, const ResumeChoice& choice,
                                Pipeline* pipeline);
// The same for a run of one step, such as a replay.
Result<ResumePlan> reopen_one_step(StepId id, PartId part, bool has_started, Pipeline* pipeline);
// The same for the replay of a step that has succeeded.
Result<ResumePlan> reopen_from_step(StepId id, PartId part, std::vector<bool> repeated,
                                    Pipeline* pipeline);

}  // namespace dkron::state
