// A pipeline run as one caller sees it. The cost is linear in its steps and their dependencies.
// A view must not outlive its reader or its caller. Reads the disk: worker threads only.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/state/pipelines/resume_plan.h"
#include "domain/auth/authorize.h"
#include "roles/api/attention/run_causes.h"

namespace dkron::api {

// The pipeline runs of which the job is a step, newest first.
Result<std::vector<store::PipelineRun>> list_pipeline_runs(const store::Reader& reader,
                                                           const std::string& job);
// `id` is "latest", or that of the pipeline run, or of a run or an execution of one of its steps.
Result<store::PipelineRun> require_pipeline_run(const store::Reader& reader, const std::string& job,
                                                const std::string& id);

class PipelineView {
 public:
  // It reads the details of only the first `steps_limit` steps.
  static Result<PipelineView> read(const store::Reader& reader, const auth::Principal& caller,
                                   const store::PipelineRun& run,
                                   std::size_t steps_limit = SIZE_MAX);

  const store::Reader& reader() const { return reader_; }
  const auth::Principal& caller() const { return caller_; }
  const state::Pipeline& pipeline() const { return pipeline_; }
  std::string id() const { return std::to_string(pipeline_.run().root().group()); }
  // By StepId. An open step has the outcome WAITING or RUNNING.
  const std::vector<store::PipelineStep>& steps() const { return steps_; }
  const store::PipelineStep* find(const std::string& job) const;
  // Also of a step whose details were not read.
  Result<store::RunSummary::Outcome> outcome_of(state::StepId step) const;

  // "(hidden N)" for a job that the caller may not read.
  const std::string& name_of(const std::string& job) const;
  bool is_shown(const std::string& job) const { return name_of(job) == job; }
  // The parents that keep the step from being triggered.
  std::vector<std::string> awaited_by(state::StepId step) const;
  // "blocked by extract", "waiting for left, right".
  std::string describe(const store::PipelineStep& step) const;
  // "exit code 1: no such table", or "HTTP 500" for a success. It may be empty.
  Result<std::string> cause_of(const store::PipelineStep& step) const;
  // Whether it was recorded as lost, but its node has returned and is still running it.
  Result<bool> is_still_running(const store::PipelineStep& step) const;
  // Whether the run has ended, and that holds for one of its steps.
  Result<bool> has_returned_step() const;
  // "step load failed". Empty if no step is unsuccessful.
  Result<std::string> find_cause() const;
  // Why the plan leaves steps out: at most 20 sentences.
  std::vector<std::string> obstacles_in(const state::ResumePlan& plan) const;

 private:
  PipelineView(const store::Reader& reader, const auth::Principal& caller, state::Pipeline pipeline)
      : reader_(reader), caller_(caller), pipeline_(std::move(pipeline)) {}
  Result<store::PipelineStep> read_step(state::StepId step) const;
  std::string describe_wait(state::StepId step) const;

  const store::Reader& reader_;
  const auth::Principal& caller_;
  state::Pipeline pipeline_;
  std::vector<store::PipelineStep> steps_;
  std::map<state::StepId, std::string> waits_;  // Each completes "waiting for ...".
  mutable std::map<state::StepId, std::string> canceled_by_;
  mutable std::map<std::string, std::string> names_;
  mutable RunCauses causes_{reader_, caller_};
};

}  // namespace dkron::api
