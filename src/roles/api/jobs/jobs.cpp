// One job: create, read, replace, delete, run, toggle (spec rest-api 4.2-4.6).
#include "core/state/access/job_access.h"
#include "core/state/pipelines/replay_check.h"
#include "core/state/runs/run_history.h"
#include "core/state/views.h"
#include "domain/model/jobs/job_file.h"
#include "domain/model/jobs/job_json.h"
#include "domain/model/jobs/job_warnings.h"
#include "domain/model/jobs/next_runs.h"
#include "extensions/executor/secret_settings.h"
#include "lib/base/assert.h"
#include "lib/base/error_detail.h"
#include "lib/base/log.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/try.h"
#include "roles/api/jobs/deletion_warning.h"
#include "roles/api/jobs/dry_run.h"
#include "roles/api/jobs/job_query.h"
#include "roles/api/jobs/routes.h"
#include "roles/api/pipelines/step_starts.h"
#include "roles/api/runs/run_lookup.h"
#include "roles/api/warnings.h"

namespace dkron::api {
namespace {

// A refused definition has another text than other refusals.
Error as_refusal(Error error) {
  if (error.code != ErrorCode::InvalidArgument) return error;
  // A hint follows Dkron 4's text, which includes the period.
  std::string& text = error.message.insert(0, "Job validation failed: ");
  const std::size_t hint = text.ends_with(')') ? text.rfind(" (hint: ") : text.npos;
  text.insert(std::min(hint, text.size()), ".");
  return error;
}

// The response hides the dependent jobs that the caller may not read.
Reply answer_written(const Services& services, const ExchangePtr& exchange, int status,
                     const model::Job& job) {
  if (job.dependent_jobs.empty()) return answer_stored(exchange, status, job);
  return respond_about_jobs(services, exchange, job.dependent_jobs.size(), [exchange, status, job] {
    return answer_stored(exchange, status, job);
  });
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
  return auth::authorize(exchange.grant().shared_principal(), create).transform([](const auto&) {});
}

Reply answer_created(const Services& services, const ExchangePtr& exchange,
                     const model::SharedJob& job, Instant asked_at,
                     std::vector<std::string> warnings) {
  return compute(
      services, exchange, !is_quick_to_review(services, *job),
      [&services, exchange, job] {
        return std::pair(review_job(services, job),
                         find_slow_notices(services, exchange->grant(), job));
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
        return answer_written(services, exchange, 201, *job);
      });
}

// The response waits for the launch, which a crash after it would lose silently.
Reply run_on_create(const Services& services, const ExchangePtr& exchange,
                    const model::SharedJob& job, state::Repeatable repeatable, Instant asked_at,
                    std::vector<std::string> warnings) {
  state::WriteOptions options = caller_options(*exchange);
  options.repeatable = continued(repeatable, 1);
  auto report = [&services, exchange, job, asked_at,
                 warnings = std::move(warnings)](const Result<state::StartedRun>& run) mutable {
    exchange->audit().detail += run ? ", with runoncreate" : ", but runoncreate failed";
    if (!run) {
      log::error("api: Unable to run job.", {{"job", job->name}, {"error", run.error()}});
      warnings.push_back("runoncreate: " + run.error().message);
    }
    return answer_created(services, exchange, job, asked_at, warnings);
  };
  services.control.submit(state::RunJob{.name = job->name, .options = options},
                          on_result(exchange, std::move(report)));
  return Response::later();
}

Reply submit_job(const Services& services, const ExchangePtr& exchange, const model::SharedJob& job,
                 std::vector<std::string> warnings) {
  DK_ASSIGN(const auto options, read_write_options(*exchange));
  state::JobRef known;
  const bool gets_nodes =
      job->nodes.empty() && !model::has_tags(*job) && !services.index.find(job->name, &known);
  auto report = [&services, exchange, gets_nodes, asked_at = services.clock.wall(),
                 warnings = std::move(warnings),
                 repeatable = options.repeatable](const Result<model::SharedJob>& saved) -> Reply {
    if (!saved) return fail(as_refusal(saved.error()));
    const model::SharedJob& stored = *saved;
    if (gets_nodes && stored->nodes == "1")
      exchange->add_header("X-Dkron-Notice", std::string(model::kOneNodeNotice));
    exchange->audit().detail = stored->disabled ? "saved as disabled" : "saved as enabled";
    if (exchange->flag("runoncreate") && !stored->disabled)
      return run_on_create(services, exchange, stored, repeatable, asked_at, warnings);
    return answer_created(services, exchange, stored, asked_at, warnings);
  };
  services.control.submit(state::SaveJob{job, options, exchange->flag("import")},
                          on_result(exchange, std::move(report)));
  return Response::later();
}

Reply save_job(const Services& services, const ExchangePtr& exchange, const model::SharedJob& job,
               std::vector<std::string> warnings) {
  if (services.control.is_leader()) return submit_job(services, exchange, job, std::move(warnings));
  // A bad definition is reported as such even while there is no leader.
  return compute(
      services, exchange, !executor::is_quick_to_check(services.executors, *job),
      [&services, job] { return services.jobs.validate(*job); },
      [&services, exchange, job,
       warnings = std::move(warnings)](const Result<void>& valid) -> Reply {
        if (!valid) return fail(as_refusal(valid.error()));
        return submit_job(services, exchange, job, warnings);
      });
}

Reply try_job(const Services& services, const ExchangePtr& exchange, const model::SharedJob& job,
              std::vector<std::string> warnings) {
  return compute(
      services, exchange, true,
      [&services, exchange, job] {
        return try_definition(services, *job, origin_of(*exchange), exchange->query("new_pool"));
      },
      [&services, job,
       warnings = std::move(warnings)](const Result<model::JobReview>& review) -> Reply {
        if (!review) return fail(as_refusal(review.error()));
        return answer_dry_save(services, *job, *review, warnings);
      });
}

using Save = decltype(&save_job);

Reply set_parsed_job(const Services& services, const ExchangePtr& exchange,
                     const std::string& name_in_path, Save save, Result<model::Job>&& job,
                     std::vector<std::string> warnings) {
  if (!job) {
    return fail(ErrorCode::InvalidArgument, "Unable to parse payload: " + job.error().message + ".",
                job.error().detail);
  }
  if (job->name.empty()) job->name = name_in_path;
  if (!name_in_path.empty() && job->name != name_in_path) {
    return invalid("name in path and body differ");
  }
  exchange->audit().target = job->name;
  const auth::Grant& grant = exchange->grant();
  state::stamp_with_caller(grant, &*job);
  if (grant.principal().is_admin)
    return save(services, exchange, std::move(*job), std::move(warnings));
  DK_TRY(check_may_create(*exchange, services.index, job->name));
  if (exchange->flag("runoncreate") && !grant.allows(auth::Capability::Trigger, job->name))
    return auth::deny(grant.principal(), auth::Capability::Trigger, job->name);
  const model::SharedJob wanted(std::move(*job));
  return after_check(
      services, exchange, true,
      [&grant, wanted](auto& reader) { return state::authorize_save(reader, grant, *wanted); },
      [&services, exchange, wanted, warnings, save] {
        return save(services, exchange, wanted, warnings);
      });
}

Reply set_job(const Services& services, const ExchangePtr& exchange,
              const std::string& name_in_path, Save save = save_job) {
  // Elsewhere the leader decides: this server may not know yet that the pause is over.
  if (services.control.is_leader() && services.jobs.is_paused())
    return fail(ErrorCode::Unavailable, std::string(kPausedText));
  const auto warnings = std::make_shared<std::vector<std::string>>();
  return compute(
      services, exchange, exchange->request().body.size() > executor::kQuickCheckLimitBytes,
      [&services, exchange, warnings] {
        return read_sent_job(services, *exchange, true, &*warnings);
      },
      [&services, exchange, name_in_path, save, warnings](Result<model::Job>&& job) {
        return set_parsed_job(services, exchange, name_in_path, save, std::move(job), *warnings);
      });
}

// The cause names nodes and their tags, like the output of a run that found no node.
void add_no_node_cause(const Services& services, const auth::Grant& grant, const model::Job& job,
                       std::string* body) {
  DK_ASSERT(body->starts_with('{') && body->ends_with('}'));
  const auto cause = services.jobs.find_run_obstacle(job, model::JobReview());
  if (!cause) return;
  const bool may_see_nodes = auth::may(grant.principal(), auth::Capability::Logs, job.name);
  auto json = JsonWriter::object();
  json.value(RawJson{std::string_view(*body).substr(1, body->size() - 2)});  // All of its fields.
  json.field("no_node_cause", may_see_nodes ? *cause : "no live node can run the job");
  *body = json.take();
}

Reply get_job(const Services& services, const ExchangePtr& exchange) {
  const store::Reader& reader = services.store.reader();
  DK_ASSIGN(const auto job, state::require_job(reader, exchange->parameter(0)));
  Response response = answer_stored(exchange, 200, job);
  if (exchange->flag("with_troubles")) {
    DK_ASSIGN(const Instant late_before,
              read_late_before(reader, services.index, services.clock.wall()));
    response.http.body = with_troubles(response.http.body, services.index, job.uid, late_before);
  }
  if (!exchange->flag("explain_nodes")) return response;
  return on_loop(services, exchange, [&services, exchange, job, response]() mutable -> Reply {
    add_no_node_cause(services, exchange->grant(), job, &response.http.body);
    return response;
  });
}

Reply delete_job(const Services& services, const ExchangePtr& exchange) {
  DK_ASSIGN(const auto options, read_write_options(*exchange));
  return on_worker(services, exchange, [&services, options](const ExchangePtr& e) -> Reply {
    auto job = state::require_job(services.store.reader(), e->parameter(0));
    if (!job) return retry_if_missing(services, e, job.error(), loop_handler(services, delete_job));
    if (e->flag("keep_owed")) DK_TRY(check_nothing_owed(services.store.reader(), job->name));
    DK_ASSIGN(const auto warnings,
              read_deletion_warnings(services.store.reader(), services.index, job->name, false));
    return on_loop(services, e, [&services, e, options, warnings, job = std::move(*job)] {
      return submit_write(services, e, state::DeleteJob{job.name, options}, [e, job, warnings] {
        add_warning_header(e, warnings);
        return answer_stored(e, 200, job);
      });
    });
  });
}

void warn_if_needed(const ExchangePtr& exchange, const model::Job& job) {
  if (!job.disabled || job.needed_by.empty()) return;
  add_warning_header(exchange, {"other jobs need job " + job.name +
                                ", and will skip the times that depend on its next runs"});
}

void warn_if_timer_has_passed(const ExchangePtr& exchange, const model::Job& job, Instant now) {
  if (job.disabled || !job.next.is_zero() || !job.last_instant.is_zero()) return;
  const Instant time = model::time_of_timer(job, TimeZone::local());
  if (time.is_zero() || time > now) return;
  add_warning_header(exchange, {"the time of job " + job.name +
                                " has passed while it was disabled, so it will not run; use "
                                "`dkron job run " +
                                job.name + "`"});
}

Reply answer_started(const Services& services, const ExchangePtr& exchange,
                     const state::StartedRun& started, bool has_waited,
                     std::int64_t continued_run) {
  exchange->add_header("Location", exchange->request().target);
  exchange->audit().detail = "group " + std::to_string(started.group);
  exchange->add_header("X-Dkron-Group", std::to_string(started.group));
  if (!started.job.needs.empty()) {
    add_warning_header(
        exchange, {"a manual run does not wait for the jobs that " + started.job.name + " needs" +
                   (started.job.waiting_times > 0
                        ? ", and does not replace the scheduled times that are waiting"
                        : "")});
  }
  if (continued_run != 0) {
    exchange->audit().detail += ", continues pipeline run " + std::to_string(continued_run);
    exchange->add_header("X-Dkron-Pipeline-Run", std::to_string(continued_run));
  } else if (!started.job.dependent_jobs.empty()) {
    exchange->add_header("X-Dkron-Pipeline-Run", std::to_string(started.group));
  }
  // As the original answers, even when the run is over.
  if (!has_waited) return answer_written(services, exchange, 200, started.job);
  return on_worker(services, exchange,
                   [&services, before = started.job, group = started.group](const ExchangePtr& e) {
                     if (!e->grant().allows(auth::Capability::Logs, before.name))
                       add_run_result(*e, *services.store.snapshot(), before, group);
                     auto now = state::find_job(services.store.reader(), before.name);
                     return answer_stored(e, 200, now && *now ? **now : before);
                   });
}

Reply submit_run(const Services& services, const ExchangePtr& exchange,
                 const state::RunJob& request, std::int64_t continued_run) {
  return submit_write(
      services, exchange, request,
      [&services, exchange, continued_run, wait = request.wait](const state::StartedRun& started) {
        return answer_started(services, exchange, started, wait, continued_run);
      });
}

Reply start_run(const Services& services, const ExchangePtr& exchange,
                const state::RunJob& request) {
  const bool needs_review = has_parent(services.index, request.name) ||
                            (request.repeats.empty() && owes_work(services.index, request.name));
  if (!needs_review) return submit_run(services, exchange, request, 0);
  return compute(
      services, exchange, true,
      [&services, exchange, request] {
        return review_step_start(*services.store.snapshot(), exchange->grant().principal(),
                                 request.name, request.repeats, services.clock.wall());
      },
      [&services, exchange, request](const Result<StepStart>& start) -> Reply {
        DK_TRY(start);
        add_warning_header(exchange, start->warnings);
        return submit_run(services, exchange, request, start->continued_run);
      });
}

Reply run_with_inputs(const Services& services, const ExchangePtr& exchange,
                      Result<model::RunInputsPtr> inputs) {
  DK_ASSIGN(const auto write, read_write_options(*exchange));
  DK_TRY(inputs);
  if (const auto more =
          *inputs ? model::find_text_after_json(exchange->request().body) : std::nullopt)
    add_warning_header(exchange, {more->to_string() + ": the text after the inputs is ignored"});
  const state::RunJob request{exchange->parameter(0), exchange->find_flag("respect_concurrency"),
                              exchange->flag("wait"), write, std::move(*inputs)};
  return after_check(
      services, exchange, state::needs_store(exchange->grant(), request.inputs),
      [exchange, inputs = request.inputs](const store::Reader& reader) {
        return state::authorize_inputs(reader, exchange->grant(), exchange->parameter(0), inputs);
      },
      [&services, exchange, request] { return start_run(services, exchange, request); });
}

Reply run_job(const Services& services, const ExchangePtr& exchange) {
  return compute(
      services, exchange, exchange->request().body.size() > executor::kQuickCheckLimitBytes,
      [exchange] {
        auto inputs = model::parse_run_inputs(exchange->request().body);
        if (inputs && !*inputs && !model::is_blank_run_body(exchange->request().body))
          add_warning_header(exchange, {"the request body is ignored: to pass inputs, send a JSON "
                                        "object with env, args or payload"});
        return inputs;
      },
      std::bind_front(run_with_inputs, std::cref(services), exchange));
}

using OnReplay = std::function<Reply(const model::Execution&, const StepStart&)>;

Reply with_reviewed_replay(const Services& services, const ExchangePtr& exchange,
                           const OnReplay& then) {
  // A replay passes the inputs of somebody else's run.
  const auth::Grant& grant = exchange->grant();
  if (const std::string& name = exchange->parameter(0); !grant.allows(auth::Capability::Logs, name))
    return auth::deny(grant.principal(), auth::Capability::Logs, name);
  const auto review = [&services, then](const ExchangePtr& e, const model::Job&,
                                        const model::Execution& run) {
    return compute(
        services, e, true,
        [&services, e, run] {
          return review_replay(*services.store.snapshot(), e->grant().principal(), run,
                               e->parameter(1), services.clock.wall());
        },
        [then, run](const Result<StepStart>& start) -> Reply {
          DK_TRY(start);
          return then(run, *start);
        });
  };
  return find_run(services, exchange, review);
}

Reply preview_replay(const Services& services, const ExchangePtr& exchange) {
  const auto respond = [](const model::Execution&, const StepStart& start) -> Reply {
    auto json = JsonWriter::object();
    json.field("warnings", start.warnings).field("needs_confirmation", !start.duplicate.empty());
    if (start.continued_run != 0) json.field("pipeline_run", std::to_string(start.continued_run));
    return Response::json(200, json.field_if_set("refusal", start.duplicate).take());
  };
  return with_reviewed_replay(services, exchange, respond);
}

Reply repeat_run(const Services& services, const ExchangePtr& exchange) {
  DK_ASSIGN(const auto write, read_write_options(*exchange));
  const auto submit = [&services, exchange, write](const model::Execution& run,
                                                   const StepStart& start) -> Reply {
    const bool is_confirmed = exchange->query("confirm") == "true";
    // Only the apply rule knows whether a request with a key has itself started the other run.
    if (!start.duplicate.empty() && !is_confirmed && write.repeatable.request_id == 0) {
      return fail(ErrorCode::Conflict, start.duplicate + std::string(state::kConfirmReplayAdvice),
                  ErrorDetail::AlreadySucceeded);
    }
    const std::string repeats =
        is_confirmed || start.duplicate.empty() ? run.id() : start.failed_execution;
    add_warning_header(exchange, start.warnings);
    return submit_run(
        services, exchange,
        {exchange->parameter(0), exchange->find_flag("respect_concurrency"), exchange->flag("wait"),
         write, run.inputs, repeats, run.scheduled_at, !is_confirmed},
        start.continued_run);
  };
  return with_reviewed_replay(services, exchange, submit);
}

Reply toggle_job(const Services& services, const ExchangePtr& exchange) {
  DK_ASSIGN(const auto options, read_write_options(*exchange));
  auto wish = state::ToggleWish::Flip;
  if (exchange->has_query("disabled")) {
    wish = exchange->flag("disabled") ? state::ToggleWish::Disable : state::ToggleWish::Enable;
  }
  // A toggle that changes the job gives it a new schedule revision.
  state::JobSummary before;
  if (state::JobRef ref; services.index.find(exchange->parameter(0), &ref))
    services.index.find(ref.uid, &before);
  const std::uint64_t revision = before.schedule_revision;
  return submit_write(services, exchange, state::ToggleJob{exchange->parameter(0), wish, options},
                      [&services, exchange, revision](const model::Job& job) {
                        exchange->audit().detail = job.disabled ? "disabled" : "enabled";
                        exchange->audit().set_changed(job.schedule_revision != revision);
                        warn_if_needed(exchange, job);
                        if (job.schedule_revision != revision)
                          warn_if_timer_has_passed(exchange, job, services.clock.wall());
                        exchange->add_header("Location", exchange->request().target);
                        return answer_written(services, exchange, 200, job);
                      });
}

}  // namespace

void add_single_job_routes(Router& router, const Services& services) {
  using net::Method;
  router.add(Method::Post, "/v1/jobs", auth::on_some_jobs(auth::Capability::Write),
             [&services](const ExchangePtr& e) { return set_job(services, e, ""); },
             {.other_verbs = bit(auth::Verb::Update)});
  router.add(Method::Patch, "/v1/jobs", auth::on_some_jobs(auth::Capability::Write),
             [&services](const ExchangePtr& e) { return set_job(services, e, ""); });
  router.add(Method::Put, "/v1/jobs/:job", auth::on_job(auth::Capability::Write),
             [&services](const ExchangePtr& e) { return set_job(services, e, e->parameter(0)); });
  router.add(Method::Get, "/v1/jobs/:job", auth::on_job(auth::Capability::Read),
             worker_handler(services, get_job));
  router.add(Method::Delete, "/v1/jobs/:job", auth::on_job(auth::Capability::Write),
             loop_handler(services, delete_job));
  router.add(Method::Post, "/v1/jobs/:job", auth::on_job(auth::Capability::Trigger),
             loop_handler(services, run_job), {.audit_kind = auth::AuditKind::Run});
  router.add(Method::Post, "/v1/jobs/:job/run", auth::on_job(auth::Capability::Trigger),
             loop_handler(services, run_job), {.audit_kind = auth::AuditKind::Run});
  router.add(Method::Get, "/v1/jobs/:job/executions/:execution/replay",
             auth::on_job(auth::Capability::Logs),
             taking_run(services, RunScope::Job, loop_handler(services, preview_replay)));
  router.add(Method::Post, "/v1/jobs/:job/executions/:execution/replay",
             auth::on_job(auth::Capability::Run),
             taking_run(services, RunScope::Job, loop_handler(services, repeat_run)),
             {.audit_kind = auth::AuditKind::Run});
  router.add(Method::Post, "/v1/jobs/:job/toggle", auth::on_job(auth::Capability::Toggle),
             loop_handler(services, toggle_job));
  add_dry_run_routes(router, services, [&services](const ExchangePtr& e) {
    return set_job(services, e, "", try_job);
  });
}

}  // namespace dkron::api
