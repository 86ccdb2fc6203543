#include "agent/recovery/server_recovery.h"

#include <utility>

namespace dkron::agent {
namespace {

recover::SurveyTargets survey_targets(Core& core, const recover::EpochGuard& guard) {
  recover::SurveyTargets targets;
  for (const auto& [name, peer] : core.peers().all()) {
    if (name == core.config().node_name || !peer.has_journal()) continue;
    if (peer.is_server)
      (peer.is_alive() ? targets.live_servers : targets.other_servers).push_back(peer.rpc_address);
    if (peer.is_alive()) targets.members.push_back(peer.rpc_address);
  }
  for (const raft::Server& server : guard.standing().servers)
    targets.other_servers.push_back(server.address);
  for (const store::FencedServer& server : guard.fenced_servers())
    targets.live_servers.push_back(server.address());
  for (const raft::Server& server : core.membership().refused_servers())
    targets.other_servers.push_back(server.address);
  return targets;
}

recover::EpochGuard::Services guard_services(const ServerRecovery::Services& services,
                                             ServerRecovery& parts) {
  Core& core = services.core;
  const config::HostPort& gossip = core.addresses().gossip;
  return {
      .loop = core.loop(),
      .clock = system_clock(),
      .workers = core.workers(),
      .raft = services.replica.raft(),
      .store = services.replica.store(),
      .client = core.client().recovery(),
      .data_directory = core.config().data_dir,
      .rpc_address = core.addresses().rpc(),
      .gossip_address = gossip.port == 0 ? "" : config::join_host_port(gossip.host, gossip.port),
      .address_of =
          [&core](const raft::Server& server) {
            return core.peers().rpc_address(server.node_name, server.address);
          },
      .is_alive = [&core](const std::string& name) { return core.peers().is_alive_server(name); },
      .rejected_members = [&core] { return core.membership().refused_servers(); },
      .submit = services.submit,
      .on_transition =
          [&parts](recover::Transition transition) {
            // A refusal means that this daemon is ending anyway.
            static_cast<void>(parts.online.begin_transition(std::move(transition)));
          },
      .on_fatal = core.options().on_fatal,
  };
}

}  // namespace

ServerRecovery::ServerRecovery(const Services& services)
    : join_target(recover::read_join_target(services.core.config().data_dir)),
      guard(guard_services(services, *this)),
      online({services.core, services.replica.store(), [this] { return guard.standing(); },
              [this, &core = services.core] { return survey_targets(core, guard); },
              [this] { return guard.fenced_servers(); }, [] { return std::nullopt; },
              services.is_stopping, services.halt, services.close_api}) {}

std::set<std::string> ServerRecovery::lost_servers(const Core& core) const {
  const bool is_online = std::holds_alternative<rpc::RecoveryOrder>(core.options().transition);
  return is_online ? guard.lost_servers() : std::set<std::string>();
}

}  // namespace dkron::agent
