#include "core/state/pipelines/run_order.h"

#include <algorithm>
#include <optional>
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

// The time up to which servers that are now lost can have continued a run that began then.
Result<std::optional<Instant>> find_loss_after(const store::Reader& reader, std::int64_t run) {
  DK_ASSIGN(const Instant lost_until, find_lost_history_end(reader));
  if (Instant::from_unix_nanos(run) > lost_until) return std::nullopt;
  DK_ASSIGN(const bool has_rules, has_order_rules(reader));
  return has_rules ? std::optional(lost_until) : std::nullopt;
}

// A resume or a mark can start a step again, while those below it keep or continue earlier runs.
Result<bool> may_be_restarted(const Pipeline& pipeline, StepId id) {
  if (pipeline.run().revision() == 0) return false;
  DK_ASSIGN(const auto step, pipeline.step(id));
  return step.claimed_index() != 0 || pipeline.graph().is_finally(id);
}

struct StepsAbove {
  std::int64_t latest_run = 0;
  bool is_any_unfinished = false;
  std::uint64_t latest_claim = 0;  // Of the unfinished ones.
};

Result<StepsAbove> read_steps_above(const Pipeline& pipeline, StepId id) {
  StepsAbove above;
  for (const StepId other : pipeline.graph().steps_above(id)) {
    DK_ASSIGN(const auto step, pipeline.step(other));
    above.latest_run = std::max(above.latest_run, step.group());
    if (pipeline.phase(other) > StepPhase::Started) continue;
    above.is_any_unfinished = true;
    above.latest_claim = std::max(above.latest_claim, step.claimed_index());
  }
  return above;
}

// Of the steps that cannot start before this one has its outcome. 0: none has a run up to `until`.
Result<std::int64_t> find_latest_run_after(const Pipeline& pipeline, StepId id, Instant until) {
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
    if (Instant::from_unix_nanos(step.group()) <= until) latest = std::max(latest, step.group());
  }
  return latest;
}

Result<bool> has_later_run(const Pipeline& pipeline, StepId id, std::int64_t run, Instant until) {
  DK_ASSIGN(const bool is_restarted, may_be_restarted(pipeline, id));
  if (is_restarted || pipeline.run().is_adopted()) return false;
  DK_ASSIGN(const std::int64_t later, find_latest_run_after(pipeline, id, until));
  return later > run;
}

}  // namespace

Result<bool> was_step_passed(const Pipeline& pipeline, StepId id) {
  DK_ASSERT(id < pipeline.graph().size());
  const PipelineGraph& graph = pipeline.graph();
  const auto& parents = graph[id].parents();
  const bool follows_failure =
      !graph.is_finally(id) && std::ranges::any_of(parents, [&](StepId parent) {
        return pipeline.phase(parent) == StepPhase::Failed;
      });
  if ((graph.children(id).empty() && !follows_failure) || pipeline.run().is_adopted()) return false;
  DK_ASSIGN(const auto loss, find_loss_after(pipeline.reader(), pipeline.run().root().group()));
  DK_ASSIGN(const bool is_exempt, loss ? may_be_restarted(pipeline, id) : true);
  if (is_exempt) return false;
  for (const StepId parent : parents) {
    DK_ASSIGN(const bool is_passed,
              follows_failure ? was_lost_step_passed(pipeline, parent) : false);
    if (is_passed) return true;
  }
  DK_ASSIGN(const std::int64_t later, find_latest_run_after(pipeline, id, *loss));
  if (later == 0) return false;
  DK_ASSIGN(const auto above, read_steps_above(pipeline, id));
  return later > above.latest_run;
}

Result<bool> was_run_passed(const store::Reader& reader, const store::JobDefinition& job,
                            const store::OpenGroup& run) {
  if (!run.step().has_children() || run.step().is_detached()) return false;
  DK_ASSIGN(const auto loss, find_loss_after(reader, run.group()));
  if (!loss) return false;
  DK_ASSIGN(const auto pipeline, Pipeline::find(reader, root_of(run)));
  const auto id = pipeline ? pipeline->graph().find(job.name()) : std::nullopt;
  return id ? has_later_run(*pipeline, *id, run.group(), *loss) : false;
}

Result<bool> was_lost_step_passed(const Pipeline& pipeline, StepId id) {
  if (pipeline.phase(id) != StepPhase::Failed) return false;
  DK_ASSIGN(const auto step, pipeline.step(id));
  if (!step.is_lost()) return false;
  DK_ASSIGN(const auto loss, find_loss_after(pipeline.reader(), step.group()));
  // If it had ended before, the later runs have followed this loss.
  if (!loss || model::get_time(step.finished_at()) <= *loss) return false;
  return has_later_run(pipeline, id, step.group(), *loss);
}

Result<bool> has_later_run_above(const Pipeline& pipeline, StepId id, std::int64_t run) {
  DK_ASSIGN(const auto cluster, read_cluster(pipeline.reader()));
  if (cluster_version_of(cluster) < kSafeDefaultsVersion) return false;
  DK_ASSIGN(const auto above, read_steps_above(pipeline, id));
  return above.latest_run > run;
}

Result<bool> is_outdated_cleanup(const Pipeline& pipeline, StepId id, std::int64_t run) {
  DK_ASSERT(id < pipeline.graph().size() && run != 0);
  if (!pipeline.graph().is_finally(id)) return false;
  // The old servers of a recovery may have resumed it.
  if (pipeline.run().resumes() == 0) return has_later_run_above(pipeline, id, run);
  DK_ASSIGN(const bool has_rules, has_order_rules(pipeline.reader()));
  if (!has_rules) return false;
  DK_ASSIGN(const auto step, pipeline.step(id));
  DK_ASSIGN(const auto above, read_steps_above(pipeline, id));
  if (above.latest_run > run || (above.is_any_unfinished && step.group() == run)) return true;
  // A run that is new here can come from lost servers that had finished the steps above, unless
  // one of those was resumed after the recovery.
  DK_ASSIGN(const auto recoveries, read_recoveries(pipeline.reader()));
  const auto& list = recoveries.list();
  return above.latest_claim > (list.empty() ? 0 : list.rbegin()->kept_index());
}

}  // namespace dkron::state
