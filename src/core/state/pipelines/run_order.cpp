#include "core/state/pipelines/run_order.h"

#include <algorithm>
#include <vector>

#include "core/state/runs/ledger_notes.h"
#include "core/state/start/facts.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"
#include "lib/base/try.h"

namespace dkron::state {
namespace {

Result<bool> has_order_rules(const store::Reader& reader) {
  DK_ASSIGN(const auto cluster, read_cluster(reader));
  return cluster_version_of(cluster) >= kUnreportedStepsVersion;
}

Result<bool> began_before_recovery(const store::Reader& reader, std::int64_t run) {
  DK_ASSIGN(const Instant lost_until, find_lost_history_end(reader));
  if (Instant::from_unix_nanos(run) > lost_until) return false;
  return has_order_rules(reader);
}

struct StepsAbove {
  std::int64_t latest_run = 0;
  bool is_any_unfinished = false;
};

Result<StepsAbove> read_steps_above(const Pipeline& pipeline, StepId id) {
  StepsAbove above;
  std::vector<bool> is_above(id + 1);
  for (StepId other = id + 1; other-- > 0;) {
    if (other != id && !is_above[other]) continue;
    for (const StepId parent : pipeline.graph()[other].parents()) is_above[parent] = true;
    if (other == id) continue;
    DK_ASSIGN(const auto step, pipeline.step(other));
    above.latest_run = std::max(above.latest_run, step.group());
    above.is_any_unfinished |= pipeline.phase(other) <= StepPhase::Started;
  }
  return above;
}

// Of the steps that cannot start before this one has its outcome. 0: none has a run.
Result<std::int64_t> find_latest_run_after(const Pipeline& pipeline, StepId id) {
  const PipelineGraph& graph = pipeline.graph();
  const std::vector<bool> is_below = graph.steps_from(id);
  std::vector<bool> waits(graph.size());
  // A child of a repeating step can have followed an earlier run of it.
  waits[id] = !graph.is_repeating(id);
  const auto is_waiting = [&waits](StepId parent) -> bool { return waits[parent]; };
  std::int64_t latest = 0;
  for (StepId other = id + 1; other < graph.size(); ++other) {
    if (!is_below[other]) continue;
    const auto& parents = graph[other].parents();
    waits[other] = graph.is_finally(other) ||
                   (graph[other].needs_any() ? std::ranges::all_of(parents, is_waiting)
                                             : std::ranges::any_of(parents, is_waiting));
    if (!waits[other] || is_untriggered(pipeline.phase(other))) continue;
    DK_ASSIGN(const auto step, pipeline.step(other));
    latest = std::max(latest, step.group());
  }
  return latest;
}

}  // namespace

Result<bool> was_step_passed(const Pipeline& pipeline, StepId id) {
  DK_ASSERT(id < pipeline.graph().size());
  const store::PipelineRun& run = pipeline.run();
  if (pipeline.graph().children(id).empty() || run.is_adopted()) return false;
  DK_ASSIGN(const bool is_older, began_before_recovery(pipeline.reader(), run.root().group()));
  if (!is_older) return false;
  // A resume or a mark can start a step again, while those below it keep their earlier runs.
  DK_ASSIGN(const auto step, pipeline.step(id));
  if (run.revision() > 0 && (step.claimed_index() != 0 || pipeline.graph().is_finally(id)))
    return false;
  DK_ASSIGN(const std::int64_t later, find_latest_run_after(pipeline, id));
  if (later == 0) return false;
  DK_ASSIGN(const auto above, read_steps_above(pipeline, id));
  return later > above.latest_run;
}

Result<bool> was_run_passed(const store::Reader& reader, const store::JobDefinition& job,
                            const store::OpenGroup& run) {
  if (!run.step().has_children() || run.step().is_detached()) return false;
  DK_ASSIGN(const bool is_older, began_before_recovery(reader, run.group()));
  if (!is_older) return false;
  DK_ASSIGN(const auto pipeline, Pipeline::find(reader, root_of(run)));
  const auto id = pipeline ? pipeline->graph().find(job.name()) : std::nullopt;
  if (!id || pipeline->run().is_adopted()) return false;
  DK_ASSIGN(const std::int64_t later, find_latest_run_after(*pipeline, *id));
  return later > run.group();
}

Result<bool> is_outdated_cleanup(const Pipeline& pipeline, StepId id, std::int64_t run) {
  DK_ASSERT(id < pipeline.graph().size() && run != 0);
  if (!pipeline.graph().is_finally(id) || pipeline.run().resumes() == 0) return false;
  DK_ASSIGN(const bool has_rules, has_order_rules(pipeline.reader()));
  if (!has_rules) return false;
  DK_ASSIGN(const auto step, pipeline.step(id));
  DK_ASSIGN(const auto above, read_steps_above(pipeline, id));
  // A run that is new here can come from lost servers that had finished the steps above.
  return above.latest_run > run || (above.is_any_unfinished && step.group() == run);
}

}  // namespace dkron::state
