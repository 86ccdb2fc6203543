// The Raft configuration and the gossip pool: listing and removing servers and nodes, and
// transferring leadership. Any server accepts these requests and forwards them to the leader.
//
// Dkron differs: Dkron 4 offers these only over gRPC, apart from POST /v1/leave.
#include <initializer_list>

#include "lib/base/text/go_text.h"
#include "lib/base/try.h"
#include "roles/api/cluster/routes.h"

namespace dkron::api {
namespace {

// These requests change the cluster, so a misspelled or misplaced option must not be ignored.
Result<void> check_only_parameter(const Exchange& exchange, const std::string& allowed) {
  std::size_t count = 0;
  for (const net::QueryParameter& parameter : exchange.request().query) {
    if (parameter.name == "pretty") continue;
    if (parameter.name != allowed) {
      return invalid("unknown query parameter " + go::quote(parameter.name) +
                     ": this request takes only " + allowed);
    }
    if (++count > 1) return invalid("the query parameter " + allowed + " is given more than once");
  }
  const std::string_view body = go::trim_space(exchange.request().body);
  if (body.empty() || body == "{}") return {};
  return invalid("this request takes no body: pass " + allowed + " as a query parameter");
}

Result<bool> read_force(Exchange& exchange) {
  if (exchange.flag("force")) exchange.audit().detail = "forced";
  const std::string_view value = exchange.query("force");
  for (const std::string_view known : {"", "true", "1", "false", "0"}) {
    if (value == known) return exchange.flag("force");
  }
  return invalid("invalid value " + go::quote(value) + " for force: use true or false");
}

Result<bool> read_only_force(Exchange& exchange) {
  if (auto checked = check_only_parameter(exchange, "force"); !checked)
    return fail(checked.error());
  return read_force(exchange);
}

Reply remove_peer(const Services& services, const ExchangePtr& exchange) {
  DK_ASSIGN(const auto force, read_only_force(*exchange));
  services.cluster.remove_peer(exchange->parameter(0), force, respond_when_done(exchange));
  return Response::later();
}

Reply remove_member(const Services& services, const ExchangePtr& exchange) {
  DK_ASSIGN(const auto force, read_only_force(*exchange));
  services.cluster.remove_failed_node(exchange->parameter(0), force, respond_when_done(exchange));
  return Response::later();
}

Reply transfer_leadership(const Services& services, const ExchangePtr& exchange) {
  DK_TRY(check_only_parameter(*exchange, "to"));
  exchange->audit().target = exchange->query("to");
  services.cluster.transfer_leadership(std::string(exchange->query("to")),
                                       respond_when_done(exchange));
  return Response::later();
}

// Existing clients may send any parameter, so only one that names another node is refused.
Reply leave_cluster(const Services& services, const ExchangePtr& exchange) {
  if (exchange->has_query("node") || exchange->has_query("name")) {
    return invalid(
        "this request removes the server that receives it and takes no node "
        "name. To remove a failed node, use DELETE /v1/members/NAME");
  }
  DK_ASSIGN(const auto force, read_force(*exchange));
  exchange->audit().target = services.node_name;
  services.cluster.leave(force, respond_when_done(exchange));
  return Response::later();
}

}  // namespace

void add_peer_routes(Router& router, const Services& services) {
  constexpr auth::Rule kChange = auth::with_current_token(auth::kByPath);
  router.add(
      net::Method::Get, "/v1/peers", auth::kByPath, [&services](const ExchangePtr& exchange) {
        services.cluster.peers(on_result(exchange, [](const model::RaftConfiguration& peers) {
          return Response::json(200, to_json(peers));
        }));
        return Response::later();
      });

  router.add(net::Method::Delete, "/v1/peers/:id", kChange, loop_handler(services, remove_peer));
  router.add(net::Method::Delete, "/v1/members/:name", kChange,
             loop_handler(services, remove_member));
  router.add(net::Method::Post, "/v1/leader/transfer", kChange,
             loop_handler(services, transfer_leadership));
  router.add(net::Method::Post, "/v1/leave", auth::kByPath, loop_handler(services, leave_cluster),
             {.target = services.node_name});
}

}  // namespace dkron::api
