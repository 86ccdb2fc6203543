// Trigger: one job that a follow-up row asks to start, as a child, as a resumed step, or because
// its turn in the queue has come. Reads the disk: worker threads and the Raft thread only.
#pragma once

#include <optional>
#include <string>

#include "core/state/pipelines/pipeline.h"
#include "core/state/start/facts.h"

namespace dkron::state {

struct Trigger {
  StartRequest request;
  std::optional<store::Root> root{};  // Absent: the run has no pipeline run above it.
  // From cluster version 10 on, if the job is a step of a stored run.
  std::optional<Pipeline> pipeline{};
  StepId step = kRootStep;
};

Result<Trigger> read_trigger(const store::Reader& reader, const store::FollowUp& follow_up,
                             const std::string& job, Instant now);

// What to ask may_start() for a step that has been triggered, and is not in the queue of its job.
Result<StartRequest> read_step_request(const store::Reader& reader, const Pipeline& pipeline,
                                       StepId id, Instant now);

// The inputs and values that the triggered run would get now, in an otherwise empty row.
Result<store::OpenGroup> preview_step(const store::Reader& reader, const Trigger& trigger,
                                      const store::JobDefinition& definition);

}  // namespace dkron::state
