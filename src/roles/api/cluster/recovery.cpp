// What this server holds, for `dkron recover plan`, and the recoveries that the state went through.
//
// Both answer without a leader. The original has neither.
#include "coordination/recover/full_report.h"
#include "coordination/recover/online/coordinator.h"
#include "coordination/recover/report.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/try.h"
#include "roles/api/cluster/routes.h"

namespace dkron::api {
namespace {

void write_recovery(JsonWriter& json, const store::Recovery& recovery) {
  json.begin_object().field("at", model::get_time(recovery.at())).field("way", recovery.way());
  json.field("by", recovery.by()).field("node", recovery.node());
  json.field("epoch", std::to_string(recovery.epoch()));
  json.field("last_term", recovery.last_term()).field("last_index", recovery.last_index());
  json.field("certain_index", recovery.certain_index()).field("kept_index", recovery.kept_index());
  json.field("old_voters", recovery.old_voters()).field("new_voters", recovery.new_voters());
  json.field("text", state::describe(recovery)).end();
}

Reply get_recovery_report(const Services& services, const ExchangePtr& exchange) {
  std::optional<std::vector<std::string>> keys;
  if (services.recovery != nullptr) keys = services.recovery->secret_keys();
  return on_worker(
      services, exchange,
      [&services, keys,
       has_leader = !services.status.health().leader.empty()](const ExchangePtr&) -> Reply {
        DK_ASSIGN(auto found, recover::report_on_server(services.store, services.data_directory,
                                                        services.clock.wall()));
        found.has_leader = has_leader;
        found.secret_keys = keys;
        return Response::json(200, recover::to_json(found));
      });
}

Reply get_recoveries(const Services& services, const ExchangePtr&) {
  DK_ASSIGN(const auto recoveries, state::read_recoveries(services.store.reader()));
  auto json = JsonWriter::array();
  for (const store::Recovery& recovery : recoveries.list()) {
    write_recovery(json, recovery);
  }
  return Response::json(200, json.take());
}

}  // namespace

void add_recovery_routes(Router& router, const Services& services) {
  router.add(net::Method::Get, "/v1/recovery/report", auth::kAdmin,
             loop_handler(services, get_recovery_report));
  router.add(net::Method::Get, "/v1/recoveries", auth::kByPath,
             worker_handler(services, get_recoveries));
}

}  // namespace dkron::api
