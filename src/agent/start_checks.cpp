#include "agent/start_checks.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "agent/credentials/startup.h"
#include "agent/directories/job_directory.h"
#include "agent/node_security.h"
#include "agent/recovery/stored_node.h"
#include "agent/secret_store.h"
#include "coordination/recover/formats.h"
#include "coordination/rpc/trace_exporter.h"
#include "domain/config/interfaces.h"
#include "lib/base/try.h"
#include "lib/net/loop.h"
#include "lib/net/tls/certificate_check.h"
#include "lib/net/tls/tls.h"
#include "lib/telemetry/statsd.h"
#include "lib/telemetry/statsd_socket.h"

namespace dkron::agent {
namespace {

Result<void> check_certificate_files(const config::Config& config,
                                     std::vector<std::string>* warnings) {
  if (!config.http_certificate.empty())
    DK_TRY(net::Tls::open({config.http_certificate, config.http_key, {}, {}}));
  if (config.credentials.is_on()) return check_credentials(config);
  if (!config.tls.is_on()) return {};
  const auto tls = net::Tls::open(node_tls_files(config));
  if (!tls) return fail(tls.error());
  if (auto fault = net::find_certificate_fault((*tls)->texts()))
    warnings->push_back(std::move(*fault));
  return {};
}

// These files are first used after the start, or at the first login.
Result<void> check_security_files(const config::Config& config) {
  std::error_code error;
  for (const auto& [setting, file] : {std::pair("oidc-ca-file", Path(config.login.oidc.ca_file)),
                                      std::pair("jwt-ca-file", Path(config.login.jwt.ca_file))}) {
    if (!file.empty() && !std::filesystem::is_regular_file(file, error))
      return invalid(
          fmt::format("config: cannot use {}: {} is not a file", setting, file.string()));
  }
  const Path directory = Path(config.security.audit_file).parent_path();
  if (directory.empty() || std::filesystem::is_directory(directory, error) ||
      error == std::errc::permission_denied ||
      (directory / "").lexically_normal() == (config.data_dir / "").lexically_normal())
    return {};
  return invalid("config: cannot use audit-file: " + directory.string() + " is not a directory");
}

// Permissions are not checked, because the service usually runs as another user.
Result<void> check_data_path(const Path& directory) {
  std::error_code error;
  for (Path path = directory; path.has_relative_path(); path = path.parent_path()) {
    if (std::filesystem::exists(std::filesystem::symlink_status(path, error)) &&
        !std::filesystem::is_directory(path, error) && error != std::errc::permission_denied)
      return invalid("config: cannot use data-dir: " + path.string() + " is not a directory");
  }
  return recover::check_formats(directory);
}

bool is_wildcard_host(const std::string& host) {
  return host.empty() || host == "0.0.0.0" || host == "::";
}

Result<void> check_listener_ports(const config::Config& config, const Addresses& addresses) {
  const auto conflict = [](const std::string& settings) {
    return invalid("config: " + settings + " use the same port; change one of them");
  };
  const auto& [http_host, http_port] = addresses.http;
  if (config.rpc_port != 0 && config.rpc_port == addresses.bind.port)
    return conflict("bind-addr and rpc-port");
  const bool shares_host = is_wildcard_host(http_host) || is_wildcard_host(addresses.bind.host) ||
                           http_host == addresses.bind.host;
  if (!config.server || !shares_host || http_port == 0) return {};
  if (http_port == config.rpc_port) return conflict("http-addr and rpc-port");
  if (http_port == addresses.bind.port) return conflict("http-addr and bind-addr");
  return {};
}

// Only a warning, because the file may be meant for another machine.
void check_listener_host(const std::string& setting, const std::string& host,
                         std::vector<std::string>* warnings) {
  const auto ip = config::IpAddress::parse(host);
  if (!ip || is_wildcard_host(host) || host.starts_with("127.")) return;
  if (std::ranges::contains(config::interface_addresses(), *ip, &config::InterfaceAddress::ip))
    return;
  warnings->push_back(setting + ": this machine does not have the address " + host +
                      ", so the node cannot start here");
}

Result<void> check_telemetry_targets(const config::Config& config) {
  if (!config.statsd.dog.empty() && !telemetry::is_unix_address(config.statsd.dog)) {
    telemetry::StatsdOptions options;
    options.address = config.statsd.dog;
    options.is_dog = true;
    if (const auto connected = telemetry::StatsdSink(std::move(options)).connect(); !connected)
      return invalid("dog-statsd-addr: " + connected.error().message);
  }
  if (config.otel_endpoint.empty()) return {};
  net::Loop loop;
  const auto traces = rpc::TraceExporter::make(loop, {config.otel_endpoint, config.node_name, ""});
  if (!traces) return fail(traces.error());
  return {};
}

}  // namespace

bool has_usable_files(const config::Config& config) {
  std::vector<std::string> warnings;
  return check_certificate_files(config, &warnings) && read_secrets_keys(config, &warnings) &&
         (!config.server || check_security_files(config)) && check_data_path(config.data_dir);
}

Result<void> check_start(const config::Config& config, const Addresses& addresses,
                         std::vector<std::string>* warnings) {
  check_listener_host("bind-addr", addresses.bind.host, warnings);
  if (config.server) check_listener_host("http-addr", addresses.http.host, warnings);
  auto checked = check_certificate_files(config, warnings);
  if (checked) checked = check_node_security(config, addresses);
  if (checked) checked = read_secrets_keys(config, warnings).transform([](const auto&) {});
  if (checked && config.server) checked = check_security_files(config);
  if (checked) checked = check_data_path(config.data_dir);
  if (checked) checked = check_safe_defaults(config, addresses);
  if (checked) checked = check_job_directory(config);
  if (checked) checked = check_stored_node(config, warnings);
  if (checked) checked = check_listener_ports(config, addresses);
  if (checked) checked = check_telemetry_targets(config);
  return checked;
}

}  // namespace dkron::agent
