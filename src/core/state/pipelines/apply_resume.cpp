// Resuming a pipeline run, and marking one of its steps as done.
#include <algorithm>
#include <set>
#include <utility>

#include "core/state/pipelines/replay_check.h"
#include "core/state/pipelines/replay_plan.h"
#include "core/state/pipelines/rules.h"
#include "core/state/pipelines/step_context.h"
#include "core/state/pipelines/steps/repairs.h"
#include "core/state/pipelines/version9/rules.h"
#include "core/state/runs/rules.h"
#include "domain/model/rows.h"
#include "lib/base/error_detail.h"

namespace dkron::state {
namespace {

constexpr ClusterVersion kDuplicateReplaysVersion = 11;
constexpr const char* kRunHasChanged =
    "the pipeline run has just changed, or has been resumed by another request";

// A command without a request lists steps that may have run only if the user has asked for them.
ResumeRequest request_of(const store::ResumePipelineCommand& command) {
  ResumeRequest request = command.request();
  if (!command.has_request()) request.set_include_may_have_run(true);
  return request;
}

bool is_as_planned(const store::ResumePipelineCommand& command, const store::PipelineRun& run,
                   const ResumePlan& plan) {
  return plan.refusal.empty() && std::ranges::equal(plan.jobs, command.jobs()) &&
         (!plan.jobs.empty() || !command.request().marked_step().empty()) &&
         (!command.has_request() || command.revision() == run.revision());
}

Result<void> record_resume(Txn& txn, const ResumePlan& plan, const std::string& by,
                           Pipeline* pipeline) {
  store::PipelineRun& run = pipeline->run();
  run.set_revision(run.revision() + 1);
  run.clear_finished_at();
  run.clear_is_dismissed();
  if (!plan.jobs.empty() || !plan.following.empty()) {
    run.clear_stop();
    run.clear_canceled_by();
  }
  if (plan.awaits_turn) run.set_stop(store::PipelineRun::AT_LIMIT);
  if (plan.jobs.empty()) return {};
  run.set_resumes(run.resumes() + 1);
  run.set_resumed_by(by);
  txn.publish(PipelineChanged{run.job(), run.root().group(), PipelineChanged::Event::Resumed});
  return pipeline->phase(kRootStep) == StepPhase::Requested ? claim_time(txn, run, true)
                                                            : Result<void>();
}

// The job no longer needs attention for the run that a user has made up for.
Result<void> show_marked_success(Txn& txn, const store::PipelineStep& step) {
  DK_ASSIGN(auto job, txn.find_job(step.uid()));
  if (!job || step.group() == 0 || job->state.status_group() != step.group()) return {};
  job->state.set_status("success");
  txn.put_state(job->definition, &job->state);
  return {};
}

Result<void> record_mark(Txn& txn, const store::ResumePipelineCommand& command, StepId id,
                         Pipeline* pipeline) {
  DK_ASSIGN(auto step, pipeline->step(id));
  step.set_marked_by(command.by().empty() ? "unknown" : command.by());
  if (!step.has_finished_at()) *step.mutable_finished_at() = command.now();
  DK_TRY(pipeline->put(id, step));
  if (id == kRootStep) DK_TRY(claim_time(txn, pipeline->run(), true));
  DK_TRY(show_blocked(txn, pipeline->run(), step.job(), ""));
  DK_TRY(call_hooks(&Hooks::step_marked, txn, step.uid(), pipeline->run().root(),
                    model::get_time(pipeline->run().scheduled_at()),
                    model::get_time(command.now())));
  return show_marked_success(txn, step);
}

}  // namespace

Result<void> prepare_resume_pipeline(const PrepareContext& context,
                                     store::ResumePipelineCommand* command) {
  model::set_time(command->mutable_now(), context.now);
  command->set_by(context.by);
  if (!command->request().from_step().empty() && !command->request().marked_step().empty())
    return invalid("a request cannot both mark a step and resume from one");
  DK_ASSIGN(const auto run, find_pipeline(context.reader, command->root()));
  if (!run) return fail(ErrorCode::NotFound, "the pipeline run is no longer kept");
  DK_ASSIGN(const auto plan, plan_resume(context.reader, *run, context.now, request_of(*command)));
  if (is_as_planned(*command, *run, plan)) return {};
  return fail(ErrorCode::Conflict, kRunHasChanged);
}

// The leader has checked the jobs. If one is held or disabled since, its step is skipped.
Result<Outcome> apply_resume_pipeline(Txn& txn, const store::ResumePipelineCommand& command) {
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version < kPipelineGraphVersion) return version9::apply_resume_pipeline(txn, command);
  DK_ASSIGN(auto pipeline, Pipeline::find(txn.batch(), command.root()));
  if (!pipeline) return refuse(ErrorCode::NotFound, "the pipeline run is no longer kept");
  const PipelineGraph& graph = pipeline->graph();
  const std::set<std::string_view> jobs(command.jobs().begin(), command.jobs().end());
  const auto find_obstacle = [&](StepId id) -> Result<StepObstacle> {
    if (jobs.contains(graph[id].job())) return StepObstacle{};
    DK_ASSIGN(const auto obstacle,
              find_job_obstacle(txn.batch(), graph, id, model::get_time(command.now())));
    return StepObstacle{"it was not requested", obstacle.reason};
  };
  DK_ASSIGN(const auto plan,
            reopen_steps(txn.batch(), {request_of(command), find_obstacle}, &*pipeline));
  if (!is_as_planned(command, pipeline->run(), plan))
    return refuse(ErrorCode::Conflict, kRunHasChanged);
  DK_TRY(record_resume(txn, plan, command.by(), &*pipeline));
  for (const auto& [id, reason] : plan.skipped)
    DK_TRY(record_late_skip(txn, *pipeline, id, model::get_time(command.now())));
  if (const auto marked = graph.find(command.request().marked_step()))
    DK_TRY(record_mark(txn, command, *marked, &*pipeline));
  DK_TRY(save_and_advance(txn, &*pipeline, model::get_time(command.now())));
  return accept(command.root());
}

Result<std::vector<std::uint64_t>> mark_all_steps(Txn& txn, const std::string& by,
                                                  const std::string& reason, Instant now,
                                                  Pipeline* pipeline) {
  store::PipelineRun& run = pipeline->run();
  std::vector<std::uint64_t> uids;
  if (is_running(run)) return uids;
  ResumeRequest mark;
  mark.set_mark_reason(reason);
  for (StepId id = 0; id < pipeline->graph().size(); ++id) {
    const StepPhase phase = pipeline->phase(id);
    if (phase == StepPhase::Succeeded || phase == StepPhase::LeftOut) continue;
    DK_ASSIGN(const auto verdict, pipeline->judge(id));
    DK_ASSIGN(auto step, pipeline->step(id));
    if (verdict.phase == StepPhase::Triggered) {
      DK_TRY(count_as_success(*pipeline, id, mark, &step));
      step.set_marked_by(by);
      if (!step.has_finished_at()) model::set_time(step.mutable_finished_at(), now);
      DK_TRY(pipeline->put(id, step));
      uids.push_back(step.uid());
    } else if (phase != StepPhase::NotNeeded) {
      DK_TRY(pipeline->put(id, Pipeline::Verdict{StepPhase::NotNeeded}));
    }
    DK_TRY(show_blocked(txn, run, step.job(), ""));
    DK_TRY(show_marked_success(txn, step));
  }
  if (!uids.empty() && uids.front() == run.root().uid()) DK_TRY(claim_time(txn, run, true));
  DK_TRY(record_resume(txn, {}, by, pipeline));
  DK_TRY(save_and_advance(txn, pipeline, now));
  return uids;
}

Result<void> check_replay(Txn& txn, const FoundJob& job, const store::ManualRunCommand& command,
                          Outcome* refusal) {
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  const std::string& execution_id = command.repeats();
  if (version >= kDuplicateReplaysVersion && command.refuses_duplicate()) {
    DK_ASSIGN(auto duplicate, check_duplicate_replay(txn.batch(), job, execution_id));
    if (duplicate.needs_confirmation) {
      *refusal = refuse(ErrorCode::Conflict, duplicate.why.append(kConfirmReplayAdvice),
                        ErrorDetail::AlreadySucceeded);
      return {};
    }
  }
  if (version < kPipelineGraphVersion || !is_in_pipeline(job)) return {};
  DK_ASSIGN(const auto replayed, find_replayed_step(txn.batch(), job.definition, execution_id));
  DK_ASSIGN(const auto plan, plan_replay(txn.batch(), job.definition, replayed));
  if (!plan.refusal.empty())
    *refusal = refuse(ErrorCode::Conflict, "the replay cannot continue pipeline run " +
                                               std::to_string(replayed.root->group()) +
                                               ", because " + plan.refusal);
  return {};
}

Result<std::optional<Pipeline>> resume_with_replay(Txn& txn, const store::JobDefinition& job,
                                                   const ReplayedStep& replayed) {
  DK_ASSIGN(auto plan, plan_replay(txn.batch(), job, replayed));
  if (plan.continued) DK_TRY(record_resume(txn, plan.resume, "a replay", &*plan.continued));
  return std::move(plan.continued);
}

Result<void> resume_with_recalled_run(Txn& txn, StepId id, Pipeline* pipeline) {
  if (!is_unsuccessful(pipeline->phase(id))) return {};
  Pipeline resumed = *pipeline;
  DK_ASSIGN(const auto plan, reopen_one_step(id, 0, true, &resumed));
  if (plan.jobs.empty()) return {};
  *pipeline = std::move(resumed);
  return record_resume(txn, plan, "unknown", pipeline);
}

}  // namespace dkron::state
