// Resumes and cancels a pipeline run, and marks one of its steps as done.
//
// Each request is read on the main loop, planned on a worker thread, and then submitted. The right
// to a step that the caller names is checked first, so that no error reveals whether it exists.
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "lib/base/error_detail.h"
#include "lib/base/text/json_writer.h"
#include "roles/api/history/pipeline_view.h"
#include "roles/api/json_fields.h"
#include "roles/api/pipelines/mark_request.h"
#include "roles/api/pipelines/needed_values.h"
#include "roles/api/pipelines/resume_caveats.h"
#include "roles/api/pipelines/routes.h"
#include "roles/api/pipelines/run_to_resume.h"
#include "roles/api/pipelines/step_starts.h"
#include "roles/api/runs/run_lookup.h"
#include "roles/api/warnings.h"

namespace dkron::api {
namespace {

struct PipelineRequest {
  bool is_dry_run = false;
  state::ResumeRequest resume{};
  bool is_cancel = false;
};

template <class Command>
struct PipelineChange {
  state::Kind kind{};
  Command command{};
  std::vector<std::string> steps{};  // That it starts or ends.
  std::vector<std::string> warnings{};
};

// ---- Reading the request

Result<PipelineRequest> read_resume_request(const Exchange& exchange) {
  DK_ASSIGN(const auto fields,
            read_body_fields(exchange.request(), {"dry_run", "include_may_have_run", "from"}));
  PipelineRequest request;
  DK_ASSIGN(request.is_dry_run, bool_field(fields, "dry_run"));
  DK_ASSIGN(const bool may_repeat, bool_field(fields, "include_may_have_run"));
  request.resume.set_include_may_have_run(may_repeat);
  DK_ASSIGN(*request.resume.mutable_from_step(), read_named_step(exchange, fields, "from"));
  return request;
}

Result<PipelineRequest> read_mark_request(const Exchange& exchange) {
  DK_ASSIGN(const auto fields,
            read_body_fields(exchange.request(), {"step", "reason", "values", "dry_run"}));
  PipelineRequest request;
  DK_ASSIGN(request.is_dry_run, bool_field(fields, "dry_run"));
  DK_ASSIGN(std::string step, read_named_step(exchange, fields, "step"));
  if (step.empty()) step = exchange.parameter(0);
  DK_ASSIGN(request.resume, read_mark(exchange.grant().principal(), fields, step));
  return request;
}

Result<PipelineRequest> read_cancel_request(const Exchange& exchange) {
  DK_ASSIGN(const auto fields, read_body_fields(exchange.request(), {"dry_run"}));
  DK_ASSIGN(const bool is_dry_run, bool_field(fields, "dry_run"));
  return PipelineRequest{.is_dry_run = is_dry_run, .is_cancel = true};
}

// For the audit log, which does not get the values.
std::string describe_resume(const state::ResumeRequest& request) {
  if (!request.marked_step().empty())
    return ", step " + request.marked_step() + " marked as done: " + request.mark_reason();
  return (request.from_step().empty() ? "" : ", from step " + request.from_step()) +
         (request.include_may_have_run() ? ", with steps that may have run" : "");
}

// ---- Planning

Result<void> authorize_resume(const PipelineView& view, const state::ResumePlan& plan) {
  if (auth::may(view.caller(), auth::Capability::Run, view.pipeline().run().job())) return {};
  for (const std::string& job : plan.jobs) {
    if (!auth::may(view.caller(), auth::Capability::Run, job))
      return auth::deny(view.caller(), auth::Capability::Run, view.name_of(job));
  }
  return {};
}

Result<PipelineChange<store::ResumePipelineCommand>> plan_resume_or_mark(
    const PipelineView& view, const state::ResumeRequest& request, Instant now) {
  const store::PipelineRun& run = view.pipeline().run();
  DK_ASSIGN(const auto plan, state::plan_resume(view.reader(), run, now, request));
  PipelineChange<store::ResumePipelineCommand> change{
      state::Kind::ResumePipeline, {}, plan.jobs, view.obstacles_in(plan)};
  if (!plan.refusal.empty()) {
    return fail(ErrorCode::Conflict, change.warnings.front(),
                plan.needs_consent ? ErrorDetail::StepMayBeRunning : ErrorDetail::None);
  }
  if (!request.marked_step().empty()) {
    // The steps below it follow as they would after its run, so they need no permission.
    DK_TRY(check_mark_values(view, request, UnknownValues::Warn, &change.warnings));
  } else {
    DK_TRY(authorize_resume(view, plan));
    if (plan.jobs.empty()) {
      DK_ASSIGN(const auto root, state::read_message<store::JobState>(
                                     view.reader(), store::keys::state(run.root().uid())));
      return fail(
          ErrorCode::Conflict,
          !change.warnings.empty()
              ? change.warnings.front()
              : "pipeline run " + view.id() +
                    " has no failed step to resume from; `dkron "
                    "pipeline list JOB` shows earlier runs" +
                    (root.has_owed() ? ", and `dkron owed finish JOB` finishes those that are owed"
                                     : ""),
          plan.uncertain.empty() ? ErrorDetail::None : ErrorDetail::StepMayBeRunning);
    }
  }
  const auto name_of = std::bind_front(&PipelineView::name_of, &view);
  for (const std::string& caveat :
       list_resume_caveats(plan.merged, plan.passed_over, run.job(), run.root().group(), name_of))
    change.warnings.push_back(caveat);
  DK_ASSIGN(const auto root, state::find_job_definition(view.reader(), run.job()));
  if (root && root->is_child() && run.inherited().empty())
    change.warnings.push_back("pipeline run " + view.id() + " began at job " +
                              view.name_of(run.job()) +
                              ", so it has no values from the steps above that; `dkron pipeline "
                              "list JOB` shows the other runs");
  if (!plan.jobs.empty() && !request.include_may_have_run() && request.from_step().empty()) {
    DK_ASSIGN(const bool is_doubtful, state::may_have_been_finished(view.reader(), run));
    if (is_doubtful)
      change.warnings.push_back("pipeline run " + view.id() +
                                " may have been finished before the restore or recovery, in which "
                                "case its steps run a second time");
  }
  change.command.mutable_jobs()->Add(plan.jobs.begin(), plan.jobs.end());
  *change.command.mutable_request() = request;
  change.command.set_revision(run.revision());
  return change;
}

Result<PipelineChange<store::CancelPipelineCommand>> plan_cancel(const PipelineView& view,
                                                                 const state::ResumeRequest&,
                                                                 Instant) {
  const state::Pipeline& pipeline = view.pipeline();
  const std::string label = "pipeline run " + view.id();
  if (!state::is_running(pipeline.run()))
    return fail(ErrorCode::Conflict,
                label + " has already finished; `dkron pipeline list JOB` shows the others");
  if (state::is_canceled(pipeline.run()))
    return fail(ErrorCode::Conflict, label + " has already been canceled");
  if (!pipeline.can_cancel())
    return fail(ErrorCode::Conflict,
                label + " has only `finally` steps left; to stop one, use `dkron job cancel`");
  PipelineChange<store::CancelPipelineCommand> change{state::Kind::CancelPipeline};
  for (state::StepId id = 0; id < pipeline.graph().size(); ++id) {
    if (pipeline.has(id, state::StepFlag::Done) || pipeline.graph().is_cleanup(id)) continue;
    const std::string& job = pipeline.graph()[id].job();
    if (!auth::may(view.caller(), auth::Capability::Cancel, job))
      return auth::deny(view.caller(), auth::Capability::Cancel, view.name_of(job));
    change.steps.push_back(job);
  }
  return change;
}

// ---- Carrying it out

template <auto Plan>
Reply plan_and_submit(const Services& services, const ExchangePtr& exchange,
                      const PipelineRequest& request) {
  const auto reader = services.store.snapshot();
  ChosenRun chosen;
  if (exchange->parameter(1) == "latest" && !request.is_cancel) {
    DK_ASSIGN(chosen, choose_run_to_resume(*reader, exchange->parameter(0)));
  } else {
    DK_ASSIGN(chosen.run,
              require_pipeline_run(*reader, exchange->parameter(0), exchange->parameter(1)));
  }
  const store::PipelineRun& run = chosen.run;
  DK_ASSIGN(const auto view, PipelineView::read(*reader, exchange->grant().principal(), run, 0));
  exchange->audit().detail = (request.is_dry_run ? "dry run for pipeline run " : "pipeline run ") +
                             view.id() + describe_resume(request.resume);
  if (request.is_dry_run) exchange->audit().set_changed(false);
  DK_ASSIGN(auto change, Plan(view, request.resume, services.clock.wall()));
  if (!chosen.warning.empty()) change.warnings.push_back(chosen.warning);
  *change.command.mutable_root() = run.root();
  auto json = JsonWriter::object();
  json.field("id", view.id()).field("job", view.name_of(run.job())).key("steps").begin_array();
  for (const std::string& job : change.steps) json.value(view.name_of(job));
  const std::string body = json.take();
  const bool is_dry_run = request.is_dry_run;
  return on_loop(services, exchange, [&services, exchange, change, body, is_dry_run]() -> Reply {
    add_warning_header(exchange, change.warnings);
    if (is_dry_run) return Response::json(200, body);
    return submit_and_respond<store::Root>(
        services, exchange, change.kind, change.command,
        [body](const auto&) { return Response::json(202, body); });
  });
}

template <auto Read, auto Plan>
Reply change_pipeline(const Services& services, const ExchangePtr& exchange) {
  DK_ASSIGN(const auto request, Read(*exchange));
  const auto proceed = [&services, exchange, request](const Result<void>& caught_up) -> Reply {
    if (!request.is_dry_run) DK_TRY(caught_up);
    return on_worker(services, exchange, [&services, request](const ExchangePtr& e) {
      return plan_and_submit<Plan>(services, e, request);
    });
  };
  if (services.control.is_leader()) return proceed({});
  // On a server that lags, "latest" could be an earlier run than the caller means.
  services.status.catch_up(on_result(exchange, proceed));
  return Response::later();
}

}  // namespace

void add_pipeline_change_routes(Router& router, const Services& services) {
  const std::string path = "/v1/jobs/:job/pipeline-runs/:run/";
  router.add(
      net::Method::Post, path + "resume", auth::on_job(auth::Capability::Run),
      taking_run(services, RunScope::Pipeline,
                 loop_handler(services, change_pipeline<read_resume_request, plan_resume_or_mark>)),
      {.body_limit_bytes = kMarkBodyLimitBytes, .audit_kind = auth::AuditKind::Run});
  router.add(
      net::Method::Post, path + "mark", auth::on_job(auth::Capability::Run),
      taking_run(services, RunScope::Pipeline,
                 loop_handler(services, change_pipeline<read_mark_request, plan_resume_or_mark>)),
      {.body_limit_bytes = kMarkBodyLimitBytes});
  router.add(net::Method::Post, path + "cancel", auth::on_job(auth::Capability::Cancel),
             taking_run(services, RunScope::Pipeline,
                        loop_handler(services, change_pipeline<read_cancel_request, plan_cancel>)),
             {.body_limit_bytes = kMarkBodyLimitBytes});
}

}  // namespace dkron::api
