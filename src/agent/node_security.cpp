#include "agent/node_security.h"

#include <optional>

#include "agent/directories/stored_facts.h"
#include "lib/base/text/go_text.h"
#include "lib/net/tls/certificate_role.h"

namespace dkron::agent {
namespace {

constexpr std::size_t kCertificateFileLimitBytes = std::size_t{1024} * 1024;

// Nullopt without TLS. An unreadable file is reported when TLS is set up.
std::optional<net::CertificateHolder> own_certificate(const config::Config& config) {
  if (!config.tls.is_on()) return std::nullopt;
  if (config.credentials.is_on())
    return {{config.server ? net::CertificateRole::Server : net::CertificateRole::Agent,
             config.node_name}};
  const auto text = read_file(config.tls.certificate, kCertificateFileLimitBytes);
  if (!text) return std::nullopt;
  return net::holder_of(*text);
}

struct Exposure {
  std::string what;
  std::string remedy;
};

std::vector<Exposure> find_exposures(const config::Config& config, const Addresses& addresses) {
  std::vector<Exposure> found;
  if (!config::authenticates_callers(config) || is_loopback_host(addresses.bind.host)) return found;
  if (!config.tls.is_on()) {
    found.push_back({"the RPC port has no TLS, so anyone who can reach it can run commands",
                     "Set cert-file, key-file and trusted-ca-file (see `dkron tls --help`)"});
  }
  if (!config.encrypts_gossip()) {
    found.push_back({"gossip is not encrypted, so anyone who can reach it can join the cluster",
                     "Set encrypt to the same output of `dkron keygen` on every node"});
  }
  return found;
}

std::string find_open_listener(const config::Config& config, const Addresses& addresses) {
  const auto describe = [](const std::string& setting, const std::string& host) {
    return setting + (host.empty() ? " stands for all addresses" : " is " + host);
  };
  if (!is_loopback_host(addresses.bind.host)) return describe("bind-addr", addresses.bind.host);
  if (config.server && !is_loopback_host(addresses.http.host))
    return describe("http-addr", addresses.http.host);
  // Something forwards that address to this node.
  if (!is_loopback_host(addresses.gossip.host))
    return describe("advertise-addr", addresses.gossip.host);
  return "";
}

Result<void> check_own_role(const config::Config& config) {
  const auto own = own_certificate(config);
  if (!own || own->role == net::CertificateRole::None || own->role == net::CertificateRole::Server)
    return {};
  const std::string advice = std::string(". Create one with `dkron tls cert create --") +
                             (config.server ? "server" : "agent") + " --node-name " +
                             config.node_name + "`";
  if (config.server || own->role == net::CertificateRole::Cli) {
    return invalid("config: the certificate in cert-file has the role " +
                   std::string(to_string(own->role)) + ", but this node is " +
                   (config.server ? "a server" : "an agent") + advice);
  }
  if (own->name == config.node_name) return {};
  return invalid("config: the certificate in cert-file is for the agent " + go::quote(own->name) +
                 ", so servers would refuse the results of " + go::quote(config.node_name) +
                 advice);
}

}  // namespace

net::TlsFiles node_tls_files(const config::Config& config) {
  const config::Tls& tls = config.tls;
  return {tls.certificate,           tls.key, tls.trusted, tls.revoked, tls.verify_clients,
          config.credentials.is_on()};
}

net::TlsFiles http_tls_files(const config::Config& config) {
  net::TlsFiles files = config.tls.verify_clients ? node_tls_files(config) : net::TlsFiles();
  files.certificate = config.http_certificate;
  files.key = config.http_key;
  return files;
}

config::Surroundings find_surroundings(const config::Config& config, const Addresses& addresses) {
  return {find_open_listener(config, addresses),
          config::must_not_serve_tokens(config) && has_stored_tokens(config.data_dir)};
}

Result<void> check_safe_defaults(const config::Config& config, const Addresses& addresses) {
  return config::check_none_prevents_start(
      config::find_refusals(config, find_surroundings(config, addresses)));
}

Result<void> check_node_security(const config::Config& config, const Addresses& addresses) {
  const std::vector<Exposure> exposures = find_exposures(config, addresses);
  if (exposures.empty() || config.security.allows_insecure_cluster) return check_own_role(config);
  std::string text = "config: authentication is on, but it can be bypassed:";
  for (const auto& [what, remedy] : exposures)
    text.append("\n  ").append(what).append(". ").append(remedy);
  return invalid(text +
                 "\nFor a single machine, set bind-addr and advertise-addr to 127.0.0.1, and "
                 "http-addr to 127.0.0.1:8080 instead. If a firewall protects these ports, set "
                 "allow-insecure-cluster");
}

std::vector<std::string> node_security_warnings(const config::Config& config,
                                                const Addresses& addresses) {
  std::vector<std::string> warnings;
  for (const Exposure& exposure : find_exposures(config, addresses)) {
    warnings.push_back("allow-insecure-cluster is set on " + config.node_name + ", and " +
                       exposure.what);
  }
  if (!config::authenticates_callers(config) && !find_open_listener(config, addresses).empty()) {
    warnings.push_back("allow-insecure-cluster is set on " + config.node_name +
                       ", which has no authentication, so anyone who can reach it can run "
                       "commands. Secure the cluster as docs/operations/tls.md describes");
  }
  const auto own = own_certificate(config);
  if (!own) return warnings;
  if (own->role == net::CertificateRole::None && config.security.requires_authentication()) {
    warnings.push_back("the certificate of " + config.node_name +
                       " has no role, so every certificate without one has a server's access to "
                       "its RPC port. Replace it with one from `dkron tls cert create`");
  }
  if (own->role == net::CertificateRole::Server && !config.server) {
    warnings.push_back("the agent " + config.node_name +
                       " has a server's certificate, which gives its jobs full access to the "
                       "cluster. Replace it with one from `dkron tls cert create --agent`");
  }
  return warnings;
}

}  // namespace dkron::agent
