// Resuming a pipeline run: its first unsuccessful steps are triggered again, as by a parent.
#include <algorithm>

#include "core/state/history/run_index.h"
#include "core/state/pipelines/version9/pipeline_editor.h"
#include "core/state/pipelines/version9/rules.h"
#include "core/state/runs/rules.h"
#include "domain/model/rows.h"

namespace dkron::state::version9 {

Result<Outcome> apply_resume_pipeline(Txn& txn, const store::ResumePipelineCommand& command) {
  const Instant now = model::get_time(command.now());
  DK_ASSIGN(auto pipeline, PipelineEditor::open(txn, command.root(), now));
  if (!pipeline) return refuse(ErrorCode::NotFound, "the pipeline run is no longer kept");
  store::PipelineRun& run = pipeline->run();
  DK_ASSIGN(const auto plan, select_steps(txn.batch(), run, now));
  // No job has the uid 0, so the key cannot be that of a finished run.
  store::FollowUp trigger;
  trigger.set_group(index_time(now));
  *trigger.mutable_root() = run.root();
  *trigger.mutable_children() = command.jobs();
  const std::string key = store::keys::follow_up(0, trigger.group());
  DK_ASSIGN(const auto taken, txn.batch().get(key));
  if (taken || plan.jobs.empty() || !std::ranges::equal(plan.jobs, command.jobs()))
    return refuse(ErrorCode::Conflict, "the pipeline run has just changed");
  run.set_resumes(run.resumes() + 1);
  run.set_resumed_by(command.by());
  std::vector<std::string> reset = plan.following;
  reset.insert(reset.end(), plan.jobs.begin(), plan.jobs.end());
  for (const std::string& name : reset) txn.batch().erase(step_key(run.root(), name));
  for (const std::string& name : plan.jobs) {
    DK_ASSIGN(auto job, txn.find_job(name));
    if (!job) continue;
    // A run that was recalled for an earlier, lost resume must not stand for this one.
    DK_TRY(take_recalled_trigger(txn, run.root(), now, &job->state));
    DK_TRY(pipeline->add_run(job->definition));
  }
  for (const std::string& name : reset) DK_TRY(pipeline->update_below(name));
  DK_TRY(pipeline->save());
  txn.put(key, trigger);
  txn.publish(FollowUpOpened{std::move(trigger)});
  return accept(run.root());
}

}  // namespace dkron::state::version9
