// Canceling a pipeline run. Its steps are ended when it is advanced.
#include <set>

#include "core/state/pipelines/rules.h"
#include "core/state/pipelines/version9/rules.h"
#include "core/state/runs/rules.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

Result<void> stop_pipeline(Txn& txn, store::PipelineRun::Stop stop, const std::string& by,
                           const store::Time& now, Pipeline* pipeline) {
  store::PipelineRun& run = pipeline->run();
  run.set_stop(stop);
  run.set_canceled_by(by.empty() ? "unknown" : by);
  run.set_revision(run.revision() + 1);
  txn.publish(PipelineChanged{run.job(), run.root().group(), PipelineChanged::Event::Canceled});
  return save_and_advance(txn, pipeline, model::get_time(now));
}

bool is_same_root(const store::Root& a, const store::Root& b) {
  return a.uid() == b.uid() && a.group() == b.group();
}

Result<void> cancel_queued_step(Txn& txn, const store::PipelineRun& run, const std::string& name,
                                Instant now) {
  DK_ASSIGN(auto job, txn.find_job(name));
  if (!job || !is_same_root(job->state.queued_root(), run.root())) return {};
  stop_waiting(&job->state);
  txn.put_state(job->definition, &job->state);
  const store::PipelineStep step = skipped_step(name, store::LedgerRow::CANCELED);
  DK_TRY(record_unstarted_step(txn, run, step, now));
  return skip_step(txn, run.root(), name, step.reason(), now);
}

}  // namespace

Result<void> prepare_cancel_pipeline(const PrepareContext& context,
                                     store::CancelPipelineCommand* command) {
  model::set_time(command->mutable_now(), context.now);
  command->set_by(context.by);
  return {};
}

Result<Outcome> apply_cancel_pipeline(Txn& txn, const store::CancelPipelineCommand& command) {
  DK_ASSIGN(auto pipeline, Pipeline::find(txn.batch(), command.root()));
  if (!pipeline) return refuse(ErrorCode::NotFound, "the pipeline run is no longer kept");
  if (!is_running(pipeline->run()))
    return refuse(ErrorCode::Conflict, "the pipeline run has already finished");
  if (is_canceled(pipeline->run()))
    return refuse(ErrorCode::Conflict, "the pipeline run has already been canceled");
  if (!pipeline->can_cancel())
    return refuse(ErrorCode::Conflict,
                  "only `finally` steps are left; to stop one, use `dkron job cancel`");
  DK_TRY(stop_pipeline(txn, store::PipelineRun::CANCELED, command.by(), command.now(), &*pipeline));
  return accept(command.root());
}

Result<void> cancel_backfill_steps(Txn& txn, const store::CancelRunsCommand& command) {
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version < kPipelineGraphVersion) return version9::cancel_backfill_steps(txn, command);
  DK_ASSIGN(const auto runs,
            list_messages<store::PipelineRun>(txn.batch(), pipelines_of(command.uid())));
  for (const store::PipelineRun& run : runs) {
    if (run.backfill_id() == 0) continue;
    DK_ASSIGN(auto pipeline, Pipeline::read(txn.batch(), run));
    if (pipeline.can_cancel())
      DK_TRY(stop_pipeline(txn, store::PipelineRun::BACKFILL_CANCELED, command.by(), command.now(),
                           &pipeline));
  }
  return {};
}

Result<void> cancel_open_step(Txn& txn, const store::PipelineRun& run,
                              const store::PipelineStep& step, Instant now) {
  DK_ASSERT(is_canceled(run));
  DK_TRY(cancel_queued_step(txn, run, step.job(), now));
  if (step.group() == 0) return {};
  txn.open_groups().set_deferring(false);
  std::set<std::int64_t> groups{step.group()};
  if (step.open_runs() > 1 || step.has_finished_at()) {
    DK_TRY(scan_prefix<store::OpenGroup>(txn.batch(), store::keys::groups_of(step.uid()),
                                         [&](std::string_view, const store::OpenGroup& open) {
                                           if (is_same_root(root_of(open), run.root()))
                                             groups.insert(open.group());
                                           return true;
                                         }));
  }
  store::CancelRunsCommand cancel;
  cancel.set_uid(step.uid());
  cancel.set_by(run.canceled_by());
  model::set_time(cancel.mutable_now(), now);
  for (const std::int64_t group : groups) {
    cancel.set_group(group);
    DK_TRY(apply_cancel_runs(txn, cancel));
  }
  return {};
}

}  // namespace dkron::state
