// What this server holds, for `dkron recover plan`, and the recoveries that the state went through.
//
// Both answer without a leader. The original has neither.
#include "coordination/recover/full_report.h"
#include "coordination/recover/online/coordinator.h"
#include "coordination/recover/report.h"
#include "core/state/views.h"
#include "domain/model/jobs/job_json.h"
#include "domain/model/rows.h"
#include "roles/api/cluster/routes.h"

namespace dkron::api {
namespace {

void append_recovery(std::string* body, const store::Recovery& recovery) {
  *body += '{';
  model::append_json_member(body, "at", format_rfc3339(model::get_time(recovery.at())));
  model::append_json_member(body, "way", recovery.way());
  model::append_json_member(body, "by", recovery.by());
  model::append_json_member(body, "node", recovery.node());
  model::append_json_member(body, "epoch", std::to_string(recovery.epoch()));
  const std::pair<const char*, std::uint64_t> numbers[] = {
      {"last_term", recovery.last_term()},
      {"last_index", recovery.last_index()},
      {"certain_index", recovery.certain_index()},
      {"kept_index", recovery.kept_index()}};
  for (const auto& [name, number] : numbers) {
    *body += ",\"" + std::string(name) + "\":" + std::to_string(number);
  }
  model::append_texts(&body->append(R"(,"old_voters":)"), recovery.old_voters());
  model::append_texts(&body->append(R"(,"new_voters":)"), recovery.new_voters());
  model::append_json_member(body, "text", state::describe(recovery));
  *body += '}';
}

void get_recovery_report(const Services& services, const ExchangePtr& exchange) {
  std::optional<std::vector<std::string>> keys;
  if (services.recovery != nullptr) keys = services.recovery->secret_keys();
  on_worker(services, exchange,
            [&services, keys,
             has_leader = !services.status.health().leader.empty()](const ExchangePtr& e) {
              auto found = recover::report_on_server(services.store, services.data_directory,
                                                     services.clock.wall());
              if (!found) return e->error(found.error());
              found->has_leader = has_leader;
              found->secret_keys = keys;
              e->json(200, recover::to_json(*found));
            });
}

void get_recoveries(const Services& services, const ExchangePtr& exchange) {
  const auto recoveries = state::read_recoveries(services.store.reader());
  if (!recoveries) return exchange->error(recoveries.error());
  std::string body = "[";
  for (const store::Recovery& recovery : recoveries->list()) {
    if (body.back() != '[') body += ',';
    append_recovery(&body, recovery);
  }
  exchange->json(200, body + "]");
}

}  // namespace

void add_recovery_routes(Router& router, const Services& services) {
  router.add(net::Method::Get, "/v1/recovery/report", auth::kAdmin,
             loop_handler(services, get_recovery_report));
  router.add(net::Method::Get, "/v1/recoveries", auth::kByPath,
             worker_handler(services, get_recoveries));
}

}  // namespace dkron::api
