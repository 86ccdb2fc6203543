// The rows of pipeline runs, and what follows from them for a job that has not run.
// Reads the disk: worker threads and the Raft thread only.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/state/runs/open_run.h"
#include "history.pb.h"
#include "lib/base/time.h"
#include "storage/store/store.h"

namespace dkron::state {

std::string pipelines_of(std::uint64_t uid);
std::string pipeline_key(const store::Root& root);
// With an empty name, the prefix of all steps.
std::string step_key(const store::Root& root, const std::string& job);

Result<std::optional<store::PipelineRun>> find_pipeline(const store::Reader& reader,
                                                        const store::Root& root);
Result<std::vector<store::PipelineStep>> list_steps(const store::Reader& reader,
                                                    const store::Root& root);
// The jobs and all jobs above them.
Result<std::set<std::string>> with_ancestors(const store::Reader& reader,
                                             std::vector<std::string> jobs);

// Whether the job waits for several parents, rather than following each.
bool needs_all(const store::JobDefinition& definition);
// Whether the child runs after a parent's run that ended in this way.
bool follows(const store::JobDefinition& child, bool has_succeeded);
// Whether the step has ended, and has neither succeeded nor turned out to be unnecessary.
bool is_unsuccessful(const store::PipelineStep& step);

struct StepVerdict {
  // RUNNING if the job may start; else WAITING, BLOCKED or NOT_NEEDED.
  store::RunSummary::Outcome outcome = store::RunSummary::RUNNING;
  std::string cause{};  // See PipelineStep.blocked_by.
};
// By the steps of the job's parents.
Result<StepVerdict> judge_step(const store::Reader& reader, const store::PipelineRun& run,
                               const store::JobDefinition& job);

struct ResumePlan {
  std::vector<std::string> jobs;               // That start again.
  std::vector<std::string> following;          // Unsuccessful steps that wait for those.
  std::map<std::string, std::string> stopped;  // That cannot start now, with the reason.
};
Result<ResumePlan> plan_resume(const store::Reader& reader, const store::PipelineRun& run,
                               Instant now);

}  // namespace dkron::state
