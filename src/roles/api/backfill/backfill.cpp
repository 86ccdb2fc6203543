// /v1/jobs/:job/backfill: starts, shows and cancels a job's backfill; see state/apply_backfill.cpp.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/runner/backfill_gap.h"
#include "core/state/backfill/backfill_plan.h"
#include "core/state/backfill/backfill_rows.h"
#include "core/state/definitions/job_rows.h"
#include "core/state/features.h"
#include "core/state/needs/judge.h"
#include "core/state/views.h"
#include "domain/model/calendars/dates.h"
#include "domain/model/rows.h"
#include "lib/base/error_detail.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/text/numbers.h"
#include "lib/base/try.h"
#include "roles/api/backfill/older_values.h"
#include "roles/api/json_fields.h"
#include "roles/api/pipelines/needed_values.h"
#include "roles/api/pipelines/step_starts.h"
#include "roles/api/pools/wait_causes.h"
#include "roles/api/routes.h"
#include "roles/api/runs/explain_entry.h"

namespace dkron::api {
namespace {

constexpr std::size_t kBackfillBodyLimitBytes = 4'096;
// Only the leader knows that no node is available. Any server can see that nothing starts.
constexpr Duration kBackfillStalledAfter = seconds(2);

struct BackfillBody {
  store::BackfillRequest request;
  // Days since 1970-01-01, where the request has a date instead of a time.
  std::optional<std::int32_t> from_day;
  std::optional<std::int32_t> to_day;
  bool is_dry_run = false;
  bool is_scope_open = false;  // See store::StartBackfillCommand.
};

Result<void> read_backfill_time(const JsonFields& fields, const std::string& name,
                                store::Time* time, std::optional<std::int32_t>* day) {
  DK_ASSIGN(const auto text, string_field(fields, name));
  *day = model::read_date(text);
  if (*day) return {};
  const auto parsed = parse_rfc3339(text);
  if (!parsed)
    return fail(ErrorCode::InvalidArgument,
                name + " must be a time such as 2026-01-02T03:04:05Z, or a date",
                ErrorDetail::InvalidTime);
  model::set_time(time, *parsed);
  return {};
}

std::uint32_t read_backfill_parallel(const JsonFields& fields) {
  const auto found = fields.find("parallel");
  if (found == fields.end()) return 1;
  // plan_backfill() refuses 0 and names the valid range.
  return whole_number<std::uint32_t>(found->second.raw()).value_or(0);
}

Result<BackfillBody> read_backfill_body(const Exchange& exchange) {
  DK_ASSIGN(const auto fields,
            read_body_fields(exchange.request(),
                             {"from", "to", "missed_only", "include_may_have_run", "parallel",
                              "dry_run", "include_dependents", "from_step"}));
  BackfillBody body;
  DK_TRY(read_backfill_time(fields, "from", body.request.mutable_from(), &body.from_day));
  DK_TRY(read_backfill_time(fields, "to", body.request.mutable_to(), &body.to_day));
  DK_ASSIGN(const auto missed_only, bool_field(fields, "missed_only"));
  DK_ASSIGN(const auto is_dry_run, bool_field(fields, "dry_run"));
  DK_ASSIGN(const auto has_dependents, bool_field(fields, "include_dependents"));
  DK_ASSIGN(*body.request.mutable_from_step(), read_named_step(exchange, fields, "from_step"));
  body.request.set_include_dependents(
      fields.contains("include_dependents") ? has_dependents : fields.contains("from_step"));
  body.request.set_missed_only(missed_only);
  DK_ASSIGN(const bool includes_uncertain, bool_field(fields, "include_may_have_run"));
  body.request.set_include_may_have_run(includes_uncertain);
  body.request.set_parallel(read_backfill_parallel(fields));
  body.is_dry_run = is_dry_run;
  const auto choice = fields.find("include_dependents");
  body.is_scope_open = (choice == fields.end() || choice->second.is(codec::ValueKind::Null)) &&
                       body.request.from_step().empty();
  return body;
}

// A job without a zone has the leader's. Another server knows only its own, but can tell from the
// job's next time that the two differ.
Result<TimeZone> zone_of_job(const model::Job& job, bool is_leader) {
  const auto schedule = model::parse_schedule(job, TimeZone::local());
  if (!schedule) return invalid(schedule.error().message);
  if (is_leader || !job.timezone.empty() || !job.cluster_timezone.empty() || job.next.is_zero() ||
      schedule->kind() != cron::Schedule::Kind::Fields ||
      schedule->next_after(job.next - nanoseconds(1)) == job.next)
    return schedule->zone();
  return fail(ErrorCode::Conflict,
              "job " + job.name +
                  " has the leader's time zone, and this server has another one; send the request "
                  "to the leader, or set the job's timezone");
}

// A date is that whole day in the job's time zone. Today ends now.
Result<store::BackfillRequest> resolve_backfill_dates(BackfillBody body, const model::Job& job,
                                                      bool is_leader, Instant now) {
  DK_ASSIGN(const auto zone, zone_of_job(job, is_leader));
  const auto start_of = [&zone](std::int32_t day) {
    const Instant midnight = Instant::from_unix(day * model::kSecondsPerDay);
    return zone.from_civil(TimeZone::utc().to_civil(midnight).civil).before;
  };
  if (body.from_day) model::set_time(body.request.mutable_from(), start_of(*body.from_day));
  if (body.to_day) {
    const Instant last = std::min(now.floor_seconds(), start_of(*body.to_day + 1) - seconds(1));
    model::set_time(body.request.mutable_to(), std::max(last, start_of(*body.to_day)));
  }
  return body.request;
}

// The JSON object is left open for further fields.
JsonWriter backfill_json_head(const std::string& job, const store::BackfillRequest& request,
                              std::size_t total) {
  auto json = JsonWriter::object();
  json.field("job", job).field("from", model::get_time(request.from()));
  json.field("to", model::get_time(request.to())).field("missed_only", request.missed_only());
  json.field_if_set("include_dependents", request.include_dependents());
  json.field_if_set("from_step", request.from_step());
  json.field("parallel", request.parallel()).field("total", total);
  return json;
}

template <class Texts>
std::vector<std::string> backfill_warnings(const JobBackend& jobs, const model::Job& job,
                                           const Texts& planned) {
  std::vector<std::string> warnings = jobs.unmet_needs(job, {needs::RunTraits::Time::Past});
  warnings.insert(warnings.begin(), planned.begin(), planned.end());
  return warnings;
}

std::string backfill_preview_json(const JobBackend& jobs, const model::Job& job,
                                  const store::BackfillRequest& request,
                                  const state::BackfillPlan& plan) {
  JsonWriter json = backfill_json_head(job.name, request, plan.times.size());
  json.field("times", plan.times);
  return json.field("warnings", backfill_warnings(jobs, job, plan.warnings)).take();
}

Result<std::string> backfill_need_text(const store::Reader& reader, const auth::Principal& caller,
                                       const model::Job& job, const store::Backfill& backfill,
                                       Instant now) {
  DK_ASSIGN(const auto times, state::read_backfill_times(reader, job.uid));
  if (backfill.launched() >= times.size()) return "";
  const TimeZone zone = TimeZone::local();
  DK_ASSIGN(const auto statuses, state::judge_needs(reader, model::to_definition(job),
                                                    times[backfill.launched()], &zone));
  auto needs = state::weigh_needs(statuses, backfill, now);
  if (needs.state != state::NeedsState::Unmet) return "";
  hide_need(caller, &needs.unmet);
  return "the needs of " + format_rfc3339(times[backfill.launched()]) + ", until " +
         format_rfc3339(needs.deadline.floor_seconds()) + ": " + state::describe_need(needs.unmet);
}

Result<runner::BackfillObstacle> backfill_waits_for(const store::Reader& reader,
                                                    const auth::Principal& caller,
                                                    const model::Job& job,
                                                    const store::Backfill& backfill, Instant now) {
  if (!state::has_pending(backfill) || state::running_of(backfill) > 0)
    return runner::BackfillObstacle{};
  DK_ASSIGN(auto obstacle, runner::find_backfill_obstacle(reader, job, TimeZone::local(), now));
  if (obstacle.awaited.empty() && !job.needs.empty()) {
    DK_ASSIGN(obstacle.awaited, backfill_need_text(reader, caller, job, backfill, now));
  }
  const Instant active_at =
      std::max({model::get_time(backfill.started_at()), job.last_success, job.last_error});
  if (obstacle.awaited.empty() && now - active_at > kBackfillStalledAfter)
    obstacle.awaited = "a node that matches the job and has capacity";
  return obstacle;
}

Result<std::string> backfill_json(const JobBackend& jobs, const store::Reader& reader,
                                  const Exchange& exchange,
                                  const std::vector<std::string>& warnings, Instant now) {
  const std::string& name = exchange.parameter(0);
  DK_ASSIGN(const auto job, state::require_job(reader, name));
  DK_ASSIGN(const auto found, state::find_backfill(reader, job.uid));
  if (!found) return fail(ErrorCode::NotFound, "job " + name + " has no backfill");
  store::Backfill backfill = *found;
  backfill.mutable_warnings()->Add(warnings.begin(), warnings.end());
  if (const std::string& step = found->request().from_step();
      !step.empty() && !auth::may(exchange.grant().principal(), auth::Capability::Read, step))
    backfill.mutable_request()->set_from_step("(hidden)");
  DK_ASSIGN(const auto waits_for,
            backfill_waits_for(reader, exchange.grant().principal(), job, backfill, now));
  JsonWriter json = backfill_json_head(name, backfill.request(), backfill.total());
  json.field("id", std::to_string(backfill.id()));
  json.field("status", backfill.status() == store::Backfill::RUNNING     ? "running"
                       : backfill.status() == store::Backfill::COMPLETED ? "completed"
                                                                         : "cancelled");
  json.field("pending", backfill.total() - backfill.launched());
  json.field("running", state::running_of(backfill));
  DK_ASSIGN(auto waiting, find_waiting_runs(reader, job.uid));
  std::erase_if(waiting, [](auto& run) { return run.second.kind != store::OpenGroup::BACKFILL; });
  json.field("waiting", std::min<std::uint64_t>(waiting.size(), state::running_of(backfill)));
  json.field("succeeded", backfill.succeeded());
  json.field("failed", backfill.failed());
  if (backfill.skipped() > 0) json.field("skipped", backfill.skipped());
  json.field("started_at", model::get_time(backfill.started_at()));
  json.field("started_by", backfill.started_by());
  if (backfill.has_finished_at()) {
    json.field("finished_at", model::get_time(backfill.finished_at()));
  } else {
    json.field("finished_at", nullptr);
  }
  json.field("cancelled_by", backfill.canceled_by());
  json.field("waiting_for", waits_for.awaited);
  if (!waits_for.awaited.empty()) json.field("waits_for_gap", waits_for.is_gap);
  return json.field("warnings", backfill_warnings(jobs, job, backfill.warnings())).take();
}

Reply answer_backfill(const Services& services, const ExchangePtr& exchange, int status,
                      const std::vector<std::string>& warnings = {}) {
  return on_worker(services, exchange,
                   [&services, status, warnings](const ExchangePtr& e) -> Reply {
                     DK_ASSIGN(auto body, backfill_json(services.jobs, *services.store.snapshot(),
                                                        *e, warnings, services.clock.wall()));
                     return Response::json(status, std::move(body));
                   });
}

std::string describe_range(const store::BackfillRequest& request) {
  return "from " + format_rfc3339(model::get_time(request.from())) + " to " +
         format_rfc3339(model::get_time(request.to())) +
         (request.missed_only() ? ", missed only" : "") +
         (request.include_may_have_run() ? ", with times that may have run" : "") +
         (request.include_dependents() ? ", with dependent jobs" : "") +
         (request.from_step().empty() ? "" : ", from step " + request.from_step());
}

Reply submit_backfill(const Services& services, const ExchangePtr& exchange,
                      const store::BackfillRequest& request, bool is_scope_open,
                      const std::vector<std::string>& warnings) {
  exchange->audit().detail = describe_range(request);
  store::StartBackfillCommand command;
  command.set_name(exchange->parameter(0));
  *command.mutable_request() = request;
  command.set_is_scope_open(is_scope_open);
  return submit_and_respond<store::BackfillAnswer>(
      services, exchange, state::Kind::StartBackfill, command,
      [&services, exchange, warnings](const auto&) {
        return answer_backfill(services, exchange, 202, warnings);
      });
}

// It names the root if there is only one, and the caller may read it.
Reply refuse_step_backfill(const store::Reader& reader, const auth::Grant& grant,
                           const std::string& step) {
  DK_ASSIGN(const auto above, state::with_ancestors(reader, {step}));
  std::vector<std::string> roots;
  for (const std::string& name : above) {
    DK_ASSIGN(const auto job, state::find_job_definition(reader, name));
    if (job && !job->is_child()) roots.push_back(name);
  }
  const bool is_known = roots.size() == 1 && grant.allows(auth::Capability::Read, roots.front());
  return invalid("job " + step +
                 " runs after its parent and has no scheduled times. To repeat it and the steps "
                 "below it, run `dkron job backfill " +
                 (is_known ? roots.front() : "ROOT") + " --from-step " + step +
                 "` with the same range");
}

// On a worker thread.
bool may_repeat_owed_steps(const Services& services, const std::string& job,
                           const store::BackfillRequest& request) {
  return request.include_dependents() && !request.missed_only() && owes_work(services.index, job);
}

Reply preview_or_submit_backfill(const Services& services, const ExchangePtr& exchange,
                                 const model::Job& job, const BackfillBody& body, bool is_leader) {
  const auto reader = services.store.snapshot();
  const Instant now = services.clock.wall();
  if (job.is_child()) return refuse_step_backfill(*reader, exchange->grant(), job.name);
  if (body.is_scope_open) DK_TRY(state::check_backfill_has_no_steps(job));
  DK_ASSIGN(const auto request, resolve_backfill_dates(body, job, is_leader, now));
  exchange->audit().detail = (body.is_dry_run ? "dry run " : "") + describe_range(request);
  if (body.is_dry_run) exchange->audit().set_changed(false);
  state::BackfillPlan plan;
  if (body.is_dry_run || !request.from_step().empty()) {
    DK_ASSIGN(plan, state::plan_backfill(*reader, job, request, TimeZone::local(), now));
  }
  std::vector<std::string> warnings;
  if (!request.from_step().empty()) {
    DK_ASSIGN(warnings, check_backfill_values(*reader, exchange->grant().principal(), job.name,
                                              request.from_step(), plan.times));
    DK_TRY(warn_of_older_values(*reader, job, plan.times, &warnings));
  } else if (may_repeat_owed_steps(services, job.name, request)) {
    // The leader decides whether a request to start is valid.
    if (!body.is_dry_run)
      plan = state::plan_backfill(*reader, job, request, TimeZone::local(), now).value_or(plan);
    DK_ASSIGN(warnings, warn_of_owed_progress(*reader, job, plan.times));
  }
  if (body.is_dry_run) {
    plan.warnings.insert(plan.warnings.end(), warnings.begin(), warnings.end());
    return Response::json(200, backfill_preview_json(services.jobs, job, request, plan));
  }
  return on_loop(services, exchange,
                 [&services, exchange, request, is_open = body.is_scope_open, warnings] {
                   return submit_backfill(services, exchange, request, is_open, warnings);
                 });
}

Reply start_backfill(const Services& services, const ExchangePtr& exchange) {
  DK_ASSIGN(auto body, read_backfill_body(*exchange));
  // A leader of the previous release would refuse the command for this field.
  if (services.cluster.versions().committed < state::kSafeDefaultsVersion)
    body.is_scope_open = false;
  if (body.request.from_step().empty() && !body.is_dry_run && !body.from_day && !body.to_day &&
      !has_parent(services.index, exchange->parameter(0)) &&
      !may_repeat_owed_steps(services, exchange->parameter(0), body.request)) {
    return submit_backfill(services, exchange, body.request, body.is_scope_open, {});
  }
  const bool is_leader = services.control.is_leader();
  return on_worker(services, exchange, [&services, body, is_leader](const ExchangePtr& e) {
    const auto job = state::require_job(services.store.reader(), e->parameter(0));
    if (!job)
      return retry_if_missing(services, e, job.error(), loop_handler(services, start_backfill));
    return preview_or_submit_backfill(services, e, *job, body, is_leader);
  });
}

Reply cancel_backfill(const Services& services, const ExchangePtr& exchange) {
  store::CancelBackfillCommand command;
  command.set_name(exchange->parameter(0));
  return submit_and_respond<store::BackfillAnswer>(
      services, exchange, state::Kind::CancelBackfill, command,
      [&services, exchange](const auto&) { return answer_backfill(services, exchange, 200); });
}

}  // namespace

void add_backfill_routes(Router& router, const Services& services) {
  const std::string path = "/v1/jobs/:job/backfill";
  router.add(net::Method::Get, path, auth::on_job(auth::Capability::Read),
             [&services](const ExchangePtr& exchange) {
               return answer_backfill(services, exchange, 200);
             });

  router.add(net::Method::Post, path, auth::on_job(auth::Capability::Run),
             loop_handler(services, start_backfill),
             {.body_limit_bytes = kBackfillBodyLimitBytes, .audit_kind = auth::AuditKind::Run});
  router.add(net::Method::Delete, path, auth::on_job(auth::Capability::Cancel),
             loop_handler(services, cancel_backfill));
}

}  // namespace dkron::api
