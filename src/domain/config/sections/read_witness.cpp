#include "domain/config/sections/read_witness.h"

namespace dkron::config {

Result<void> restrict_witness(Config* config, std::vector<std::string>* warnings) {
  if (!config->is_witness) return {};
  const ManagedCredentials& managed = config->credentials;
  if (!config->secrets_key_file.empty() || !managed.ca_key_file.empty() ||
      !managed.preshared_tokens_file.empty()) {
    return invalid(
        "config: a witness must not have the cluster's keys; remove secrets-key-file, ca-key-file "
        "and preshared-join-tokens-file");
  }
  if (config->bootstrap || config->devmode || config->bootstrap_expect == 1)
    return invalid("config: a witness cannot bootstrap a cluster by itself; start a server first");
  if (config->leader_priority != 0)
    return invalid("config: a witness never stays the leader; remove leader-priority");
  if (config->allowed_executors && !config->allowed_executors->empty())
    return invalid("config: a witness runs no jobs; remove executors-allow");
  config->allowed_executors.emplace();
  Snapshots& snapshots = config->snapshots;
  if (snapshots.interval != Duration(0) || snapshots.is_continuous)
    warnings->emplace_back("a witness saves no backups, so its snapshot settings are ignored");
  snapshots.interval = Duration(0);
  snapshots.drill_interval = Duration(0);
  snapshots.is_continuous = false;
  return {};
}

}  // namespace dkron::config
