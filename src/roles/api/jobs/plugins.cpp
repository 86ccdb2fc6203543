// The plugins of this server, and the state of their processes.
#include <boost/json.hpp>

#include "domain/model/unicode.h"
#include "extensions/plugin/host.h"
#include "roles/api/api.h"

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

}  // namespace

void Api::add_plugin_routes() {
  router_.add(net::Method::Get, "/v1/plugins", auth::kByPath, [this](const ExchangePtr& exchange) {
    boost::json::array all;
    if (services_.plugins != nullptr) {
      for (const auto& plugin : services_.plugins->plugins())
        all.push_back(describe_plugin(*plugin));
    }
    exchange->json(200, boost::json::serialize(all));
  });
}

}  // namespace dkron::api
