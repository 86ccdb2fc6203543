// The plugins of this server, and the state of their processes.
#include <boost/json.hpp>

#include "domain/model/unicode.h"
#include "extensions/plugin/host.h"
#include "roles/api/jobs/routes.h"

namespace dkron::api {
namespace {

boost::json::object describe_plugin(const plugin::Plugin& plugin) {
  const plugin::Status status = plugin.status();
  return {{"name", model::to_valid_utf8(plugin.file().name)},
          {"kind", to_string(plugin.file().kind)},
          {"path", model::to_valid_utf8(plugin.file().path.string())},
          {"state", to_string(status.state)},
          {"pid", status.pid},
          {"failures", status.failures},
          {"last_error", model::to_valid_utf8(status.last_error)}};
}

void get_plugins(const Services& services, const ExchangePtr& exchange) {
  boost::json::array all;
  if (services.plugins != nullptr) {
    for (const auto& plugin : services.plugins->plugins()) all.push_back(describe_plugin(*plugin));
  }
  exchange->json(200, boost::json::serialize(all));
}

}  // namespace

void add_plugin_routes(Router& router, const Services& services) {
  router.add(net::Method::Get, "/v1/plugins", auth::kByPath, loop_handler(services, get_plugins));
}

}  // namespace dkron::api
