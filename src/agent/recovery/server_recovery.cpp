#include "agent/recovery/server_recovery.h"

#include <memory>
#include <utility>

#include "coordination/cluster/survey_targets.h"
#include "coordination/recover/backup/backup_source.h"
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

// A server that has just crashed is listed as alive for many seconds, so it must prove that it is.
void ping_servers(Core& core, std::vector<std::string> names,
                  const std::function<void(std::vector<std::string>)>& done) {
  std::erase_if(names, [&core](const auto& name) { return !core.peers().is_alive_server(name); });
  if (names.empty()) return done({});
  const auto responded = std::make_shared<std::set<std::string>>();
  gossip::QueryOptions options;
  options.timeout = recover::kSurveyShortTimeout;
  options.wants_ack = true;
  gossip::QueryHandlers handlers;
  handlers.on_ack = [responded](const std::string& name) { responded->insert(name); };
  handlers.on_done = [responded, names, done]() mutable {
    std::erase_if(names, [&](const auto& name) { return !responded->contains(name); });
    done(names);
  };
  if (!core.membership().serf().send_query("_serf_ping", "", options, handlers)) done(names);
}

}  // namespace

void note_backup_location(const config::Config& config) {
  const config::Snapshots& settings = config.snapshots;
  recover::note_backup_location(config.data_dir,
                                settings.is_continuous ? settings.directory.string() : "");
}

recover::OnlineRecovery::Process recovery_process(Core& core, const store::Store& store,
                                                  const DaemonControls& daemon) {
  const Path data = core.config().data_dir;
  const auto backup = std::make_shared<recover::BackupSource>(recover::find_backup_location(data));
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
          .inspect =
              [&store, data, backup](Instant now) {
                return recover::report_on_server(store, data, now, backup.get());
              },
          .write_fence = std::bind_front(recover::write_fence, data),
          .is_stopping = daemon.is_stopping,
          .halt = halt,
          .close_api = daemon.close_api,
          .replace_daemon = replace,
          .secret_keys = [&core] { return core.security().secrets().vault().keys().ids(); }};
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
              [this] { return guard.fenced_servers(); },
              std::bind_front(ping_servers, std::ref(services.core))}) {}

std::set<std::string> ServerRecovery::lost_servers(const Core& core) const {
  const bool is_online = std::holds_alternative<rpc::RecoveryOrder>(core.options().transition);
  return is_online ? guard.lost_servers() : std::set<std::string>();
}

}  // namespace dkron::agent
