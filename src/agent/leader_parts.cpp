#include "agent/leader_parts.h"

#include <memory>
#include <utility>

#include "agent/backup/directory_id.h"
#include "agent/credentials/managed_node.h"
#include "agent/plugins/plugins.h"
#include "roles/api/alerts/job_problems.h"
#include "roles/leader/cluster_nodes.h"

namespace dkron::agent {
namespace {

leader::Leader::Services leader_services(const LeaderParts::Services& services,
                                         LeaderParts& parts) {
  Core& core = services.core;
  server::Replica& replica = services.replica;
  return {
      .loop = core.loop(),
      .clock = system_clock(),
      .workers = core.workers(),
      .random = system_random(),
      .server_zone = TimeZone::local(),
      .node_name = core.config().node_name,
      .store = replica.store(),
      .index = replica.index(),
      .raft = replica.raft(),
      .cluster_version = [&replica] { return replica.cluster_version(); },
      .version_of_all_servers = [&gate = services.version_gate] { return gate.supported_by_all(); },
      .propose =
          [&replica, &instruments = services.instruments, &guard = services.epoch_guard](
              auto commands, raft::ProposeCallback done, bool linger) {
            // What a full disk refuses never reaches Raft, so it is not measured.
            if (!replica.store().is_out_of_space())
              done = instruments.measured_proposal(std::move(done));
            if (!guard.is_checking_again())
              return replica.propose(std::move(commands), std::move(done), linger);
            guard.after_check([&replica, term = replica.raft().status().term,
                               commands = std::move(commands), done = std::move(done)]() mutable {
              if (replica.raft().status().term != term)
                return done(fail(ErrorCode::Unavailable, "the leader has changed"));
              replica.propose(std::move(commands), std::move(done), false);
            });
          },
      .peers = core.peers(),
      .client = core.client(),
      .make_nodes =
          [&core, &replica](leader::RemoteRuns& remote) {
            return std::make_unique<leader::ClusterNodes>(
                core.config().node_name, core.peers(), core.own_runs(), remote, core.executors(),
                core.security().secrets().vault(), system_random(),
                cluster::SiteWatch(system_clock(), replica.raft(), core.peers(),
                                   core.config().election_timeout()));
          },
      .executors = core.executors(),
      .lost_run_timeout = core.config().lost_run_limit,
      .dispatch_retries = core.config().run_offers,
      .timings = core.timings(),
      .counters = services.instruments.runner_counters(),
      .deliver_result = services.deliver_result,
      .process_output = std::bind_front(&leader::Processing::process, &parts.processing),
      .check_processor = std::bind_front(&leader::Processing::check, &parts.processing),
      .on_run_began = std::bind_front(&leader::RunNews::on_begin, &parts.notifications),
      .own_server = {{core.config().node_name, core.own_runs().runs().journal_id()},
                     [&core](Instant since) { return core.own_runs().runs().list_known(since); },
                     [&guard = services.epoch_guard] { return guard.last_recovery(); }},
      .has_met_members = [&core] { return core.membership().has_met_others(); },
      .is_stalled = services.is_stalled,
      .has_checked_epoch = [&guard = services.epoch_guard] { return guard.has_checked(); },
      .vault = &core.security().secrets().vault(),
      .check_workers = &core.request_workers(),
      .launch_options = {.catch_up_rate = core.config().catch_up_rate},
      .definitions = &replica.definitions(),
      .is_witness = core.config().is_witness,
      .on_elected = [&parts] { parts.tenure.start(); },
  };
}

void propose_one(leader::Leader& leader, raft::Command command, raft::ProposeCallback done) {
  leader.runner_services().propose({std::move(command)}, std::move(done), false);
}

archive::TenureKeeper::Services tenure_services(const LeaderParts::Services& services,
                                                LeaderParts& parts) {
  Core& core = services.core;
  server::Replica& replica = services.replica;
  const config::Config& config = core.config();
  const auto is_copy = std::make_shared<bool>(is_copied_directory(config.data_dir));
  if (!*is_copy && (config.snapshots.is_continuous || config.snapshots.interval > Duration(0)))
    claim_directory(config.data_dir);
  const auto describe = [&core, is_copy] {
    store::RecordTenureCommand command;
    command.mutable_tenure()->set_node(core.config().node_name);
    command.mutable_tenure()->set_address(core.addresses().rpc());
    command.mutable_tenure()->set_is_copy(*is_copy);
    if (core.managed() != nullptr)
      command.set_key_generation(trust::key_generation(core.managed()->keeper().view()->keys()));
    return command;
  };
  const auto start_backups = [&core, &parts, &replica, is_copy](std::uint64_t tenure) {
    // The state now knows of the copy.
    if (*is_copy)
      *is_copy = !core.workers().try_post(std::bind_front(claim_directory, core.config().data_dir));
    parts.snapshots.start();
    const raft::Identity identity = replica.raft().identity();
    if (parts.backup != nullptr)
      parts.backup->start({{identity.cluster_id, identity.recovery_epoch}, tenure});
  };
  return {core.loop(),
          system_clock(),
          system_random(),
          describe,
          std::bind_front(propose_one, std::ref(parts.leader)),
          start_backups};
}

leader::Processing::ProcessorList all_processors(const Core& core,
                                                 const processor::EntriesPtr& entries) {
  leader::Processing::ProcessorList all = leader::Processing::make_processors();
  all.push_back(processor::make_elasticsearch_processor(entries, core.config().node_name));
  all.push_back(processor::make_email_processor(entries, core.config().node_name));
  all.push_back(processor::make_slack_processor(entries));
  return with_plugin_processors(std::move(all), core.plugins(), core.config().node_name);
}

std::string local_url_of(const Core& core) {
  const auto& [host, port] = core.addresses().http;
  if (!core.config().ui || port == 0) return "";
  const bool is_any = host.empty() || host == "0.0.0.0" || host == "::";
  return (core.config().has_https() ? "https://" : "http://") +
         config::join_host_port(is_any ? core.addresses().gossip.host : host, port);
}

config::Notifications with_local_url(config::Notifications settings, const std::string& url) {
  settings.local_url = url;
  return settings;
}

}  // namespace

LeaderParts::LeaderParts(const Services& services)
    : local_url(local_url_of(services.core)),
      processor_entries(
          std::make_shared<processor::Entries>(services.core.config().processor_files)),
      processing(services.core.loop(), services.replica.store(), services.core.metrics(),
                 all_processors(services.core, processor_entries)),
      router({services.replica.store(),
              std::bind_front(&secrets::Vault::keys, &services.core.security().secrets().vault()),
              [&raft = services.replica.raft()] { return raft.identity().cluster_id; }},
             with_local_url(services.core.config().notifications, local_url)),
      notifications(services.core.loop(), services.replica.store(), services.replica.index(),
                    services.core.metrics(), services.core.config().node_name, router),
      samples(services.core.loop().poster(), router, processor_entries,
              services.core.config().node_name),
      leader(leader_services(services, *this)),
      transport({services.core.loop().poster(), services.replica.store(), router, processor_entries,
                 services.core.config().node_name, processing.failures()}),
      courier(leader.runner_services(), transport, notifications.lost_counter()),
      incidents(leader.runner_services(), api::job_problems(), [this] { return router.get(); }),
      hand_over({services.core.loop(), system_clock(), services.core.peers(),
                 [this] { return leader.launcher().next_due(); },
                 std::bind_front(&raft::Node::transfer_leadership, &services.replica.raft())}),
      version_keeper({services.core.loop(), services.version_gate, services.core.peers(),
                      services.core.client(), services.core.config().node_name,
                      std::bind_front(propose_one, std::ref(leader))}),
      group_keeper({services.core.loop(), system_clock(), services.replica.raft(),
                    services.core.peers(), services.core.client(), services.core.config().node_name,
                    services.core.config().dead_server_limit,
                    [this] { return version_keeper.required_to_join(); }}),
      region_keeper({services.core.loop(), system_clock(), services.replica.raft(),
                     services.core.peers(), std::bind_front(propose_one, std::ref(leader)),
                     [this](const auto& done) { hand_over.start("", done); }}),
      tenure(tenure_services(services, *this)),
      snapshots({services.core.loop(), system_clock(), services.core.workers(),
                 services.replica.store(), services.core.metrics(),
                 [&replica = services.replica] { return replica.describe(version()); },
                 std::bind_front(&archive::TenureKeeper::commit_entry, &tenure)},
                services.core.config().snapshots, services.core.config().data_dir),
      calendar_extender(leader.runner_services(), leader.control()),
      zone_watch(leader.runner_services()),
      due_indexer(leader.runner_services()) {
  Core& core = services.core;
  services.replica.watch_drained_nodes(std::bind_front(&Core::set_drained_nodes, &core));
  services.replica.watch_regions(std::bind_front(&Core::set_regions, &core));
  leader.add_duty({[&instruments = services.instruments] { instruments.scheduler_started(); }});
  // The election may mark the end of a partition.
  leader.add_duty({[&core] { core.membership().reach_failed(); }});
  // After a recovery from a witness, it must add the server that will succeed it.
  leader.add_duty({[this, &core] {
                     const Duration since = system_clock().steady();
                     group_keeper.start();
                     core.timings().reconcile.observe(system_clock().steady() - since);
                   },
                   [this] { group_keeper.stop(); }, true});
  leader.add_duty(leader::Duty::of(courier));
  leader.add_duty(leader::Duty::of(incidents));
  services.replica.subscribe(
      server::Replica::Stage::BeforeIndex,
      [this](const state::Change& change) { state::notify(router, change); });
  leader.add_duty(leader::Duty::of(version_keeper));
  leader.add_duty(leader::Duty::of(region_keeper));
  leader.add_duty({.stop = [this] { tenure.stop(); }});
  leader.add_duty({.stop = [this] { snapshots.stop(); }});
  if (const config::Snapshots& settings = core.config().snapshots; settings.is_continuous) {
    const Path staging = core.config().data_dir / "snapshot-uploads";
    backup = std::make_unique<archive::Uploader>(
        archive::BackupSettings{settings.directory, staging, settings.retention},
        services.replica.store(), services.backup_entries);
    leader.add_duty({.stop = [this] { backup->stop(); }});
  }
  leader.add_duty(leader::Duty::of(calendar_extender));
  leader.add_duty(leader::Duty::of(zone_watch));
  leader.add_duty(leader::Duty::of(due_indexer));
}

void LeaderParts::reload(const config::Config& config) {
  processor_entries->set(config.processor_files);
  router.set(with_local_url(config.notifications, local_url));
  courier.on_settings_changed();
  leader.remote_runs().set_offers(config.run_offers);
}

}  // namespace dkron::agent
