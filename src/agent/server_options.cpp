#include "agent/server_options.h"

#include <utility>

#include "coordination/cluster/server_tags.h"
#include "lib/base/log.h"

namespace dkron::agent {

raft::Options raft_options(Core& core, raft::Observer& observer, bool joins_only) {
  const config::Config& config = core.config();
  raft::Options options;
  options.directory = config.data_dir / "raft";
  options.node_name = config.node_name;
  options.address = core.addresses().rpc();
  // With retry-join, cluster::Founder first looks for an existing cluster.
  const bool is_alone = config.bootstrap_expect == 1 && config.retry_join.empty();
  options.bootstrap = !joins_only && (is_alone || config.bootstrap || config.devmode);
  options.multiplier = config.raft_multiplier;
  options.observer = &observer;
  options.on_fatal = core.options().on_fatal;
  options.dial = [&core](const raft::Server& server, std::function<void(Result<UniqueFd>)> done) {
    core.dial(server.node_name, server.address, std::move(done));
  };
  options.on_contact = [&core](const raft::Server& server) {
    core.on_contact(server.node_name, server.address);
  };
  return options;
}

std::map<std::string, std::string> server_tags(const Core& core, const raft::Identity& identity,
                                               bool joins_only, bool is_leaving_permanently,
                                               const cluster::Dkron4Guard& guard) {
  auto tags = member_tags(core.config(), core.addresses());
  if (identity.cluster_id != 0)
    tags[std::string(cluster::kClusterIdTag)] = std::to_string(identity.cluster_id);
  if (identity.recovery_epoch != 0)
    tags[std::string(cluster::kRecoveryEpochTag)] = std::to_string(identity.recovery_epoch);
  if (joins_only) tags.erase("expect");
  if (is_leaving_permanently) tags[std::string(cluster::kLeavingTag)] = "true";
  if (!guard.shows_port()) tags.erase("port");
  return guard.is_hidden() ? cluster::hide_server(std::move(tags)) : tags;
}

void advertise_cluster(Core& core, server::Replica& replica) {
  const state::ClusterVersion limit = core.config().max_cluster_version;
  if (limit != 0 && limit < replica.cluster_version()) {
    log::warning("agent: Ignoring max-cluster-version: the cluster version has already risen",
                 {{"max_cluster_version", limit}, {"cluster_version", replica.cluster_version()}});
  }
  replica.subscribe_to_raft([&core, &replica, advertised = std::uint64_t{0}]() mutable {
    const std::uint64_t cluster_id = replica.raft().identity().cluster_id;
    if (std::exchange(advertised, cluster_id) == cluster_id) return;
    core.own_runs().set_cluster_id(cluster_id);
    core.refresh_tags();
  });
  replica.subscribe_to_entries(
      [&core, advertised = core.max_cluster_version()](const auto&, std::uint64_t) mutable {
        const state::ClusterVersion version = core.max_cluster_version();
        if (std::exchange(advertised, version) != version) core.refresh_tags();
      });
}

recover::StartingServer starting_server(const Core& core) {
  return {core.config().data_dir, core.config().node_name, core.addresses().rpc(),
          core.client_tls(), std::holds_alternative<rpc::RecoveryOrder>(core.options().transition)};
}

}  // namespace dkron::agent
