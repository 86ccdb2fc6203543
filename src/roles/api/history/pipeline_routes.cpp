// /v1/jobs/:job/pipeline-runs: lists, shows and resumes the pipeline runs that include a job.
#include <boost/json.hpp>

#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/lists.h"
#include "lib/base/text/numbers.h"
#include "roles/api/history/pipeline_view.h"
#include "roles/api/history/routes.h"
#include "roles/api/json_fields.h"
#include "roles/api/warnings.h"

namespace dkron::api {
namespace {

constexpr std::size_t kShownStepsLimit = 2'000;
constexpr std::size_t kListedStepsLimit = 200;

Result<store::PipelineRun> find_requested_pipeline(const store::Reader& reader,
                                                   const Exchange& exchange) {
  DK_ASSIGN(const auto job, state::require_job(reader, exchange.parameter(0)));
  const std::string& id = exchange.parameter(1);
  std::int64_t group = whole_number<std::int64_t>(id).value_or(-1);
  DK_ASSIGN(const auto executions, state::list_executions(reader, job, UINT32_MAX));
  for (const model::Execution& run : executions) {
    if (run.id() == id || run.group == group)
      group = run.root_group != 0 ? run.root_group : run.group;
  }
  DK_ASSIGN(const auto runs, list_pipeline_runs(reader, job.name));
  for (const store::PipelineRun& run : runs) {
    if (id == "latest" || run.root().group() == group) return run;
  }
  for (const store::PipelineRun& run : runs) {
    DK_ASSIGN(const auto steps, state::list_steps(reader, run.root()));
    for (const store::PipelineStep& step : steps) {
      if (step.group() != 0 &&
          (step.group() == group || has_execution(reader, step.uid(), step.group(), id)))
        return run;
    }
  }
  if (!job.is_child() && job.dependent_jobs.empty())
    return fail(ErrorCode::NotFound, "job " + job.name + " has neither parents nor dependent jobs");
  return fail(ErrorCode::NotFound, "job " + job.name + " has no pipeline run " +
                                       go::quote(id.substr(0, 64)) +
                                       "; the last 100 are kept, from cluster version 9 on");
}

Result<boost::json::value> pipeline_list_json(const store::Reader& reader,
                                              const Exchange& exchange) {
  DK_ASSIGN(const std::size_t limit, read_limit(exchange, 20, 100));
  DK_ASSIGN(const auto job, state::require_job(reader, exchange.parameter(0)));
  DK_ASSIGN(const auto runs, list_pipeline_runs(reader, job.name));
  boost::json::array list;
  for (std::size_t i = 0; i < std::min(limit, runs.size()); ++i) {
    DK_ASSIGN(const auto view, PipelineView::read(reader, exchange.grant().principal(), runs[i]));
    list.push_back(view.to_json(kListedStepsLimit, false));
  }
  return boost::json::value(std::move(list));
}

Result<boost::json::value> pipeline_json(const store::Reader& reader, const Exchange& exchange) {
  DK_ASSIGN(const auto run, find_requested_pipeline(reader, exchange));
  DK_ASSIGN(const auto view, PipelineView::read(reader, exchange.grant().principal(), run));
  return boost::json::value(view.to_json(kShownStepsLimit, true));
}

template <auto Read>
void get_pipelines(const Services& services, const ExchangePtr& exchange) {
  const auto body = Read(*services.store.snapshot(), *exchange);
  if (!body) return exchange->error(body.error());
  exchange->json(200, boost::json::serialize(*body));
}

// A misplaced dry_run would start the runs, so parameters in the query are an error.
Result<bool> read_resume_flag(const net::Request& request, const std::string& name) {
  for (const net::QueryParameter& parameter : request.query) {
    if (parameter.name != "by" && parameter.name != "pretty")
      return invalid("unknown parameter " + go::quote(parameter.name) + "; use the JSON body");
  }
  DK_ASSIGN(const auto fields, read_json_fields(request.body, {"dry_run", "include_may_have_run"}));
  if (!fields.contains(name)) return false;
  if (!fields.at(name).is(codec::ValueKind::Boolean))
    return invalid(name + " must be true or false");
  return fields.at(name).raw() == "true";
}

Result<void> resume_or_preview(const Services& services, const ExchangePtr& exchange) {
  const auto reader = services.store.snapshot();
  const auth::Principal& caller = exchange->grant().principal();
  DK_ASSIGN(const bool is_dry_run, read_resume_flag(exchange->request(), "dry_run"));
  DK_ASSIGN(const bool may_repeat, read_resume_flag(exchange->request(), "include_may_have_run"));
  DK_ASSIGN(const auto run, find_requested_pipeline(*reader, *exchange));
  DK_ASSIGN(const auto view, PipelineView::read(*reader, caller, run));
  DK_ASSIGN(const auto plan, state::plan_resume(*reader, run, services.clock.wall()));
  const std::string id = std::to_string(run.root().group());
  std::vector<std::string> obstacles;
  obstacles.reserve(plan.stopped.size());
  for (const auto& [job, reason] : plan.stopped)
    obstacles.push_back("job " + view.name_of(job) + " cannot start again, because " + reason);
  if (plan.jobs.empty())
    return fail(
        ErrorCode::Conflict,
        obstacles.empty()
            ? "pipeline run " + id +
                  " has no failed step to resume from; `dkron pipeline list` shows earlier runs"
            : obstacles.front());

  store::ResumePipelineCommand command;
  *command.mutable_root() = run.root();
  boost::json::array steps;
  for (const std::string& job : plan.jobs) {
    if (!auth::may(caller, auth::Capability::Run, run.job()) &&
        !auth::may(caller, auth::Capability::Run, job))
      return auth::deny(caller, auth::Capability::Run, view.name_of(job));
    if (!may_repeat && state::may_have_run(view.find(job)->reason()))
      return fail(ErrorCode::Conflict,
                  "job " + view.name_of(job) +
                      " may have run, or may still be running. To start it anyway, use `dkron "
                      "pipeline resume --include-may-have-run`");
    command.add_jobs(job);
    steps.emplace_back(view.name_of(job));
  }
  const std::string body = boost::json::serialize(
      boost::json::object{{"id", id}, {"job", view.name_of(run.job())}, {"steps", steps}});
  exchange->audit().detail = (is_dry_run ? "dry run for pipeline run " : "pipeline run ") + id;
  if (is_dry_run) exchange->audit().set_changed(false);
  services.loop.post([&services, exchange, command, body, obstacles, is_dry_run] {
    add_warning_header(exchange, obstacles);
    if (is_dry_run) return exchange->json(200, body);
    submit_and_respond<store::Root>(services, exchange, state::Kind::ResumePipeline, command,
                                    [exchange, body](const auto&) { exchange->json(202, body); });
  });
  return {};
}

void resume_pipeline(const Services& services, const ExchangePtr& exchange) {
  if (const auto started = resume_or_preview(services, exchange); !started)
    exchange->error(started.error());
}

}  // namespace

void add_pipeline_routes(Router& router, const Services& services) {
  const std::string path = "/v1/jobs/:job/pipeline-runs";
  router.add(net::Method::Get, path, auth::on_job(auth::Capability::Read),
             worker_handler(services, get_pipelines<pipeline_list_json>));
  router.add(net::Method::Get, path + "/:run", auth::on_job(auth::Capability::Read),
             worker_handler(services, get_pipelines<pipeline_json>));
  router.add(net::Method::Post, path + "/:run/resume", auth::on_job(auth::Capability::Run),
             worker_handler(services, resume_pipeline),
             {.body_limit_bytes = 4'096, .audit_kind = auth::AuditKind::Run});
}

}  // namespace dkron::api
