#include "agent/setting_changes.h"

#include "agent/addresses.h"
#include "agent/credentials/startup.h"
#include "agent/directories/stored_facts.h"
#include "agent/node_security.h"
#include "agent/recovery/stored_node.h"
#include "domain/config/safe_defaults.h"
#include "lib/base/try.h"

namespace dkron::agent {
namespace {

config::StoredNode read_or_assume_stored_node(const config::Config& config) {
  config::StoredNode stored = read_stored_node(config);
  if (stored.has_data) return stored;
  return {.has_data = true,
          .network_address = config.has_default_bind_addr ? "its private address" : ""};
}

// Another machine's interfaces and names may not exist here. They are not on loopback, though.
Addresses resolve_or_assume_addresses(const config::Config& config) {
  if (auto resolved = resolve_addresses(config)) return std::move(*resolved);
  Addresses addresses;
  const auto as_written = [](const std::string& text) {
    return config::split_host_port(text, 0).value_or(config::HostPort{text, 0});
  };
  addresses.bind = as_written(config.bind_addr);
  addresses.http = as_written(config.http_addr);
  addresses.gossip =
      config.advertise_addr.empty() ? addresses.bind : as_written(config.advertise_addr);
  return addresses;
}

}  // namespace

Result<NodeChanges> find_setting_changes(const config::Sources& sources) {
  DK_ASSIGN(config::Loaded loaded, load_with_credentials(sources, load_node_settings));
  config::Config& config = loaded.config;
  config.data_dir = sources.working_directory / config.data_dir;
  config.stored = read_or_assume_stored_node(config);
  config::apply_safe_defaults(&loaded);
  const Addresses addresses = resolve_or_assume_addresses(config);
  auto changes = config::list_setting_changes(loaded, find_surroundings(config, addresses));
  // 1.3.0 made this check only with tokens or a password.
  if (!config.security.requires_authentication() && !config.encrypts_gossip() &&
      config::authenticates_callers(config) && !check_node_security(config, addresses)) {
    changes.push_back({"encrypt", "unencrypted gossip bypasses client-cert-auth",
                       "Set encrypt on every node, or set allow-insecure-cluster", true});
  }
  return NodeChanges{config.node_name, config.allowed_executors, std::move(changes)};
}

}  // namespace dkron::agent
