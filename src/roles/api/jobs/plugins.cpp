// The plugins of this server, and the state of their processes.
#include "extensions/plugin/host.h"
#include "lib/base/text/json_writer.h"
#include "roles/api/jobs/routes.h"

namespace dkron::api {
namespace {

void write_plugin(JsonWriter& json, const plugin::Plugin& plugin) {
  const plugin::Status status = plugin.status();
  json.begin_object().field("name", plugin.file().name);
  json.field("kind", to_string(plugin.file().kind)).field("path", plugin.file().path.string());
  json.field("state", to_string(status.state)).field("pid", status.pid);
  json.field("failures", status.failures).field("last_error", status.last_error).end();
}

Reply get_plugins(const Services& services, const ExchangePtr&) {
  auto json = JsonWriter::array();
  if (services.plugins != nullptr) {
    for (const auto& plugin : services.plugins->plugins()) write_plugin(json, *plugin);
  }
  return Response::json(200, json.take());
}

}  // namespace

void add_plugin_routes(Router& router, const Services& services) {
  router.add(net::Method::Get, "/v1/plugins", auth::kByPath, loop_handler(services, get_plugins));
}

}  // namespace dkron::api
