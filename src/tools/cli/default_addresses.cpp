#include "tools/cli/default_addresses.h"
#include "tools/cli/contexts.h"

#include <netdb.h>
#include <sys/socket.h>

#include <array>
#include <cstdlib>
#include <map>

#include "domain/config/address.h"
#include "lib/base/file.h"
#include "lib/net/tls/certificate_info.h"
#include "lib/net/tls/certificate_role.h"
#include "tools/cli/settings.h"

namespace dkron::cli {
namespace {

using ListenerSettings = std::map<std::string, std::string>;

constexpr const char* kLoopbackHost = "127.0.0.1";
constexpr std::uint16_t kDefaultHttpPort = 8080;
constexpr std::uint16_t kDefaultRpcPort = 6868;
constexpr std::size_t kCertificateLimitBytes = std::size_t{1024} * 1024;
constexpr std::array kListenerOptions{
    config::Option{"advertise-addr", config::Type::String, "", ""},
    config::Option{"bind-addr", config::Type::String, "", ""},
    config::Option{"cert-file", config::Type::String, "", ""},
    config::Option{"disable-http-tls", config::Type::Bool, "", ""},
    config::Option{"http-addr", config::Type::String, "", ""},
    config::Option{"http-cert-file", config::Type::String, "", ""},
    config::Option{"rpc-port", config::Type::String, "", ""}};

// Empty without a file. An unreadable one is reported when the credentials are read from it.
ListenerSettings read_listener_settings(const config::Flags& flags) {
  auto sources = process_settings();
  if (!sources) return {};
  sources->flags = flags;
  const Path managed = credentials_directory(*sources);
  if (managed.empty() && !has_config_file(flags)) return {};
  auto settings = config::load_values(*sources, kListenerOptions);
  if (!settings) return {};
  std::string& certificate = settings->at("cert-file");
  if (!managed.empty()) certificate = managed / config::ManagedCredentials::kCertificateFile;
  if (!settings->at("http-cert-file").empty()) certificate = settings->at("http-cert-file");
  return *settings;
}

bool is_own_host(const std::string& host) {
  addrinfo* found = nullptr;
  if (host.empty() || ::getaddrinfo(host.c_str(), "0", nullptr, &found) != 0) return false;
  const UniqueFd probe(::socket(found->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  const bool can_bind = ::bind(probe.get(), found->ai_addr, found->ai_addrlen) == 0;
  ::freeaddrinfo(found);
  return can_bind;
}

// The host is empty unless the setting names one address of this machine.
config::HostPort own_endpoint(const std::string& setting, std::uint16_t default_port = 0) {
  auto endpoint =
      config::split_host_port(config::render_address(setting).value_or(""), default_port)
          .value_or(config::HostPort());
  if (endpoint.host == "0.0.0.0" || endpoint.host == "::" || !is_own_host(endpoint.host))
    endpoint.host.clear();
  if (endpoint.port == 0) endpoint.port = default_port;
  return endpoint;
}

// A certificate from `dkron tls` is valid for loopback, but one from another CA may not be.
std::string certified_host(const ListenerSettings& settings) {
  const std::string pem = read_file(settings.at("cert-file"), kCertificateLimitBytes).value_or("");
  for (const std::string& host : {std::string(kLoopbackHost), std::string("localhost"),
                                  own_endpoint(settings.at("advertise-addr")).host,
                                  own_endpoint(settings.at("bind-addr")).host, config::private_ip(),
                                  net::holder_of(pem).name}) {
    if (!host.empty() && net::check_node(pem, {host}) && is_own_host(host)) return host;
  }
  if (const auto info = net::inspect_certificate(pem)) {
    for (const std::string& host : info->hosts) {
      if (is_own_host(host)) return host;
    }
  }
  return kLoopbackHost;
}

}  // namespace

std::string api_address_variable() {
  const char* value = std::getenv("DKRON_API_ADDR");
  return value == nullptr ? "" : value;
}

bool uses_context(const config::Flags& flags) {
  return !flags.has("api-addr") && api_address_variable().empty() && !has_config_file(flags) &&
         !current_context_name().empty();
}

Result<std::string> selected_api_address(const config::Flags& flags) {
  if (!uses_context(flags)) return api_address_variable();
  return read_context(current_context_name()).transform([](const ClusterContext& context) {
    return context.addresses;
  });
}

std::string local_api_address(const config::Flags& flags) {
  ListenerSettings settings = read_listener_settings(flags);
  const bool uses_tls =
      !settings["cert-file"].empty() && !config::read_bool(settings["disable-http-tls"]);
  config::HostPort http = own_endpoint(settings["http-addr"], kDefaultHttpPort);
  if (http.host.empty()) http.host = uses_tls ? certified_host(settings) : kLoopbackHost;
  return (uses_tls ? "https://" : "http://") + config::join_host_port(http.host, http.port);
}

std::vector<std::string> local_rpc_addresses(const config::Flags& flags) {
  ListenerSettings settings = read_listener_settings(flags);
  const std::uint16_t port = own_endpoint(":" + settings["rpc-port"], kDefaultRpcPort).port;
  const std::string host = own_endpoint(settings["bind-addr"]).host;
  if (!host.empty()) return {config::join_host_port(host, port)};
  return {"{{ GetPrivateIP }}:" + std::to_string(port),
          config::join_host_port(kLoopbackHost, port)};
}

}  // namespace dkron::cli
