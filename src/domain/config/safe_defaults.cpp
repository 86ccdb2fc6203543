#include "domain/config/safe_defaults.h"

#include <algorithm>
#include <array>
#include <optional>

#include "domain/config/address.h"
#include "lib/base/host_name.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/lists.h"

namespace dkron::config {
namespace {

constexpr const char* kLoopbackGossipAddress = "127.0.0.1:8946";
constexpr const char* kLoopbackHttpAddress = "127.0.0.1:8080";

// Regions, profiles, endpoints and proxies are not secret. Without them, a job's own tools would
// silently talk to something else.
constexpr std::array kCredentialVariables{"ARM_CLIENT_SECRET",
                                          "AWS_ACCESS_KEY_ID",
                                          "AWS_CONTAINER_AUTHORIZATION_TOKEN*",
                                          "AWS_CONTAINER_CREDENTIALS_*",
                                          "AWS_SECRET_ACCESS_KEY",
                                          "AWS_SESSION_TOKEN",
                                          "AWS_SHARED_CREDENTIALS_FILE",
                                          "AWS_WEB_IDENTITY_TOKEN_FILE",
                                          "AZURE_CLIENT_SECRET",
                                          "CLOUDSDK_CONFIG",
                                          "DOCKER_CERT_PATH",
                                          "DOCKER_CONFIG",
                                          "FLUENTBIT_*",
                                          "GOOGLE_APPLICATION_CREDENTIALS",
                                          "KUBECONFIG",
                                          "OTEL_EXPORTER_OTLP_*CLIENT_*",
                                          "OTEL_EXPORTER_OTLP_*HEADERS"};

bool must_stay_on_loopback(const Config& config) {
  return !authenticates_callers(config) && !config.security.allows_insecure_cluster;
}

// Why loopback would cut this node off from its cluster. Empty if it would not.
std::string why_on_network(const Config& config) {
  if (!config.join.empty() || !config.retry_join.empty()) return "it has other nodes to join";
  if (config.server && (config.bootstrap_expect > 1 || config.is_passive || config.is_witness))
    return "it expects other servers";
  const std::string& address = config.stored.network_address;
  return address.empty() ? "" : "its data belongs to a cluster at " + address;
}

// True for a server that would run shell jobs next to the cluster's keys. Without authentication,
// every caller can do what those keys allow anyway.
bool lacks_choice_of_executors(const Config& config) {
  return config.has_default_executors && !config.allowed_executors && config.server &&
         authenticates_callers(config) && (config.tls.is_on() || !config.secrets_key_file.empty());
}

bool runs_shell_jobs(const Config& config) {
  return !config.allowed_executors || std::ranges::contains(*config.allowed_executors, "shell");
}

std::optional<SettingChange> refuse_open_node(const Config& config,
                                              const std::string& open_listener) {
  if (!must_stay_on_loopback(config)) return std::nullopt;
  std::string reason = may_default_to_loopback(config) ? why_on_network(config) : "";
  if (reason.empty()) reason = open_listener;
  if (!reason.empty()) {
    reason += ", so anyone on the network could run commands on it";
  } else if (config.security.is_service) {
    reason = "the packaged service and the container image require it on any address";
  } else {
    return std::nullopt;
  }
  // Its certificate may already keep callers out, but only the setting says that it must.
  if (!config.server && config.tls.is_on()) {
    return SettingChange{"allow-insecure-cluster",
                         "this agent has a certificate, but is not set to authenticate its callers",
                         "Set acl-enabled on it, as docs/operations/tls.md describes. Or, if you "
                         "trust everyone who can reach it, set allow-insecure-cluster",
                         true};
  }
  const std::string secure =
      config.stored.has_data
          ? "Secure the cluster as docs/operations/tls.md describes"
          : "Create a secured cluster with `dkron init`, or join one with `dkron join`";
  return SettingChange{
      "allow-insecure-cluster", "this node has no authentication, and " + reason,
      secure + ". Or, if you trust everyone who can reach it, set allow-insecure-cluster", true};
}

void add_browser_changes(const Config& config, std::vector<SettingChange>* changes) {
  if (!config.server) return;
  const Security& security = config.security;
  if (!security.requires_authentication() && security.allowed_origins.empty()) {
    changes->push_back({"cors-allowed-origins", "web pages of other origins cannot call the API",
                        "List the origin of each dashboard in cors-allowed-origins"});
  }
  if (security.allowed_hosts.empty() && must_stay_on_loopback(config)) {
    changes->push_back(
        {"http-allowed-hosts",
         "the API accepts only IP addresses and these names: " + joined(accepted_hosts(config)),
         "List any other name, such as that of a proxy, in http-allowed-hosts"});
  }
}

void add_shell_changes(const Config& config, std::vector<SettingChange>* changes) {
  if (!runs_shell_jobs(config)) return;
  if (config.shell.env_allow.empty()) {
    changes->push_back({"shell-env-pass",
                        "shell jobs do not inherit " + joined(own_variables(config)),
                        "Name those that jobs need in shell-env-pass"});
  }
  if (config.has_default_job_dir) {
    changes->push_back({"job-dir",
                        "if the data directory is ever replaced by an empty one, shell jobs get "
                        "their own working directory and HOME",
                        "To keep those of the node in that case, set job-dir to \"\""});
  }
}

}  // namespace

bool authenticates_callers(const Config& config) {
  return config.security.requires_authentication() ||
         (config.tls.verify_clients && (!config.server || config.has_https()));
}

bool may_default_to_loopback(const Config& config) {
  return must_stay_on_loopback(config) &&
         (config.has_default_bind_addr || (config.server && config.has_default_http_addr));
}

bool must_not_serve_tokens(const Config& config) {
  return config.server && !authenticates_callers(config) && !config.security.is_acl_turned_off;
}

void apply_safe_defaults(Loaded* loaded) {
  Config& config = loaded->config;
  const auto set = [loaded](const char* name, std::string* field, const std::string& value) {
    *field = value;
    loaded->values[name] = value + '\n';
  };
  if (may_default_to_loopback(config) && why_on_network(config).empty()) {
    if (config.has_default_http_addr) set("http-addr", &config.http_addr, kLoopbackHttpAddress);
    if (config.has_default_bind_addr) set("bind-addr", &config.bind_addr, kLoopbackGossipAddress);
    if (config.has_default_bind_addr && config.advertise_addr.empty())
      set("advertise-addr", &config.advertise_addr, kLoopbackGossipAddress);
  }
  if (lacks_choice_of_executors(config) &&
      (!config.stored.has_data || config.stored.runs_only_http)) {
    config.allowed_executors = std::vector<std::string>{"http"};
    loaded->values["executors-allow"] = "http\n";
  }
}

std::vector<std::string> accepted_hosts(const Config& config) {
  if (!config.security.allowed_hosts.empty() || !must_stay_on_loopback(config))
    return config.security.allowed_hosts;
  std::vector<std::string> hosts{"localhost"};
  std::string_view public_name = config.notifications.ui_url;
  if (const auto scheme = public_name.find("://"); scheme != public_name.npos)
    public_name.remove_prefix(scheme + 3);
  for (const std::string& text :
       {config.node_name, host_name(), config.bind_addr, config.advertise_addr, config.http_addr,
        std::string(public_name.substr(0, public_name.find('/')))}) {
    const std::string host = ascii_lower(split_host_port(text, 0).value_or(HostPort()).host);
    // A leading * would be taken for a wildcard.
    const bool is_name = !host.empty() && host.find_first_of("*{:") == host.npos &&
                         host.find_first_not_of("0123456789.") != host.npos;
    if (is_name && !std::ranges::contains(hosts, host)) hosts.push_back(host);
  }
  return hosts;
}

std::vector<std::string> own_variables(const Config& config) {
  std::vector<std::string> names(kCredentialVariables.begin(), kCredentialVariables.end());
  for (const auto& [processor, file] : config.processor_files)
    names.insert(names.end(), file.variables.begin(), file.variables.end());
  return names;
}

std::vector<SettingChange> find_refusals(const Config& config, const Surroundings& surroundings) {
  std::vector<SettingChange> refusals;
  if (surroundings.has_tokens && must_not_serve_tokens(config)) {
    refusals.push_back({"acl-enabled",
                        "the data in " + config.data_dir.string() +
                            " has access tokens, but this server would not ask for them",
                        "Set acl-enabled. To serve the data to everyone, set it to false", true});
  }
  if (auto refusal = refuse_open_node(config, surroundings.open_listener))
    refusals.push_back(std::move(*refusal));
  if (lacks_choice_of_executors(config)) {
    refusals.push_back({"executors-allow",
                        "a shell job on this server could read the cluster's keys",
                        "Set executors-allow to http, and run other jobs on agents. To keep "
                        "running them here, list their executors too, as in [http, shell]",
                        true});
  }
  return refusals;
}

std::vector<SettingChange> list_setting_changes(const Loaded& loaded,
                                                const Surroundings& surroundings) {
  const Config& config = loaded.config;
  std::vector<SettingChange> changes = loaded.key_changes;
  changes.append_range(find_refusals(config, surroundings));
  if (may_default_to_loopback(config) && why_on_network(config).empty()) {
    changes.push_back({config.has_default_bind_addr ? "bind-addr" : "http-addr",
                       "the default address is 127.0.0.1, which other machines cannot reach",
                       "If they need to, secure the cluster, or set allow-insecure-cluster"});
  }
  add_browser_changes(config, &changes);
  add_shell_changes(config, &changes);
  return changes;
}

Result<void> check_none_prevents_start(const std::vector<SettingChange>& changes) {
  std::string text;
  for (const SettingChange& change : changes) {
    if (!change.prevents_start) continue;
    text.append(text.empty() ? "" : "\n").append("config: " + change.change + ". " + change.step);
  }
  if (text.empty()) return {};
  return invalid(text);
}

}  // namespace dkron::config
