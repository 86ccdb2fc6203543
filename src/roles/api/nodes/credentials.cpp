// /v1/nodes and /v1/credentials: the node registry, key rotation and the recovery kit.
#include <algorithm>
#include <boost/json.hpp>

#include "core/state/typed_rows.h"
#include "lib/base/error_detail.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/try.h"
#include "roles/api/json_fields.h"
#include "roles/api/nodes/routes.h"
#include "roles/api/routes.h"

namespace dkron::api {
namespace {

Reply list_registered_nodes(const Services& services, const ExchangePtr& exchange) {
  return on_worker(services, exchange, [&services](const ExchangePtr&) -> Reply {
    DK_ASSIGN(const auto nodes, state::list_messages<store::RegisteredNode>(services.store.reader(),
                                                                            state::kNodeRows));
    auto list = JsonWriter::array();
    for (const store::RegisteredNode& node : nodes) {
      JsonWriter json = grant_json(node.identity());
      json.field("name", node.identity().name());
      json.field("key", node.keys().empty() ? "" : *node.keys().rbegin());
      json.field("joined_at", unix_time_text(node.joined_at()));
      json.field("certificate_expires_at", unix_time_text(node.expires_at()));
      list.value(RawJson{json.take()});
    }
    return Response::json(200, list.take());
  });
}

Reply remove_registered_node(const Services& services, const ExchangePtr& exchange) {
  const std::string& name = exchange->parameter(0);
  const store::RegisteredNode* node = services.authority->services().registry.find(name);
  const std::string role = node == nullptr ? "" : state::role_of(node->identity());
  const auto report = [exchange, name, role](const std::string& warning) {
    exchange->audit().detail = role + " removed";
    auto json = JsonWriter::object();
    json.field("name", name).field("role", role).field_if_set("warning", warning);
    return Response::json(warning.empty() ? 200 : 202, json.take());
  };
  services.authority->remove_node(name, caller_options(*exchange), on_success(exchange, report));
  return Response::later();
}

Reply show_credentials(const Services& services, const ExchangePtr&) {
  const trust::View& view = services.authority->view();
  const store::KeySet& set = view.keys();
  auto json = JsonWriter::object();
  json.field("ca_certificates", trust::trusted_text(set));
  json.field("cert_lifetime", format_duration(seconds(view.state.lifetime_s())));
  json.key("recovery_kit").begin_object().field("id", trust::kit_id(set));
  json.field("confirmed", trust::is_kit_confirmed(set)).end();
  json.field("waiting_for", services.authority->waiting_for()).key("keys").begin_object();
  for (const auto kind : trust::kKeyKinds) {
    const trust::Key& key = trust::newest_key(set, kind);
    const auto stage = trust::is_rotating(set, kind) ? key.stage() : trust::Key::SOLE;
    json.key(trust::kKindNames.at(static_cast<std::size_t>(kind)))
        .begin_object()
        .field("id", key.id());
    json.field("stage", trust::kStageNames.at(static_cast<std::size_t>(stage))).end();
  }
  return Response::json(200, json.take());
}

trust::OnDone show_credentials_when_done(const Services& services, const ExchangePtr& exchange) {
  return on_success(exchange, [&services, exchange, before = services.authority->view().digest] {
    exchange->audit().set_changed(services.authority->view().digest != before);
    return show_credentials(services, exchange);
  });
}

Reply rotate_cluster_key(const Services& services, const ExchangePtr& exchange) {
  for (const auto kind : trust::kKeyKinds) {
    if (exchange->parameter(0) != trust::kKindNames.at(static_cast<std::size_t>(kind))) continue;
    const auto stage = exchange->flag("prepare") ? trust::Key::PREPARED : trust::Key::INSTALLED;
    exchange->audit().detail = stage == trust::Key::PREPARED ? "prepare only" : "full rotation";
    services.authority->rotate(kind, stage, show_credentials_when_done(services, exchange));
    return Response::later();
  }
  return invalid("the key to rotate must be ca, gossip-key or secrets-key");
}

Reply confirm_recovery_kit(const Services& services, const ExchangePtr& exchange) {
  DK_ASSIGN(const auto fields, read_json_fields(exchange->request().body, {"id"}));
  DK_ASSIGN(const auto id, string_field(fields, "id"));
  if (id.empty()) return invalid("the id of the recovery kit is required");
  exchange->audit().target = id;
  services.authority->confirm_kit(id, show_credentials_when_done(services, exchange));
  return Response::later();
}

}  // namespace

JsonWriter grant_json(const store::NodeIdentity& identity) {
  auto json = JsonWriter::object();
  json.field("role", state::role_of(identity)).field("tags", RawJson{granted_tags_json(identity)});
  return json;
}

std::string granted_tags_json(const store::NodeIdentity& identity) {
  const std::map<std::string, std::string> tags(identity.tags().begin(), identity.tags().end());
  // Audit records quote it, so it must not have JsonWriter's escapes for HTML.
  return boost::json::serialize(boost::json::value_from(tags));
}

void add_managed_route(Router& router, const Services& services, net::Method method,
                       const std::string& pattern, Handler handler) {
  const auto handle = [&services, handler](const ExchangePtr& exchange) -> Reply {
    if (services.authority != nullptr) return handler(services, exchange);
    if (services.vault == nullptr) {
      return fail(ErrorCode::Unavailable, "this server is fenced or recovering; use another one",
                  ErrorDetail::Fenced);
    }
    return fail(ErrorCode::Conflict,
                "this server has no managed credentials. Create a cluster with `dkron init`, "
                "or set credentials-dir to adopt them",
                ErrorDetail::NoManagedCredentials);
  };
  router.add(method, pattern, auth::kAdmin, handle);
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
