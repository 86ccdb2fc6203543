// /v1/nodes and /v1/credentials: the node registry, key rotation and the recovery kit.
#include <algorithm>

#include "core/state/typed_rows.h"
#include "roles/api/json_fields.h"
#include "roles/api/nodes/routes.h"
#include "roles/api/routes.h"

namespace dkron::api {
namespace {

void list_registered_nodes(const Services& services, const ExchangePtr& request) {
  on_worker(services, request, [&services](const ExchangePtr& exchange) {
    const auto nodes =
        state::list_messages<store::RegisteredNode>(services.store.reader(), state::kNodeRows);
    if (!nodes) return exchange->error(nodes.error());
    boost::json::array body;
    for (const store::RegisteredNode& node : *nodes) {
      boost::json::object json = grant_json(node.identity());
      json["name"] = node.identity().name();
      json["key"] = node.keys().empty() ? "" : *node.keys().rbegin();
      json["joined_at"] = unix_time_text(node.joined_at());
      json["certificate_expires_at"] = unix_time_text(node.expires_at());
      body.push_back(std::move(json));
    }
    exchange->json(200, boost::json::serialize(body));
  });
}

void remove_registered_node(const Services& services, const ExchangePtr& exchange) {
  const std::string& name = exchange->parameter(0);
  const store::RegisteredNode* node = services.authority->services().registry.find(name);
  const std::string role = node == nullptr ? "" : state::role_of(node->identity());
  services.authority->remove_node(
      name, caller_options(*exchange), [exchange, name, role](const Result<std::string>& warning) {
        if (!warning) return exchange->error(warning.error());
        exchange->audit().detail = role + " removed";
        boost::json::object body{{"name", name}, {"role", role}};
        if (!warning->empty()) body["warning"] = *warning;
        exchange->json(warning->empty() ? 200 : 202, boost::json::serialize(body));
      });
}

void show_credentials(const Services& services, const ExchangePtr& exchange) {
  const trust::View& view = services.authority->view();
  const store::KeySet& set = view.keys();
  boost::json::object keys;
  for (const auto kind : trust::kKeyKinds) {
    const trust::Key& key = trust::newest_key(set, kind);
    const auto stage = trust::is_rotating(set, kind) ? key.stage() : trust::Key::SOLE;
    keys[trust::kKindNames.at(kind)] =
        boost::json::object{{"id", key.id()}, {"stage", trust::kStageNames.at(stage)}};
  }
  const boost::json::object body{
      {"ca_certificates", trust::trusted_text(set)},
      {"cert_lifetime", format_duration(seconds(view.state.lifetime_s()))},
      {"recovery_kit", boost::json::object{{"id", trust::kit_id(set)},
                                           {"confirmed", trust::is_kit_confirmed(set)}}},
      {"waiting_for", boost::json::value_from(services.authority->waiting_for())},
      {"keys", std::move(keys)}};
  exchange->json(200, boost::json::serialize(body));
}

trust::OnDone show_credentials_when_done(const Services& services, const ExchangePtr& exchange) {
  return
      [&services, exchange, before = services.authority->view().digest](const Result<void>& done) {
        if (!done) return exchange->error(done.error());
        exchange->audit().set_changed(services.authority->view().digest != before);
        show_credentials(services, exchange);
      };
}

void rotate_cluster_key(const Services& services, const ExchangePtr& exchange) {
  for (const auto kind : trust::kKeyKinds) {
    if (exchange->parameter(0) != trust::kKindNames.at(kind)) continue;
    const auto stage = exchange->flag("prepare") ? trust::Key::PREPARED : trust::Key::INSTALLED;
    exchange->audit().detail = stage == trust::Key::PREPARED ? "prepare only" : "full rotation";
    return services.authority->rotate(kind, stage, show_credentials_when_done(services, exchange));
  }
  exchange->error(400, "the key to rotate must be ca, gossip-key or secrets-key");
}

void confirm_recovery_kit(const Services& services, const ExchangePtr& exchange) {
  const auto id =
      read_json_fields(exchange->request().body, {"id"}).and_then([](const JsonFields& fields) {
        return string_field(fields, "id");
      });
  if (!id) return exchange->error(id.error());
  if (id->empty()) return exchange->error(400, "the id of the recovery kit is required");
  exchange->audit().target = *id;
  services.authority->confirm_kit(*id, show_credentials_when_done(services, exchange));
}

}  // namespace

boost::json::object grant_json(const store::NodeIdentity& identity) {
  const std::map<std::string, std::string> tags(identity.tags().begin(), identity.tags().end());
  return {{"role", state::role_of(identity)}, {"tags", boost::json::value_from(tags)}};
}

void add_managed_route(Router& router, const Services& services, net::Method method,
                       const std::string& pattern, Handler handler) {
  router.add(method, pattern, auth::kAdmin, [&services, handler](const ExchangePtr& exchange) {
    if (services.authority != nullptr) return handler(services, exchange);
    if (services.vault == nullptr)
      return exchange->error(503, "this server is fenced or recovering; use another one");
    exchange->error(409,
                    "this server has no managed credentials. Create a cluster with `dkron init`, "
                    "or set credentials-dir to adopt them");
  });
}

void add_credential_routes(Router& router, const Services& services) {
  using enum net::Method;
  add_managed_route(router, services, Get, "/v1/nodes", list_registered_nodes);
  add_managed_route(router, services, Delete, "/v1/nodes/:name", remove_registered_node);
  add_managed_route(router, services, Get, "/v1/credentials", show_credentials);
  add_managed_route(router, services, Post, "/v1/credentials/rotate/:kind", rotate_cluster_key);
  add_managed_route(router, services, Post, "/v1/credentials/recovery-kit", confirm_recovery_kit);
  add_join_token_routes(router, services);
}

}  // namespace dkron::api
