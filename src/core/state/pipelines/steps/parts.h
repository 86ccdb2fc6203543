// The parts of a step that runs once for each run of a parent.
//
// The graph numbers the parts, and gives each one source: a parent, or a part of a parent. A part
// stores the facts of its own run, and the row of the step is derived from them. A part without a
// row is due once its source has ended as the step requires, so a repair only has to erase the rows
// of those that have not succeeded. Reads the disk: worker threads and the Raft thread only.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/state/pipelines/pipeline.h"

namespace dkron::state {

using PartId = std::uint32_t;  // From 1. 0: none.

struct PartSource {
  StepId step = kRootStep;
  PartId part = 0;  // Set if that step has parts too.
};
PartSource source_of(const PipelineGraph& graph, StepId id, PartId part);

// Null if there is none.
const store::PipelineStep* find_part(const store::PipelineStep& step, PartId part);
store::PipelineStep* find_part_of_run(std::int64_t run, store::PipelineStep* step);
// The first one that has been triggered, and has no run yet.
store::PipelineStep* find_triggered_part(store::PipelineStep* step);
// The part if the step has it, and otherwise the step.
Result<store::PipelineStep> read_part_or_step(const Pipeline& pipeline, StepId id, PartId part);

// Of several runs of a step, the one with the highest rank gives the outcome.
int rank_of_end(const store::PipelineStep& end);
// Sets the outcome, the counts and the values of the step from its parts. Pure function.
void derive_from_parts(store::PipelineStep* step);
// A row with only those parts that are open or have succeeded, or with all but `named`.
store::PipelineStep without_undone_parts(const store::PipelineStep& step, PartId named = 0);
// A row with only those parts whose sources still have their outcomes.
Result<store::PipelineStep> without_outdated_parts(const Pipeline& pipeline, StepId id);

// The parts that `step`, as the row of that step, lacks although their turn has come.
Result<std::vector<PartId>> list_due_parts(const Pipeline& pipeline, StepId id,
                                           const store::PipelineStep& step);
// For a step that has parts already. Records that the due ones do not start, so they stay undone.
Result<void> skip_due_parts(StepId id, store::LedgerRow::Reason reason, Pipeline* pipeline);
// Counts the undone and the due parts as successes, with these further values.
Result<void> mark_parts(const Pipeline& pipeline, StepId id,
                        const google::protobuf::Map<std::string, std::string>& values,
                        store::PipelineStep* step);

}  // namespace dkron::state
