// Recovery of running servers, and what to do about fenced ones
// (docs/operations/outage-recovery.md). None of these routes needs a leader, except the last.
#include <algorithm>
#include <boost/json.hpp>

#include "coordination/recover/online/coordinator.h"
#include "domain/model/rows.h"
#include "roles/api/cluster/body_fields.h"
#include "roles/api/cluster/routes.h"

namespace dkron::api {
namespace {

using recover::Coordinator;

Result<Coordinator::Confirmation> read_confirmation(const Exchange& exchange) {
  DK_TRY(check_no_parameters(exchange));
  const auto fields = read_fields(exchange, {"id", "paused", "ignore_backup"});
  if (!fields) return fail(fields.error());
  auto id = read_text_field(*fields, "id");
  if (!id) return fail(id.error());
  DK_ASSIGN(const auto is_paused, read_bool_field(*fields, "paused"));
  DK_ASSIGN(const auto ignore_backup, read_bool_field(*fields, "ignore_backup"));
  return Coordinator::Confirmation{std::move(*id), is_paused,
                                   state::caller_text(caller_of(exchange)),
                                   ignore_backup.value_or(false)};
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
  return [exchange](const Result<recover::OnlinePlan>& plan) {
    if (!plan) return exchange->error(plan.error());
    exchange->json(200, to_json(*plan));
  };
}

Coordinator::OnServer respond_with_server(const ExchangePtr& exchange) {
  return [exchange](const Result<std::string>& server) {
    if (!server) return exchange->error(server.error());
    exchange->audit().target = *server;
    exchange->json(200, boost::json::serialize(boost::json::object{{"server", *server}}));
  };
}

void post_plan(Coordinator& coordinator, const ExchangePtr& exchange) {
  const auto fields = read_fields(*exchange, {"ignore_backup"});
  if (!fields) return exchange->error(fields.error());
  const auto ignore_backup = read_bool_field(*fields, "ignore_backup");
  if (!ignore_backup) return exchange->error(ignore_backup.error());
  exchange->audit().set_changed(false);
  coordinator.plan(ignore_backup->value_or(false), respond_with_plan(exchange));
}

void post_apply(Coordinator& coordinator, const ExchangePtr& exchange) {
  auto confirmation = read_confirmation(*exchange);
  if (!confirmation) return exchange->error(confirmation.error());
  exchange->audit().target = confirmation->plan_id;
  coordinator.apply(std::move(*confirmation), respond_with_plan(exchange));
}

void get_diff(Coordinator& coordinator, const ExchangePtr& exchange) {
  coordinator.diff(std::string(exchange->query("server")),
                   [exchange](const Result<recover::StateDiff>& diff) {
                     if (!diff) return exchange->error(diff.error());
                     exchange->json(200, to_json(*diff));
                   });
}

void post_merge(Coordinator& coordinator, const ExchangePtr& exchange) {
  const auto fields = read_fields(*exchange, {"server", "jobs", "objects"});
  if (!fields) return exchange->error(fields.error());
  const auto server = read_text_field(*fields, "server");
  if (!server) return exchange->error(server.error());
  auto ids = read_object_ids(*fields);
  if (!ids) return exchange->error(ids.error());
  exchange->audit().detail = "objects to merge";
  exchange->audit().names = *ids;
  coordinator.merge(*server, std::move(*ids), respond_with_server(exchange));
}

void post_rejoin(Coordinator& coordinator, const ExchangePtr& exchange) {
  const auto fields = read_fields(*exchange, {"server"});
  if (!fields) return exchange->error(fields.error());
  const auto server = read_text_field(*fields, "server");
  if (!server) return exchange->error(server.error());
  coordinator.rejoin(*server, respond_with_server(exchange));
}

void get_recovery(Coordinator& coordinator, const ExchangePtr& exchange) {
  const rpc::Standing own = coordinator.standing();
  boost::json::array fenced_servers;
  for (const store::FencedServer& server : coordinator.fenced_servers()) {
    fenced_servers.push_back({{"name", server.name()},
                              {"address", server.address()},
                              {"since", format_rfc3339(model::get_time(server.since()))}});
  }
  boost::json::array fenced_by;
  if (own.fenced_by != 0) {
    for (const raft::Server& server : own.servers)
      fenced_by.push_back({{"name", server.node_name}, {"address", server.address}});
  }
  exchange->json(200, boost::json::serialize(boost::json::object{
                          {"node", own.node_name},
                          {"recovery_epoch", std::to_string(own.recovery_epoch)},
                          {"has_leader", own.has_leader},
                          {"fenced", own.fenced_by != 0},
                          {"fenced_by", std::move(fenced_by)},
                          {"fenced_servers", std::move(fenced_servers)},
                          {"secret_keys", boost::json::value_from(coordinator.secret_keys())},
                          {"last_error", coordinator.last_error()}}));
}

void forget_fenced_server(state::Control& control, const ExchangePtr& exchange) {
  store::SetFencedServerCommand command;
  command.mutable_server()->set_name(exchange->parameter(0));
  command.set_forget(true);
  control.submit(write_of(*exchange, state::Kind::SetFencedServer, command),
                 [exchange](const Result<std::string>& written) {
                   if (!written) return exchange->error(written.error());
                   exchange->json(200, "{}");
                 });
}

}  // namespace

void add_online_recovery_routes(Router& router, const Services& services) {
  const auto add = [&router, &services](net::Method method, const std::string& path, auto handler) {
    const auto serve = [&services, handler](const ExchangePtr& exchange) {
      if (services.recovery != nullptr) return handler(*services.recovery, exchange);
      exchange->error(409, "this server is recovering from a raft/peers.json file");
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
             [&services](const ExchangePtr& e) { forget_fenced_server(services.control, e); },
             {.audit_kind = auth::AuditKind::Recovery});
}

}  // namespace dkron::api
