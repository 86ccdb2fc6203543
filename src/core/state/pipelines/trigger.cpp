#include "core/state/pipelines/trigger.h"

#include "core/state/backfill/backfill_rows.h"
#include "core/state/pipelines/lost_region.h"
#include "core/state/pipelines/pipeline_rows.h"
#include "core/state/pipelines/run_order.h"
#include "core/state/pipelines/step_context.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/try.h"

namespace dkron::state {
namespace {

// Whether an earlier pipeline run is to pass the step first. A run that keeps no order itself
// yields only to a catch-up that is already waiting there.
Result<bool> has_earlier_run_among(const std::vector<ActiveRun>& active, const Pipeline& pipeline,
                                   const std::string& job, bool keeps_order) {
  const store::PipelineRun& run = pipeline.run();
  for (auto other = active.rbegin(); other != active.rend(); ++other) {
    if (other->root.group() >= run.root().group() ||
        (other->kind == ActiveRun::Kind::Backfill) != run.is_backfill() ||
        (!keeps_order && other->kind != ActiveRun::Kind::CatchUp))
      continue;
    DK_ASSIGN(const auto earlier, pipeline.find_other(other->root));
    const auto id = earlier ? earlier->graph().find(job) : std::nullopt;
    if (!id) continue;
    if (earlier->phase(*id) == StepPhase::Triggered) return true;
    const bool may_come = earlier->graph().is_repeating(*id) ? !earlier->has(*id, StepFlag::Done)
                                                             : is_untriggered(earlier->phase(*id));
    if (keeps_order && may_come) return true;
  }
  return false;
}

// In a backlog the oldest runs decide: the run is one of them, or it waits for one of them.
Result<bool> has_earlier_run(const store::Reader& reader, const Pipeline& pipeline,
                             const std::string& job, bool keeps_order) {
  constexpr std::size_t kOldestRuns = 16;
  const store::Root& root = pipeline.run().root();
  DK_ASSIGN(const auto oldest, list_active_runs(reader, active_runs_of(root.uid()), kOldestRuns));
  DK_ASSIGN(const bool is_found, has_earlier_run_among(oldest, pipeline, job, keeps_order));
  if (is_found || oldest.size() < kOldestRuns || oldest.back().root.group() >= root.group())
    return is_found;
  DK_ASSIGN(const auto all,
            list_active_runs(reader, active_runs_of(root.uid()), model::kActiveRunsLimit));
  return has_earlier_run_among(all, pipeline, job, keeps_order);
}

Result<void> add_pipeline_facts(const store::Reader& reader, const Pipeline& pipeline, StepId id,
                                StartRequest* request) {
  const store::PipelineRun& run = pipeline.run();
  const PipelineGraph& graph = pipeline.graph();
  const bool keeps_order = run.is_backfill() || run.is_catch_up() || run.resumes() > 0;
  if (run.is_backfill()) request->kind = RunKind::BackfillStep;
  if (is_canceled(run) && !graph.is_cleanup(id)) request->withdrawal = Withdrawal::PipelineCanceled;
  request->is_catching_up = keeps_order || graph.is_finally(id);
  request->startable_at.reset();
  DK_ASSIGN(request->is_unreported, may_have_run_elsewhere(pipeline, id, request->now));
  DK_ASSIGN(request->was_passed, was_step_passed(pipeline, id));
  // Other runs wait for one that has its turn, so it must not wait for them.
  if (request->turn_ticket != 0 || graph.is_finally(id)) return {};
  DK_ASSIGN(const auto job,
            read_message<store::JobDefinition>(reader, store::keys::definition(graph[id].job())));
  if (concurrency_of(job) == Concurrency::Allow) return {};
  DK_ASSIGN(request->is_behind_earlier_run,
            has_earlier_run(reader, pipeline, job.name(), keeps_order));
  return {};
}

}  // namespace

Result<StartRequest> read_step_request(const store::Reader& reader, const Pipeline& pipeline,
                                       StepId id, Instant now) {
  StartRequest request{RunKind::Dependent, now, now};
  DK_TRY(add_pipeline_facts(reader, pipeline, id, &request));
  return request;
}

Result<Trigger> read_trigger(const store::Reader& reader, const store::FollowUp& follow_up,
                             const std::string& job, Instant now) {
  Trigger trigger{{RunKind::Dependent, now, now}};
  StartRequest& request = trigger.request;
  if (job != follow_up.job_name()) {
    if (follow_up.has_root()) trigger.root = follow_up.root();
  } else {
    request.turn_ticket = -static_cast<std::uint64_t>(follow_up.group());
    if (follow_up.has_queued_at()) request.queued_at = model::get_time(follow_up.queued_at());
    if (follow_up.has_queued_root()) trigger.root = follow_up.queued_root();
    if (follow_up.has_queued_instant()) {
      request.kind = RunKind::Queued;
      request.time = model::get_time(follow_up.queued_instant());
    }
  }
  // A step of a stored pipeline run replaces this by what its parents show.
  request.startable_at =
      trigger.root ? Instant::from_unix_nanos(trigger.root->group()) : request.queued_at;
  if (!trigger.root) return trigger;
  DK_ASSIGN(const auto cluster, read_cluster(reader));
  if (cluster_version_of(cluster) >= kPipelineGraphVersion) {
    DK_ASSIGN(auto found, Pipeline::find(reader, *trigger.root));
    const auto id = found ? found->graph().find(job) : std::nullopt;
    if (!id) return trigger;
    DK_TRY(add_pipeline_facts(reader, *found, *id, &request));
    trigger.pipeline = std::move(found);
    trigger.step = *id;
    return trigger;
  }
  DK_ASSIGN(const auto pipeline, find_pipeline(reader, *trigger.root));
  if (!pipeline || !pipeline->is_backfill()) return trigger;
  request.kind = RunKind::BackfillStep;
  DK_ASSIGN(const auto backfill, find_backfill(reader, trigger.root->uid()));
  if (pipeline->backfill_id() != 0 && backfill && backfill->status() == store::Backfill::CANCELED)
    request.withdrawal = Withdrawal::BackfillCanceled;
  return trigger;
}

Result<store::OpenGroup> preview_step(const store::Reader& reader, const Trigger& trigger,
                                      const store::JobDefinition& definition) {
  store::OpenGroup run;
  if (trigger.pipeline) DK_TRY(add_step_context(*trigger.pipeline, trigger.step, definition, &run));
  if (trigger.pipeline || !trigger.root) return run;
  DK_ASSIGN(const auto pipeline, find_pipeline(reader, *trigger.root));
  if (!pipeline) return run;
  if (trigger.root->uid() == definition.uid() && pipeline->has_inputs())
    *run.mutable_inputs() = pipeline->inputs();
  for (const std::string& name : model::parents_of(definition)) {
    DK_ASSIGN(const auto parent,
              read_message<store::PipelineStep>(reader, step_key(*trigger.root, name)));
    for (const auto& [key, value] : parent.values())
      (*run.mutable_step()->mutable_received())[key] = value;
  }
  return run;
}

}  // namespace dkron::state
