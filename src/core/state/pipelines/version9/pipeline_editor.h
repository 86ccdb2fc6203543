// Changes one stored pipeline run within a command, and keeps its counters in step with its rows.
//
// It writes the states of the jobs below a step, so the caller must not hold copies of those.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "core/state/pipelines/version9/verdicts.h"
#include "core/state/txn.h"

namespace dkron::state::version9 {

class PipelineEditor {
 public:
  PipelineEditor(Txn& txn, store::PipelineRun run, Instant now)
      : txn_(txn), run_(std::move(run)), now_(now) {}
  // Nullopt if the pipeline run is not stored.
  static Result<std::optional<PipelineEditor>> open(Txn& txn, const store::Root& root, Instant now);

  store::PipelineRun& run() { return run_; }
  // A job without a row has the outcome WAITING.
  Result<store::PipelineStep> read(const std::string& job) const;
  void put(const store::PipelineStep& step);

  // Counts a run of the job from its trigger on.
  Result<void> add_run(const store::JobDefinition& job);
  // Counts its end, and stores the step.
  void end_run(store::PipelineStep step);
  // Finds out which of the jobs below this one can no longer run, or can again.
  Result<void> update_below(const std::string& job);
  // Call it last. It tells a backfill when nothing is left to run.
  Result<void> save();

 private:
  Result<void> finish();
  // Returns whether the step has changed.
  Result<bool> update_step(FoundJob* job);
  Result<void> show_on_job(const StepVerdict& verdict, bool was_blocked, FoundJob* job);

  Txn& txn_;
  store::PipelineRun run_;
  Instant now_;
};

}  // namespace dkron::state::version9
