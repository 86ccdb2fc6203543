// One job: create, read, replace, delete, run, toggle (spec rest-api 4.2-4.6).
#include "core/state/access/job_access.h"
#include "core/state/runs/run_history.h"
#include "core/state/views.h"
#include "domain/model/jobs/job_file.h"
#include "domain/model/jobs/job_json.h"
#include "extensions/executor/secret_settings.h"
#include "domain/model/jobs/job_warnings.h"
#include "lib/base/log.h"
#include "roles/api/jobs/dry_run.h"
#include "roles/api/jobs/routes.h"
#include "roles/api/pipelines/step_starts.h"
#include "roles/api/warnings.h"

namespace dkron::api {
namespace {

// A refused definition has another text than other refusals.
void answer_refusal(const ExchangePtr& exchange, const Error& error) {
  if (error.code == ErrorCode::InvalidArgument) {
    // A hint follows Dkron 4's text, which includes the period.
    std::string text = "Job validation failed: " + error.message;
    const std::size_t hint = text.ends_with(')') ? text.rfind(" (hint: ") : text.npos;
    exchange->error(400, text.insert(std::min(hint, text.size()), "."));
  } else {
    exchange->error(error);
  }
}

// The response hides the dependent jobs that the caller may not read.
void answer_written(const Services& services, const ExchangePtr& exchange, int status,
                    const model::Job& job) {
  if (job.dependent_jobs.empty()) return answer_stored(exchange, status, job);
  respond_about_jobs(services, exchange, job.dependent_jobs.size(),
                     [exchange, status, job] { answer_stored(exchange, status, job); });
}

// A caller who cannot read the executions still learns how the run that it waited for has ended.
void add_run_result(Exchange& exchange, const store::Reader& reader, const model::Job& job,
                    std::int64_t group) {
  const auto runs = state::list_runs(reader, job.uid);
  if (!runs) return;
  const auto run = std::ranges::find(*runs, group, &state::RunRecord::group);
  // An ephemeral job is deleted after its success.
  if (run == runs->end() && !job.ephemeral) return;
  const bool has_succeeded = run == runs->end() || run->outcome == store::RunSummary::SUCCESS;
  exchange.add_header("X-Dkron-Result", has_succeeded ? "success" : "failed");
}

// A path rule that has only `update` lets POST replace a job, but not add one.
Result<void> check_may_create(const Exchange& exchange, const state::JobIndex& index,
                              const std::string& name) {
  state::JobRef existing;
  if (exchange.request().method != net::Method::Post || index.find(name, &existing)) return {};
  const auth::Action create{auth::on_job(auth::Capability::Write), bit(auth::Verb::Create),
                            "/v1/jobs", name};
  return auth::authorize(exchange.grant().shared_principal(), create).map([](const auto&) {});
}

void answer_created(const Services& services, const ExchangePtr& exchange,
                    const model::SharedJob& job, Instant asked_at,
                    std::vector<std::string> warnings) {
  compute(
      services, !is_quick_to_review(services, *job),
      [&services, exchange, job] {
        return std::pair(review_job(services, job),
                         find_pipeline_notices(services, exchange->grant(), *job));
      },
      [&services, exchange, job, asked_at,
       warnings = std::move(warnings)](const auto& reviewed) mutable {
        for (std::string& found : find_save_warnings(services, *job, reviewed.first))
          warnings.push_back(std::move(found));
        if (model::has_malformed_characters(exchange->request().body))
          warnings.emplace_back(kMalformedText);
        log_warnings(job->name, warnings);
        add_warning_header(exchange, warnings);
        add_notice_headers(services, exchange, *job, asked_at, reviewed.second);
        exchange->add_header("Location", "/v1/jobs/" + net::encode_segment(job->name));
        answer_written(services, exchange, 201, *job);
      });
}

void submit_job(const Services& services, const ExchangePtr& exchange, const model::SharedJob& job,
                std::vector<std::string> warnings) {
  const auto options = read_write_options(*exchange);
  if (!options) return exchange->error(options.error());
  services.control.submit(state::SaveJob{job, *options}, [&services, exchange,
                                                          asked_at = services.clock.wall(),
                                                          warnings = std::move(warnings),
                                                          repeatable = options->repeatable](
                                                             Result<model::SharedJob>&& saved) {
    if (!saved) return answer_refusal(exchange, saved.error());
    const model::SharedJob& stored = *saved;
    exchange->audit().detail = stored->disabled ? "saved as disabled" : "saved as enabled";
    if (!exchange->flag("runoncreate") || stored->disabled)
      return answer_created(services, exchange, stored, asked_at, warnings);
    state::WriteOptions run_options = caller_options(*exchange);
    run_options.repeatable = continued(repeatable, 1);
    // The answer waits for the launch, which a crash behind it would lose without a word.
    services.control.submit(
        state::RunJob{.name = stored->name, .options = run_options},
        [&services, exchange, asked_at, warnings = warnings,
         stored](const Result<state::StartedRun>& run) mutable {
          exchange->audit().detail += run ? ", with runoncreate" : ", but runoncreate failed";
          if (!run) {
            log::error("api: Unable to run job.", {{"job", stored->name}, {"error", run.error()}});
            warnings.push_back("runoncreate: " + run.error().message);
          }
          answer_created(services, exchange, stored, asked_at, warnings);
        });
  });
}

void save_job(const Services& services, const ExchangePtr& exchange, const model::SharedJob& job,
              std::vector<std::string> warnings) {
  if (services.control.is_leader()) return submit_job(services, exchange, job, std::move(warnings));
  // A bad definition is reported as such even while there is no leader.
  compute(
      services, !executor::is_quick_to_check(services.executors, *job),
      [&services, job] { return services.jobs.validate(*job); },
      [&services, exchange, job, warnings = std::move(warnings)](const Result<void>& valid) {
        if (!valid) return answer_refusal(exchange, valid.error());
        submit_job(services, exchange, job, warnings);
      });
}

void try_job(const Services& services, const ExchangePtr& exchange, const model::SharedJob& job,
             std::vector<std::string> warnings) {
  compute(
      services, true,
      [&services, exchange, job] {
        return try_definition(services, *job, exchange->query("new_pool"));
      },
      [&services, exchange, job,
       warnings = std::move(warnings)](const Result<model::JobReview>& review) {
        if (!review) return answer_refusal(exchange, review.error());
        answer_dry_save(services, exchange, *job, *review, warnings);
      });
}

using Save = decltype(&save_job);

void set_parsed_job(const Services& services, const ExchangePtr& exchange,
                    const std::string& name_in_path, Save save, Result<model::Job>&& job,
                    std::vector<std::string> warnings) {
  if (!job) {
    return exchange->error(400, "Unable to parse payload: " + job.error().message + ".");
  }
  if (job->name.empty()) job->name = name_in_path;
  if (!name_in_path.empty() && job->name != name_in_path) {
    return exchange->error(400, "name in path and body differ");
  }
  exchange->audit().target = job->name;
  const auth::Grant& grant = exchange->grant();
  state::stamp_with_caller(grant, &*job);
  if (grant.principal().is_admin)
    return save(services, exchange, std::move(*job), std::move(warnings));
  if (auto allowed = check_may_create(*exchange, services.index, job->name); !allowed)
    return exchange->error(allowed.error());
  if (exchange->flag("runoncreate") && !grant.allows(auth::Capability::Trigger, job->name))
    return exchange->error(
        auth::deny(grant.principal(), auth::Capability::Trigger, job->name).value());
  const model::SharedJob wanted(std::move(*job));
  after_check(
      services, exchange, true,
      [&grant, wanted](auto& reader) { return state::authorize_save(reader, grant, *wanted); },
      [&services, exchange, wanted, warnings, save] {
        save(services, exchange, wanted, warnings);
      });
}

void set_job(const Services& services, const ExchangePtr& exchange, const std::string& name_in_path,
             Save save = save_job) {
  // Elsewhere the leader decides: this server may not know yet that the pause is over.
  if (services.control.is_leader() && services.jobs.is_paused())
    return exchange->error(503, kPausedText);
  const auto warnings = std::make_shared<std::vector<std::string>>();
  compute(
      services, exchange->request().body.size() > executor::kQuickCheckLimitBytes,
      [exchange, warnings] { return model::parse_job(exchange->request().body, true, &*warnings); },
      [&services, exchange, name_in_path, save, warnings](Result<model::Job>&& job) {
        set_parsed_job(services, exchange, name_in_path, save, std::move(job), *warnings);
      });
}

void delete_job(const Services& services, const ExchangePtr& exchange) {
  const auto options = read_write_options(*exchange);
  if (!options) return exchange->error(options.error());
  on_worker(services, exchange, [&services, options = *options](const ExchangePtr& e) {
    auto job = read_job(services, e, e->parameter(0),
                        [&services](const ExchangePtr& late) { delete_job(services, late); });
    if (!job) return;
    services.loop.post([&services, e, options, job = std::move(*job)] {
      services.control.submit(state::DeleteJob{job.name, options},
                              [e, job](const Result<void>& done) {
                                if (!done) return e->error(done.error());
                                answer_stored(e, 200, job);
                              });
    });
  });
}

void warn_if_needed(const ExchangePtr& exchange, const model::Job& job) {
  if (!job.disabled || job.needed_by.empty()) return;
  add_warning_header(exchange, {"other jobs need job " + job.name +
                                ", and will skip the times that depend on its next runs"});
}

void submit_run(const Services& services, const ExchangePtr& exchange, const state::RunJob& request,
                std::int64_t continued_run) {
  services.control.submit(request, [&services, exchange, continued_run,
                                    wait = request.wait](const Result<state::StartedRun>& started) {
    if (!started) return exchange->error(started.error());
    exchange->add_header("Location", exchange->request().target);
    exchange->audit().detail = "group " + std::to_string(started->group);
    exchange->add_header("X-Dkron-Group", std::to_string(started->group));
    if (!started->job.needs.empty()) {
      add_warning_header(
          exchange,
          {"a manual run does not wait for the jobs that " + started->job.name + " needs" +
           (started->job.waiting_times > 0
                ? ", and does not replace the scheduled times that are waiting"
                : "")});
    }
    if (continued_run != 0) {
      exchange->audit().detail += ", continues pipeline run " + std::to_string(continued_run);
      exchange->add_header("X-Dkron-Pipeline-Run", std::to_string(continued_run));
    } else if (!started->job.dependent_jobs.empty()) {
      exchange->add_header("X-Dkron-Pipeline-Run", std::to_string(started->group));
    }
    // As the original answers, even when the run is over.
    if (!wait) return answer_written(services, exchange, 200, started->job);
    on_worker(services, exchange,
              [&services, before = started->job, group = started->group](const ExchangePtr& e) {
                if (!e->grant().allows(auth::Capability::Logs, before.name))
                  add_run_result(*e, *services.store.snapshot(), before, group);
                auto now = state::find_job(services.store.reader(), before.name);
                answer_stored(e, 200, now && *now ? **now : before);
              });
  });
}

void start_run(const Services& services, const ExchangePtr& exchange,
               const state::RunJob& request) {
  if (request.repeats.empty() && !has_parent(services.index, request.name))
    return submit_run(services, exchange, request, 0);
  compute(
      services, true,
      [&services, exchange, request] {
        return review_step_start(*services.store.snapshot(), exchange->grant().principal(),
                                 request.name, request.repeats, services.clock.wall());
      },
      [&services, exchange, request](const Result<StepStart>& start) {
        if (!start) return exchange->error(start.error());
        add_warning_header(exchange, start->warnings);
        submit_run(services, exchange, request, start->continued_run);
      });
}

void run_with_inputs(const Services& services, const ExchangePtr& exchange,
                     Result<model::RunInputsPtr> inputs) {
  const auto write = read_write_options(*exchange);
  if (!write) return exchange->error(write.error());
  if (!inputs) return exchange->error(inputs.error());
  if (const auto more =
          *inputs ? model::find_text_after_json(exchange->request().body) : std::nullopt)
    add_warning_header(exchange, {more->to_string() + ": the text after the inputs is ignored"});
  const state::RunJob request{exchange->parameter(0), exchange->flag("respect_concurrency"),
                              exchange->flag("wait"), *write, std::move(*inputs)};
  after_check(
      services, exchange, state::needs_store(exchange->grant(), request.inputs),
      [exchange, inputs = request.inputs](const store::Reader& reader) {
        return state::authorize_inputs(reader, exchange->grant(), exchange->parameter(0), inputs);
      },
      [&services, exchange, request] { start_run(services, exchange, request); });
}

void run_job(const Services& services, const ExchangePtr& exchange) {
  compute(
      services, exchange->request().body.size() > executor::kQuickCheckLimitBytes,
      [exchange] {
        auto inputs = model::parse_run_inputs(exchange->request().body);
        if (inputs && !*inputs && !model::is_blank_run_body(exchange->request().body))
          add_warning_header(exchange, {"the request body is ignored: to pass inputs, send a JSON "
                                        "object with env, args or payload"});
        return inputs;
      },
      std::bind_front(run_with_inputs, std::cref(services), exchange));
}

void repeat_run(const Services& services, const ExchangePtr& exchange) {
  const auto write = read_write_options(*exchange);
  if (!write) return exchange->error(write.error());
  // A replay passes the inputs of somebody else's run.
  const auth::Grant& grant = exchange->grant();
  if (const std::string& name = exchange->parameter(0); !grant.allows(auth::Capability::Logs, name))
    return exchange->error(auth::deny(grant.principal(), auth::Capability::Logs, name).value());
  find_run(services, exchange,
           [&services, write = *write](const ExchangePtr& e, const model::Job& job,
                                       const model::Execution& run) {
             start_run(services, e,
                       {job.name, e->flag("respect_concurrency"), e->flag("wait"), write,
                        run.inputs, run.id(), run.scheduled_at});
           });
}

void toggle_job(const Services& services, const ExchangePtr& exchange) {
  const auto options = read_write_options(*exchange);
  if (!options) return exchange->error(options.error());
  auto wish = state::ToggleWish::Flip;
  if (exchange->has_query("disabled")) {
    wish = exchange->flag("disabled") ? state::ToggleWish::Disable : state::ToggleWish::Enable;
  }
  // A toggle that changes the job gives it a new schedule revision.
  state::JobSummary before;
  if (state::JobRef ref; services.index.find(exchange->parameter(0), &ref))
    services.index.find(ref.uid, &before);
  const std::uint64_t revision = before.schedule_revision;
  services.control.submit(state::ToggleJob{exchange->parameter(0), wish, *options},
                          [&services, exchange, revision](const Result<model::Job>& job) {
                            if (!job) return exchange->error(job.error());
                            exchange->audit().detail = job->disabled ? "disabled" : "enabled";
                            exchange->audit().set_changed(job->schedule_revision != revision);
                            warn_if_needed(exchange, *job);
                            exchange->add_header("Location", exchange->request().target);
                            answer_written(services, exchange, 200, *job);
                          });
}

}  // namespace

void add_single_job_routes(Router& router, const Services& services) {
  using net::Method;
  router.add(Method::Post, "/v1/jobs", auth::on_some_jobs(auth::Capability::Write),
             [&services](const ExchangePtr& e) { set_job(services, e, ""); },
             {.other_verbs = bit(auth::Verb::Update)});
  router.add(Method::Patch, "/v1/jobs", auth::on_some_jobs(auth::Capability::Write),
             [&services](const ExchangePtr& e) { set_job(services, e, ""); });
  router.add(Method::Put, "/v1/jobs/:job", auth::on_job(auth::Capability::Write),
             [&services](const ExchangePtr& e) { set_job(services, e, e->parameter(0)); });
  router.add(Method::Get, "/v1/jobs/:job", auth::on_job(auth::Capability::Read),
             [&services](const ExchangePtr& e) { answer_job(services, e, 200, e->parameter(0)); });
  router.add(Method::Delete, "/v1/jobs/:job", auth::on_job(auth::Capability::Write),
             loop_handler(services, delete_job));
  router.add(Method::Post, "/v1/jobs/:job", auth::on_job(auth::Capability::Trigger),
             loop_handler(services, run_job), {.audit_kind = auth::AuditKind::Run});
  router.add(Method::Post, "/v1/jobs/:job/run", auth::on_job(auth::Capability::Trigger),
             loop_handler(services, run_job), {.audit_kind = auth::AuditKind::Run});
  router.add(Method::Post, "/v1/jobs/:job/executions/:execution/replay",
             auth::on_job(auth::Capability::Run), loop_handler(services, repeat_run),
             {.audit_kind = auth::AuditKind::Run});
  router.add(Method::Post, "/v1/jobs/:job/toggle", auth::on_job(auth::Capability::Toggle),
             loop_handler(services, toggle_job));
  add_dry_run_routes(router, services,
                     [&services](const ExchangePtr& e) { set_job(services, e, "", try_job); });
}

}  // namespace dkron::api
