#include "core/state/pipelines/lost_region.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "core/state/cluster/run_reports.h"
#include "core/state/cluster/scheduler_pause.h"
#include "core/state/runs/ledger_notes.h"
#include "core/state/runs/run_outcome.h"
#include "core/state/start/doubt.h"
#include "core/state/start/facts.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"
#include "lib/base/try.h"

namespace dkron::state {
namespace {

// A result that arrives later may have gone to the old leader first.
constexpr Duration kPromptResult = seconds(2);

// A recovery that has interrupted a pipeline run.
struct Interruption {
  Instant at;
  std::uint64_t kept_index = 0;
  std::optional<LostHistory> lost{};  // Without it, every step that is not claimed is in doubt.
};

// Before kSafeDefaultsVersion, only a takeover counts, until its old servers have reported.
Result<std::optional<Interruption>> find_unreported_takeover(const Pipeline& pipeline,
                                                             const store::SchedulerState& scheduler,
                                                             Instant now) {
  const store::Reader& reader = pipeline.reader();
  const store::Root& root = pipeline.run().root();
  const Instant began_at = Instant::from_unix_nanos(root.group());
  Instant limit = takeover_limit(scheduler, now);
  if (scheduler.has_pause()) {
    DK_ASSIGN(const bool awaits_reports, awaits_run_reports(reader));
    if (awaits_reports) limit = now;  // As the resume will record.
  }
  if (began_at > limit) return std::nullopt;
  DK_ASSIGN(const auto cluster, read_cluster(reader));
  DK_ASSIGN(const auto recoveries, read_recoveries(reader));
  const auto& list = recoveries.list();
  const auto takeover = std::find_if(list.rbegin(), list.rend(), [limit](const auto& recovery) {
    return model::get_time(recovery.at()) <= limit;
  });
  if (cluster_version_of(cluster) < kUnreportedStepsVersion || takeover == list.rend() ||
      (began_at > model::get_time(takeover->at()) && !pipeline.run().is_recalled()))
    return std::nullopt;
  DK_ASSIGN(const auto reported_from, find_reports_start(reader, root.uid()));
  if (reported_from && began_at > *reported_from) return std::nullopt;
  return Interruption{model::get_time(takeover->at()), takeover->kept_index()};
}

Result<std::optional<Interruption>> find_interruption(const Pipeline& pipeline, Instant now) {
  DK_ASSIGN(const auto scheduler, read_scheduler(pipeline.reader()));
  DK_ASSIGN(const auto lost, find_lost_history(pipeline.reader(), scheduler, now));
  if (!lost) return find_unreported_takeover(pipeline, scheduler, now);
  if (!lost->knew(pipeline.run().root().group(), pipeline.run().is_recalled())) return std::nullopt;
  return Interruption{std::min(lost->until, lost->recovered_at), lost->index - 1, lost};
}

// A claim from before the takeover was made by the region that is now lost.
Result<bool> is_claimed(const Pipeline& pipeline, StepId id, const Interruption& takeover) {
  DK_ASSIGN(const auto step, pipeline.step(id));
  return step.claimed_index() > takeover.kept_index;
}

// A `finally` step waits for every step above it.
Result<bool> is_below_claimed(const Pipeline& pipeline, StepId id, const Interruption& takeover) {
  for (const StepId step : pipeline.graph().steps_above(id)) {
    DK_ASSIGN(const bool is_found, is_claimed(pipeline, step, takeover));
    if (is_found) return true;
  }
  return false;
}

Result<bool> follows_claimed(const Pipeline& pipeline, StepId id, const Interruption& takeover) {
  const PipelineGraph& graph = pipeline.graph();
  if (graph.is_finally(id)) return is_below_claimed(pipeline, id, takeover);
  DK_ASSIGN(const auto step, pipeline.step(id));
  int claimed = 0;
  int unclaimed = 0;
  for (const StepId parent : graph[id].parents()) {
    const StepPhase phase = pipeline.phase(parent);
    if (is_untriggered(phase) || (is_open(phase) && !graph.is_repeating(parent)) ||
        std::ranges::contains(step.ignored_parents(), parent))
      continue;
    DK_ASSIGN(const bool is_parent_claimed, is_claimed(pipeline, parent, takeover));
    ++(is_parent_claimed ? claimed : unclaimed);
  }
  return claimed > 0 && (unclaimed == 0 || !graph[id].needs_any());
}

// Whether the lost servers cannot have had the result of this run, which has just ended.
bool is_beyond_reach(std::int64_t run, const std::vector<store::Execution>& attempts,
                     const Interruption& takeover, Instant now) {
  const auto& lost = takeover.lost;
  // It was launched here, so it was not in doubt, or a user has consented.
  if (lost && Instant::from_unix_nanos(run) > std::max(lost->until, lost->recovered_at))
    return true;
  Instant last_end;
  for (const store::Execution& attempt : attempts) {
    const Instant end = model::get_time(attempt.finished_at());
    // After such an attempt, the lost servers may have run a retry of their own.
    if (attempt.lost() || attempt.never_started() || (!lost && end <= takeover.at)) return false;
    if (!lost || !attempt.has_retry()) last_end = std::max(last_end, end);
  }
  if (!lost) return last_end + kPromptResult >= now;
  return last_end > takeover.at && (!lost->may_continue || last_end + kPromptResult >= now);
}

Result<void> set_claim(const StepChange& change, bool is_set, Pipeline* pipeline) {
  DK_ASSIGN(auto step, pipeline->step(change.id));
  step.set_claimed_index(is_set ? change.index : 0);
  return pipeline->put(change.id, std::move(step));
}

}  // namespace

Result<bool> may_have_run_elsewhere(const Pipeline& pipeline, StepId id, Instant now) {
  DK_ASSERT(id < pipeline.graph().size());
  DK_ASSIGN(const auto takeover, find_interruption(pipeline, now));
  if (!takeover) return false;
  DK_ASSIGN(const bool is_out_of_reach, is_claimed(pipeline, id, *takeover));
  if (is_out_of_reach || !takeover->lost) return !is_out_of_reach;
  const store::Root& root = pipeline.run().root();
  DK_ASSIGN(const auto job,
            read_message<store::JobDefinition>(
                pipeline.reader(), store::keys::definition(pipeline.graph()[id].job())));
  DK_ASSIGN(const Instant doubt_end,
            find_doubt_end(pipeline.reader(), *takeover->lost, job, {.root_uid = root.uid()}));
  return std::min(Instant::from_unix_nanos(root.group()), takeover->lost->until) <= doubt_end;
}

Result<void> claim_by_parents(const StepChange& change, Pipeline* pipeline) {
  DK_ASSERT(!is_untriggered(pipeline->phase(change.id)));
  DK_ASSIGN(const auto takeover, find_interruption(*pipeline, change.now));
  if (!takeover) return {};
  DK_ASSIGN(const bool is_set, follows_claimed(*pipeline, change.id, *takeover));
  return set_claim(change, is_set, pipeline);
}

Result<void> claim_by_request(const StepChange& change, Pipeline* pipeline) {
  DK_ASSERT(!is_untriggered(pipeline->phase(change.id)));
  DK_ASSIGN(const auto cluster, read_cluster(pipeline->reader()));
  if (cluster_version_of(cluster) < kUnreportedStepsVersion) return {};
  return set_claim(change, true, pipeline);
}

Result<void> claim_by_result(const StepChange& change, std::int64_t run, Pipeline* pipeline) {
  DK_ASSERT(!is_untriggered(pipeline->phase(change.id)));
  DK_ASSIGN(const auto takeover, find_interruption(*pipeline, change.now));
  // The claim of a repeating step is for all of its runs.
  if (!takeover || pipeline->graph().is_repeating(change.id)) return {};
  DK_ASSIGN(const auto step, pipeline->step(change.id));
  DK_ASSIGN(const auto attempts, read_attempts(pipeline->reader(), step.uid(), run));
  return is_beyond_reach(run, attempts, *takeover, change.now) ? set_claim(change, true, pipeline)
                                                               : Result<void>();
}

}  // namespace dkron::state
