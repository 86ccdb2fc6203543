#include "agent/api_listener.h"

#include "domain/config/address.h"
#include "lib/base/log.h"

namespace dkron::agent {

Result<std::unique_ptr<net::HttpServer>> listen_for_api(Core& core, api::Api& api) {
  net::HttpServerOptions options;
  const config::HostPort& address = core.addresses().http;
  options.host = address.host;
  options.port = address.port;
  options.tls = core.http_tls();
  options.body_limit = [&api](net::Method method, std::string_view path) {
    return api.body_limit(method, path);
  };
  auto http = net::HttpServer::listen(core.loop(), std::move(options),
                                      [&api](net::Request request, net::Responder responder) {
                                        api.handle(std::move(request), std::move(responder));
                                      });
  if (!http) {
    log::error("api: Error starting HTTP server", {{"error", http.error()}});
    return fail(http.error().code, "");
  }
  core.options().ports->http = (*http)->port();
  log::info("api: Running HTTP server",
            {{"address", config::join_host_port(address.host, (*http)->port())}});
  return http;
}

}  // namespace dkron::agent
