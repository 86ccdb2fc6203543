#include "agent/recovery/server_recovery.h"

#include <utility>

#include "coordination/cluster/survey_targets.h"
#include "coordination/recover/full_report.h"

namespace dkron::agent {
namespace {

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

recover::OnlineRecovery::Process recovery_process(Core& core, const store::Store& store,
                                                  const DaemonControls& daemon) {
  const Path data = core.config().data_dir;
  const auto halt = [&core, daemon] {
    daemon.halt();
    core.own_runs().refuse_new();
  };
  const auto replace = [&core](const recover::Transition& transition) {
    core.stop_network();
    core.options().on_replaced(transition);
  };
  return {.loop = core.loop(),
          .clock = system_clock(),
          .workers = [&core]() -> Workers& { return core.request_workers(); },
          .client = core.client(),
          .store = store,
          .node_name = core.config().node_name,
          .last_error = core.options().transition_error,
          .inspect = [&store,
                      data](Instant now) { return recover::report_on_server(store, data, now); },
          .write_fence = std::bind_front(recover::write_fence, data),
          .is_stopping = daemon.is_stopping,
          .halt = halt,
          .close_api = daemon.close_api,
          .replace_daemon = replace};
}

ServerRecovery::ServerRecovery(const Services& services)
    : join_target(recover::read_join_target(services.core.config().data_dir)),
      guard(guard_services(services, *this)),
      online(recovery_process(services.core, services.replica.store(), services.daemon),
             {[this] { return guard.standing(); },
              [this, &core = services.core] {
                return cluster::survey_targets(core.peers(), guard,
                                               core.membership().refused_servers());
              },
              [this] { return guard.fenced_servers(); }}) {}

std::set<std::string> ServerRecovery::lost_servers(const Core& core) const {
  const bool is_online = std::holds_alternative<rpc::RecoveryOrder>(core.options().transition);
  return is_online ? guard.lost_servers() : std::set<std::string>();
}

}  // namespace dkron::agent
