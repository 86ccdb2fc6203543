#include "roles/api/api.h"

#include "core/state/access/job_access.h"
#include "core/state/views.h"
#include "domain/model/jobs/job_json.h"
#include "roles/api/write_options.h"

namespace dkron::api {
namespace {

bool reads_replicated_state(std::string_view route) {
  return route.starts_with("/v1/jobs") || route.starts_with("/v1/calendars") ||
         route == "/v1/stats" || route == "/v1/backup" || route == "/v1/scheduler" ||
         route == "/v1/secrets" || route == "/v1/recent-runs";
}

}  // namespace

Api::Api(Services services, Access access)
    : services_(std::move(services)),
      guard_(services_.loop, std::move(access)),
      access_admin_(services_.control, guard_.access().authenticator.table(),
                    services_.data_directory),
      router_(
          services_.node_name, guard_,
          [this](auto done) { services_.status.catch_up(std::move(done)); }, services_.on_answered),
      events_(output_sources(services_)) {
  // An empty store must not be mistaken for a cluster without jobs.
  router_.set_read_check([this](std::string_view route) -> Result<void> {
    if (!reads_replicated_state(route)) return {};
    const Health health = services_.status.health();
    if (health.has_state) return {};
    return fail(ErrorCode::Unavailable, health.why_not_ready);
  });
  add_job_list_route();
  add_recent_runs_route();
  add_restore_route();
  add_job_routes();
  add_execution_routes();
  add_ledger_routes();
  add_backfill_routes();
  add_job_run_routes();
  add_history_routes();
  add_live_run_routes();
  add_bulk_cancel_route();
  add_calendar_routes();
  add_secret_routes();
  add_scheduler_routes();
  add_node_routes();
  add_executor_routes();
  add_plugin_routes();
  add_preview_routes();
  add_migration_routes();
  add_graph_routes();
  add_cluster_routes();
  add_cluster_health_route();
  add_cluster_version_route();
  add_peer_routes();
  add_health_routes();
  add_keyring_routes();
  add_recovery_routes();
  add_online_recovery_routes();
  add_snapshot_routes();
  add_login_routes();
  add_token_routes();
  add_policy_routes();
  add_audit_route();
  add_openapi_route();
  if (services_.ui_enabled) add_ui_routes();
}

void Api::on_worker(const ExchangePtr& exchange, std::function<void(ExchangePtr)> work) {
  const bool accepted =
      services_.workers.try_post([exchange, work = std::move(work)] { work(exchange); });
  if (!accepted)
    exchange->error(
        503,
        "the server is overloaded: too many requests are waiting for the store. Try again later");
}

void Api::after_check(const ExchangePtr& exchange, bool needs_store,
                      std::function<Result<void>(const store::Reader&)> check, Task proceed) {
  if (!needs_store) {
    const auto allowed = check(services_.store.reader());
    return allowed ? proceed() : exchange->error(allowed.error());
  }
  on_worker(exchange,
            [this, check = std::move(check), proceed = std::move(proceed)](const ExchangePtr& e) {
              const auto allowed = check(services_.store.reader());
              allowed ? services_.loop.post(proceed) : e->error(allowed.error());
            });
}

std::optional<model::Job> Api::read_job(const ExchangePtr& exchange, const std::string& name,
                                        const RouteHandler& again) {
  auto job = state::find_job(services_.store.reader(), name);
  if (!job) {
    exchange->error(job.error());
    return std::nullopt;
  }
  if (!*job) {
    answer_missing(exchange, "job " + name, again);
    return std::nullopt;
  }
  return std::move(**job);
}

void Api::answer_missing(const ExchangePtr& exchange, const std::string& what,
                         const RouteHandler& again) {
  if (!again || exchange->is_caught_up()) return exchange->error(404, what + " not found");
  services_.loop.post([this, exchange, again] {
    services_.status.catch_up([exchange, again](const Result<void>& caught_up) {
      if (!caught_up) return exchange->error(caught_up.error());
      exchange->set_caught_up();
      again(exchange);
    });
  });
}

// What the leader has written may not have come here yet.
void Api::answer_written_job(const ExchangePtr& exchange) {
  const auto answer = [this, exchange] { answer_job(exchange, 200, exchange->parameter(0)); };
  if (services_.control.is_leader()) return answer();
  services_.status.catch_up([exchange, answer](const Result<void>& caught_up) {
    if (caught_up) {
      answer();
    } else {
      exchange->error(caught_up.error());
    }
  });
}

void Api::answer_job(const ExchangePtr& exchange, int status, const std::string& name) {
  on_worker(exchange, [this, status, name](const ExchangePtr& e) {
    const auto job = read_job(e, name);
    if (!job) return;
    answer_stored(e, status, *job);
  });
}

void Api::answer_stored(const ExchangePtr& exchange, int status, const model::Job& job) {
  std::string body;
  const auto visible = state::redacted(exchange->grant(), job);
  model::append_job(&body, visible ? *visible : job);
  exchange->add_header("ETag", make_etag(job.revision));
  exchange->json(status, std::move(body));
}

}  // namespace dkron::api
