// Recovery of running servers, and what to do about fenced ones
// (docs/operations/outage-recovery.md). None of these routes needs a leader, except the last.
#include <algorithm>
#include <boost/json.hpp>

#include "coordination/recover/online/coordinator.h"
#include "domain/model/rows.h"
#include "lib/base/text/json_writer.h"
#include "roles/api/cluster/body_fields.h"
#include "roles/api/cluster/routes.h"

namespace dkron::api {
namespace {

using recover::Coordinator;

Result<recover::PlanOptions> read_plan_options(const boost::json::object& fields) {
  DK_ASSIGN(const auto ignore_backup, read_bool_field(fields, "ignore_backup"));
  DK_ASSIGN(const auto stated, read_text_field(fields, "stopped_at"));
  const auto stopped_at = parse_rfc3339(stated);
  if (fields.contains("stopped_at") && !stopped_at)
    return invalid("stopped_at must be an RFC 3339 time, such as 2027-01-04T09:30:00Z");
  return recover::PlanOptions{.up_to = std::nullopt,
                              .ignore_backup = ignore_backup.value_or(false),
                              .stopped_at = stopped_at.value_or(Instant())};
}

Result<Coordinator::Confirmation> read_confirmation(const Exchange& exchange) {
  DK_TRY(check_no_parameters(exchange));
  const auto fields = read_fields(exchange, {"id", "paused", "ignore_backup", "stopped_at"});
  if (!fields) return fail(fields.error());
  auto id = read_text_field(*fields, "id");
  if (!id) return fail(id.error());
  DK_ASSIGN(const auto is_paused, read_bool_field(*fields, "paused"));
  DK_ASSIGN(const auto options, read_plan_options(*fields));
  return Coordinator::Confirmation{std::move(*id), is_paused,
                                   state::caller_text(caller_of(exchange)), options};
}

Result<std::vector<std::string>> read_object_ids(const boost::json::object& fields) {
  std::vector<std::string> ids;
  for (const auto& [field, prefix] : {std::pair("jobs", "jobs/"), std::pair("objects", "")}) {
    if (!fields.contains(field)) continue;
    const auto names = boost::json::try_value_to<std::vector<std::string>>(fields.at(field));
    if (!names) return invalid(std::string(field) + " must be a list of names");
    for (const std::string& name : *names) ids.push_back(prefix + name);
  }
  if (!ids.empty() && ids.size() <= recover::kDiffLimit) return ids;
  return invalid("jobs and objects must together have 1 to " + std::to_string(recover::kDiffLimit) +
                 " names");
}

Coordinator::OnPlan respond_with_plan(const ExchangePtr& exchange) {
  return on_success(
      exchange, [](const recover::OnlinePlan& plan) { return Response::json(200, to_json(plan)); });
}

Coordinator::OnServer respond_with_server(const ExchangePtr& exchange) {
  return on_success(exchange, [exchange](const std::string& server) {
    exchange->audit().target = server;
    return Response::json(200, JsonWriter::object().field("server", server).take());
  });
}

Reply post_plan(Coordinator& coordinator, const ExchangePtr& exchange) {
  DK_ASSIGN(const auto fields, read_fields(*exchange, {"ignore_backup", "stopped_at"}));
  DK_ASSIGN(const auto options, read_plan_options(fields));
  exchange->audit().set_changed(false);
  coordinator.plan(options, respond_with_plan(exchange));
  return Response::later();
}

Reply post_apply(Coordinator& coordinator, const ExchangePtr& exchange) {
  DK_ASSIGN(auto confirmation, read_confirmation(*exchange));
  exchange->audit().target = confirmation.plan_id;
  coordinator.apply(std::move(confirmation), respond_with_plan(exchange));
  return Response::later();
}

Reply get_diff(Coordinator& coordinator, const ExchangePtr& exchange) {
  coordinator.diff(std::string(exchange->query("server")),
                   on_success(exchange, [](const recover::StateDiff& diff) {
                     return Response::json(200, to_json(diff));
                   }));
  return Response::later();
}

Reply post_merge(Coordinator& coordinator, const ExchangePtr& exchange) {
  DK_ASSIGN(const auto fields, read_fields(*exchange, {"server", "jobs", "objects"}));
  DK_ASSIGN(const auto server, read_text_field(fields, "server"));
  DK_ASSIGN(auto ids, read_object_ids(fields));
  exchange->audit().detail = "objects to merge";
  exchange->audit().names = ids;
  coordinator.merge(server, std::move(ids), respond_with_server(exchange));
  return Response::later();
}

Reply post_rejoin(Coordinator& coordinator, const ExchangePtr& exchange) {
  DK_ASSIGN(const auto fields, read_fields(*exchange, {"server"}));
  DK_ASSIGN(const auto server, read_text_field(fields, "server"));
  coordinator.rejoin(server, respond_with_server(exchange));
  return Response::later();
}

Reply get_recovery(Coordinator& coordinator, const ExchangePtr&) {
  const rpc::Standing own = coordinator.standing();
  auto json = JsonWriter::object();
  json.field("node", own.node_name).field("recovery_epoch", std::to_string(own.recovery_epoch));
  json.field("has_leader", own.has_leader).field("fenced", own.fenced_by != 0);
  json.key("fenced_by").begin_array();
  if (own.fenced_by != 0) {
    for (const raft::Server& server : own.servers)
      json.begin_object().field("name", server.node_name).field("address", server.address).end();
  }
  json.end().key("fenced_servers").begin_array();
  for (const store::FencedServer& server : coordinator.fenced_servers()) {
    json.begin_object().field("name", server.name()).field("address", server.address());
    json.field("since", model::get_time(server.since())).end();
  }
  json.end().field("secret_keys", coordinator.secret_keys());
  return Response::json(200, json.field("last_error", coordinator.last_error()).take());
}

Reply forget_fenced_server(const Services& services, const ExchangePtr& exchange) {
  store::SetFencedServerCommand command;
  command.mutable_server()->set_name(exchange->parameter(0));
  command.set_forget(true);
  return submit_write(services, exchange,
                      write_of(*exchange, state::Kind::SetFencedServer, command), empty_object);
}

}  // namespace

void add_online_recovery_routes(Router& router, const Services& services) {
  const auto add = [&router, &services](net::Method method, const std::string& path, auto handler) {
    const auto serve = [&services, handler](const ExchangePtr& exchange) -> Reply {
      if (services.recovery != nullptr) return handler(*services.recovery, exchange);
      return fail(ErrorCode::Conflict, "this server is recovering from a raft/peers.json file");
    };
    const auto kind =
        method == net::Method::Get ? auth::AuditKind::Read : auth::AuditKind::Recovery;
    router.add(method, path, auth::kAdmin, serve, {.audit_kind = kind});
  };
  add(net::Method::Get, "/v1/recovery", get_recovery);
  add(net::Method::Post, "/v1/recovery/plan", post_plan);
  add(net::Method::Post, "/v1/recovery/apply", post_apply);
  add(net::Method::Get, "/v1/recovery/diff", get_diff);
  add(net::Method::Post, "/v1/recovery/merge", post_merge);
  add(net::Method::Post, "/v1/recovery/rejoin", post_rejoin);
  router.add(net::Method::Delete, "/v1/recovery/fenced/:name", auth::kAdmin,
             loop_handler(services, forget_fenced_server),
             {.audit_kind = auth::AuditKind::Recovery});
}

}  // namespace dkron::api
