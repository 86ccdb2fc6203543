#include "roles/api/jobs/dry_run.h"

#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "coordination/cluster/version_gate.h"
#include "core/state/calendars/calendars.h"
#include "core/state/command_table.h"
#include "core/state/definitions/cluster_defaults.h"
#include "core/state/definitions/job_rows.h"
#include "core/state/jobs/finished_jobs.h"
#include "core/state/pools/pools.h"
#include "core/state/views.h"
#include "domain/model/jobs/job_json.h"
#include "domain/model/jobs/job_set.h"
#include "domain/model/jobs/job_size.h"
#include "extensions/executor/dropped.h"
#include "extensions/executor/file_settings.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/try.h"
#include "roles/api/jobs/deletion_warning.h"
#include "roles/api/warnings.h"
#include "roles/leader/jobs/admit_job.h"

namespace dkron::api {

Result<void> authorize_as(const ExchangePtr& exchange, const auth::Action& action) {
  DK_ASSIGN(auto grant, auth::authorize(exchange->grant().shared_principal(), action));
  exchange->set_grant(std::move(grant));
  return {};
}

Reply answer_dry_run(const Services& services, const state::Requirement& requirement,
                     const std::vector<std::string>& warnings) {
  const auto allowed = cluster::check_cluster_version(requirement, services.cluster.versions());
  // A real write waits while the leader is about to raise the version.
  if (!allowed && allowed.error().code != ErrorCode::Unavailable) return fail(allowed.error());
  return Response::json(200, JsonWriter::object().field("warnings", warnings).take());
}

namespace {

Result<void> check_room_in_calendars(const store::Reader& reader, const model::Job& job) {
  if (job.only_on.empty() && job.not_on.empty()) return {};
  DK_ASSIGN(const auto stored, state::find_job_definition(reader, job.name));
  for (const auto* names : {&job.only_on, &job.not_on}) {
    for (const std::string& name : *names) {
      DK_ASSIGN(const auto calendar, state::find_calendar(reader, name));
      if (calendar && !(stored && state::uses_calendar(*stored, name)))
        DK_TRY(state::check_room_in_calendar(name, *calendar));
    }
  }
  return {};
}

// The other dependents are no reason to refuse, because the caller may change them first.
Result<void> check_hidden_dependents(const store::Reader& reader, const auth::Grant& grant,
                                     const std::string& name) {
  DK_ASSIGN(const auto job, state::find_job_rows(reader, name));
  const auto is_shown = [&grant](const std::string& other) {
    return grant.allows(auth::Capability::Read, other);
  };
  if (!job || (std::ranges::all_of(job->state.dependent_jobs(), is_shown) &&
               std::ranges::all_of(job->state.needed_by(), is_shown)))
    return {};
  return fail(ErrorCode::Conflict,
              "a job that you may not read depends on job " + name + "; ask an administrator");
}

Reply try_delete_job(const Services& services, const ExchangePtr& exchange) {
  const std::string& name = exchange->parameter(0);
  DK_TRY(authorize_as(exchange, {auth::on_job(auth::Capability::Write), bit(auth::Verb::Delete),
                                 "/v1/jobs/" + auth::as_one_segment(name), name}));
  return on_worker(services, exchange, [&services, name](const ExchangePtr& e) -> Reply {
    DK_TRY(check_hidden_dependents(services.store.reader(), e->grant(), name));
    if (e->flag("keep_owed")) DK_TRY(check_nothing_owed(services.store.reader(), name));
    DK_ASSIGN(auto warnings,
              read_deletion_warnings(services.store.reader(), services.index, name, true));
    return on_loop(services, e, [&services, warnings = std::move(warnings)] {
      return answer_dry_run(services, {}, warnings);
    });
  });
}

Reply try_set_calendar(const Services& services, const ExchangePtr& exchange) {
  DK_TRY(authorize_as(exchange, {auth::kByPath, bit(auth::Verb::Update),
                                 "/v1/calendars/" + auth::as_one_segment(exchange->parameter(0))}));
  return on_worker(services, exchange, [&services](const ExchangePtr& e) -> Reply {
    DK_ASSIGN(auto calendar, model::parse_calendar(e->request().body, services.clock.wall()));
    const auto needed =
        state::requirement_of_calendar(e->find_flag("complete").value_or(calendar.is_complete));
    return on_loop(services, e, [&services, needed, warnings = std::move(calendar.warnings)] {
      return answer_dry_run(services, needed, warnings);
    });
  });
}

// A prune must not delete a copy of a job of its set. Only a job that was read has results.
bool is_copy_from_set(const Services& services, const Exchange& exchange, const model::Job& job) {
  state::JobRef stored;
  if (!job.metadata || !job.metadata->contains(model::kSetKey) ||
      origin_of(exchange) != model::JobOrigin::Request || services.index.find(job.name, &stored))
    return false;
  boost::system::error_code error;
  const boost::json::value sent = boost::json::parse(exchange.request().body, error);
  return sent.is_object() && sent.get_object().contains("last_error");
}

}  // namespace

model::JobOrigin origin_of(const Exchange& exchange) {
  return exchange.flag("import") ? model::JobOrigin::CarriedOver : model::JobOrigin::Request;
}

Result<model::Job> read_sent_job(const Services& services, const Exchange& exchange,
                                 bool take_computed, std::vector<std::string>* warnings) {
  model::Refusals refusals;
  auto job =
      model::parse_job(exchange.request().body, take_computed, warnings,
                       origin_of(exchange) == model::JobOrigin::Request ? &refusals : nullptr);
  if (job && is_copy_from_set(services, exchange, *job)) job->metadata->erase(model::kSetKey);
  if (!job || refusals.texts.empty()) return job;
  // One error names everything, although the leader checks the executor's settings.
  for (executor::Dropped& dropped : executor::find_dropped(services.executors, *job))
    refusals.texts.push_back(std::move(dropped.text));
  return fail(executor::refuse_drops(refusals.texts).error());
}

Result<model::JobReview> try_definition(const Services& services, model::Job job,
                                        model::JobOrigin origin, std::string_view new_pool) {
  DK_TRY(services.jobs.validate(job));
  const store::Reader& reader = services.store.reader();
  DK_ASSIGN(const auto stored, state::find_job_definition(reader, job.name));
  DK_ASSIGN(const auto cluster, state::read_cluster_defaults(reader, TimeZone::local()));
  DK_ASSIGN(const auto admitted, leader::admit_job({services.executors, cluster, TimeZone::local(),
                                                    services.clock.wall(), origin},
                                                   job, stored ? &*stored : nullptr));
  job = *admitted.job;
  DK_TRY(model::check_size(job));
  if (!job.pool.empty() && job.pool != new_pool) {
    DK_ASSIGN(const auto pool, state::find_pool(services.store.reader(), job.pool));
    if (!pool) return fail(ErrorCode::NotFound, "pool " + job.pool + " not found");
  }
  DK_TRY(check_room_in_calendars(services.store.reader(), job));
  if (const auto schedule = model::parse_schedule(job, TimeZone::local()))
    job.next = model::next_activation(job, *schedule, services.clock.wall());
  if (!admitted.passed_time.is_zero()) job.next = admitted.passed_time;
  if (!stored && origin == model::JobOrigin::Request)
    DK_TRY(state::check_not_finished(reader, job.name, job.next));
  return review_job(services, job);
}

Reply answer_dry_save(const Services& services, model::Job job, const model::JobReview& review,
                      std::vector<std::string> warnings) {
  if (services.jobs.is_paused()) return fail(ErrorCode::Unavailable, std::string(kPausedText));
  for (std::string& found : find_save_warnings(services, job, review))
    warnings.push_back(std::move(found));
  executor::drop_needless_confinement(services.executors, &job);
  return answer_dry_run(services, state::requirement_to_save(job), warnings);
}

void add_dry_run_routes(Router& router, const Services& services, const RouteHandler& save) {
  using net::Method;
  const RouteOptions options{.audit_kind = auth::AuditKind::Read};
  router.add(
      Method::Post, "/v1/dry-run/jobs", auth::kAuthenticated,
      [save](const ExchangePtr& e) -> Reply {
        DK_TRY(authorize_as(e, {auth::on_some_jobs(auth::Capability::Write),
                                bit(auth::Verb::Create) | bit(auth::Verb::Update), "/v1/jobs"}));
        return save(e);
      },
      options);
  router.add(Method::Delete, "/v1/dry-run/jobs/:job", auth::kAuthenticated,
             loop_handler(services, try_delete_job), options);
  router.add(Method::Put, "/v1/dry-run/calendars/:calendar", auth::kAuthenticated,
             loop_handler(services, try_set_calendar), options);
}

}  // namespace dkron::api
