#include "roles/api/api.h"

#include "roles/api/access/routes.h"
#include "roles/api/alerts/routes.h"
#include "roles/api/cluster/routes.h"
#include "roles/api/jobs/routes.h"
#include "roles/api/owed/routes.h"
#include "roles/api/routes.h"
#include "roles/api/runs/routes.h"

namespace dkron::api {
namespace {

bool reads_replicated_state(std::string_view route) {
  return route.starts_with("/v1/jobs") || route.starts_with("/v1/calendars") ||
         route == "/v1/stats" || route == "/v1/backup" || route == "/v1/scheduler" ||
         route == "/v1/secrets" || route == "/v1/recent-runs" || route.starts_with("/v1/pools") ||
         route == "/v1/waiting" || route == "/v1/runs" || route == "/v1/missed" ||
         route == "/v1/notifications" || route == "/v1/deadlines" ||
         route.starts_with("/v1/destinations") || route == "/v1/incidents" ||
         route == "/v1/silences";
}

// `services` outlives what it is given to.
OutputFeed::Sources output_sources(const Services& services) {
  using Runs = std::vector<OutputFeed::Sources::Run>;
  OutputFeed::Sources sources{services.loop, {}, {}};
  sources.list_runs = [&services](std::function<void(Runs)> done) {
    services.runs.busy([&services, done = std::move(done)](Busy busy) {
      Runs runs;
      state::JobRef job;
      for (model::Execution& run : busy.executions) {
        if (services.index.find(run.job_name, &job)) runs.emplace_back(job.uid, std::move(run));
      }
      done(std::move(runs));
    });
  };
  sources.read_output = [&services](const std::string& node, const model::RunKey& run,
                                    std::uint64_t offset, std::uint64_t newest_bytes,
                                    OutputFeed::OnOutput done) {
    services.runs.read_output(node, run, offset, newest_bytes, std::move(done));
  };
  return sources;
}

}  // namespace

Api::Api(Services services, Access access)
    : services_(std::move(services)),
      guard_(services_.loop, std::move(access)),
      router_(
          services_.node_name, guard_,
          [this](auto done) { services_.status.catch_up(std::move(done)); }, services_.on_answered),
      events_(output_sources(services_)) {
  // An empty store must not be mistaken for a cluster without jobs.
  router_.set_read_check([this](std::string_view route) -> Result<void> {
    if (!reads_replicated_state(route)) return {};
    const Health health = services_.status.health();
    if (health.has_state) return {};
    return fail(ErrorCode::Unavailable, health.why_not_ready, health.outage());
  });
  add_job_routes(router_, services_);
  add_run_routes(router_, services_);
  add_backfill_routes(router_, services_);
  add_missed_route(router_, services_);
  add_deadline_routes(router_, services_);
  add_dismiss_route(router_, services_);
  add_owed_routes(router_, services_);
  add_calendar_routes(router_, services_);
  add_pool_routes(router_, services_);
  add_waiting_route(router_, services_);
  add_outbox_routes(router_, services_);
  add_destination_routes(router_, services_);
  add_silence_routes(router_, services_);
  add_secret_routes(router_, services_);
  add_credential_routes(router_, services_);
  add_cluster_routes(router_, services_);
  add_backup_routes(router_, services_);
  add_access_routes(router_, services_);
  router_.add(net::Method::Get, "/v1/events", auth::on_some_jobs(auth::Capability::Read),
              [this](const ExchangePtr& exchange) { return events_.serve(exchange); });
  add_openapi_route(router_);
  add_manual_routes(router_);
  if (services_.ui_enabled) add_ui_routes(router_);
}

}  // namespace dkron::api
