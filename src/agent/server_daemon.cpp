#include "agent/server_daemon.h"

#include <optional>
#include <utility>

#include "agent/api_listener.h"
#include "agent/credentials/managed_server.h"
#include "agent/directories/server_rescue.h"
#include "agent/health/server_health.h"
#include "agent/health/server_outages.h"
#include "agent/leader_parts.h"
#include "agent/metrics/http_watch.h"
#include "agent/metrics/server_metrics.h"
#include "agent/recovery/server_recovery.h"
#include "agent/server_options.h"
#include "agent/server_shutdown.h"
#include "coordination/cluster/bootstrap_relay.h"
#include "coordination/cluster/dkron4_guard.h"
#include "coordination/recover/online/live_group.h"
#include "coordination/recover/recovery.h"
#include "coordination/recover/witness/witness.h"
#include "lib/base/log.h"
#include "lib/base/try.h"
#include "roles/node/node_calls.h"
#include "roles/server/api_backend.h"
#include "roles/server/write_path.h"
#include "storage/raft/identity.h"

namespace dkron::agent {
namespace {

class ServerDaemon final : public Daemon {
 public:
  ServerDaemon(net::Loop& loop, DaemonOptions options, Addresses addresses)
      : core_(loop, std::move(options), std::move(addresses)),
        instruments_(core_.metrics(), std::string(version())) {}
  ~ServerDaemon() override {
    if (replica_ != nullptr) {
      core_.data_watch().check_now();  // A failed write may have ended the loop first.
      replica_->close();
    }
    core_.stop_workers();
  }

  // Opens nothing more if it finds a fence.
  Result<void> open() {
    auto opened = open_runs();
    if (opened) opened = open_replica();
    if (opened && fence_) return {};
    if (opened) opened = recover::set_witness_mark(config().data_dir, config().is_witness);
    if (opened) opened = open_cluster();
    if (opened) opened = open_rpc();
    if (opened) opened = open_api();
    if (!opened) return opened;
    subscribe();
    recovery_->guard.start();
    leaderless_->start();
    alerts_->start();
    outages_->start();
    founder_->start();
    relay_->check();
    return {};
  }
  void stop(Stop how, std::function<void(std::size_t)> stopped) override {
    founder_->stop();
    shutdown_->start(how, std::move(stopped));
  }
  Result<void> reload(const config::Config& config) override {
    auto reloaded = core_.reload(config);
    if (reloaded) parts_->reload(config);
    if (reloaded) health_->reload(config);
    return reloaded;
  }
  std::string status() const override {
    for (const cluster::Finding& finding : rescue_->findings()) {
      if (finding.is("started_empty")) return finding.text();
    }
    const raft::Status current = replica_->raft().status();
    if (current.role == raft::Status::Role::Leader) return "Leader";
    if (!current.has_leader) return "Server; " + leaderless_->why();
    return "Server; the leader is " + current.leader_name;
  }
  void dump_metrics() override { core_.dump_metrics(); }
  const std::optional<recover::Fence>& fence() const { return fence_; }

 private:
  const config::Config& config() const { return core_.config(); }
  cluster::ClusterHealth assess() {
 return assess_cluster(health_->facts(rpc_->raft_configuration()));
 }
  Core::Deliver deliver_result() {
    return [this](auto result, auto done) {
      rpc_->deliver_result(std::move(result), std::move(done));
    };
  }

  Result<void> open_runs() {
    return core_.open_local(
        {deliver_result(),
         [this](std::uint64_t uid, const auto& run) { parts_->leader.on_run_began(uid, run); },
         [this](std::uint64_t uid, const auto& run) { parts_->leader.on_run_started(uid, run); },
         [this](bool is_stalled) { instruments_.on_journal_stall(is_stalled); }});
  }

  Result<void> open_replica() {
    const Path& data = config().data_dir;
    note_backup_location(config());
    auto opened = recover::recover_before_start(starting_server(core_));
    if (opened)
      opened = recover::read_fence(data).transform([this](auto fence) { fence_ = fence; });
    if (opened && !fence_) {
      joins_only_ = recover::joins_only(data);
      rescue_.emplace(core_);
      if (!joins_only_) rescue_->check_empty_start();
      state::Machine::Tap tap;
      if (config().snapshots.is_continuous)
        tap = std::bind_front(&archive::EntryBuffer::add, backup_entries_);
      opened = server::Replica::open(core_.loop(), data / "store",
                                     raft_options(core_, instruments_.raft(), joins_only_), tap)
                   .transform([this](auto replica) { replica_ = std::move(replica); });
      if (opened) rescue_->guard(*replica_);
    }
    if (opened) return {};
    log::fatal("agent: Raft layer failed to start", {{"error", opened.error()}});
    return fail(opened.error().code, "");
  }

  Result<void> open_cluster() {
    net::Loop& loop = core_.loop();
    raft::Node& raft = replica_->raft();
    const std::string& name = config().node_name;
    version_gate_.emplace(raft, core_.peers(), [this] { return replica_->cluster_version(); });
    const auto close_api = [this](Task closed) { http_->stop(std::move(closed)); };
    const auto submit = [this](auto write, auto done) {
      writes_->for_clients().submit(write, std::move(done));
    };
    recovery_.emplace(ServerRecovery::Services{
        core_,
        *replica_,
        submit,
        {[this] { return shutdown_->is_stopping(); }, [this] { halt(); }, close_api}});
    parts_.emplace(LeaderParts::Services{
        core_, *replica_, instruments_, *version_gate_, deliver_result(),
        [this] { return locator_->is_stalled(); }, recovery_->guard, backup_entries_});
    leaderless_.emplace(cluster::Leaderless::Services{
        loop, system_clock(), raft, core_.peers(), name,
        [this](std::string why) { alerts_->on_lasting_outage(std::move(why)); },
        [this](const std::string& server) { return health_->monitor().rpc_error(server); },
        [this]() -> std::optional<cluster::Leaderless::Follower> {
          const auto other = recovery_->guard.recent_follower();
          if (!other) return std::nullopt;
          return cluster::Leaderless::Follower{other->node_name, other->leader_address};
        },
        [this] { return core_.membership().outdated_nodes(core_.peers()); }});
    drills_.emplace(core_, *replica_, submit);
    alerts_.emplace(ServerAlerts::Services{core_, *replica_, *parts_, submit,
        [this] { return assess(); }, [this] { return health_->owed_findings(); },
        [this] { return health_->monitor().announced_keys(); },
        [this] { return shutdown_->is_stopping(); }});
    outages_.emplace(ServerOutages::Services{
        core_, *replica_, parts_->leader, *leaderless_, submit,
        [this](rpc::OnDone done) { backend_->catch_up(std::move(done)); },
        [this] { return shutdown_->is_stopping(); },
        [this]() -> const cluster::HealthMonitor& { return health_->monitor(); }});
    health_.emplace(ServerHealth::Services{
        core_, *replica_, *parts_, *leaderless_, recovery_->online.coordinator(),
        [this] { return managed_ ? managed_->findings() : cluster::Findings(); }, *drills_,
        *rescue_, *alerts_});
    locator_.emplace(
        server::LeaderLocator::Services{system_clock(), raft, core_.peers(), core_.client(), name,
                                        [this] { return parts_->leader.is_established(); },
                                        [this] { return replica_->store().is_out_of_space(); },
                                        [this] { return leaderless_->why(); }});
    founder_.emplace(cluster::Founder::Services{
        loop, system_clock(), system_random(), raft, core_.peers(), core_.client(), name,
        joins_only_ ? 0 : config().bootstrap_expect, joins_only_,
        [this] { return core_.membership().has_joined(); }});
    relay_.emplace(cluster::BootstrapRelay::Services{loop, raft, core_.peers(), core_.client()});
    dkron4_guard_.emplace(cluster::Dkron4Guard::Services{
        loop, raft, core_.peers(), joins_only_, [this] { core_.refresh_tags(); },
        [this](const Error& why) {
          founder_->stop();
          core_.membership().leave(Stop::Leave, [this, why] { core_.options().on_fatal(why); });
        }});
    shutdown_.emplace(ServerShutdown::Services{core_, *replica_, parts_->leader, *locator_,
                                               parts_->hand_over, *leaderless_, close_api});
    return recovery_->guard.open();
  }

  void halt() {
    core_.options().service->suspend_watchdog("Recovering");
    alerts_->stop();
    outages_->stop();
    founder_->stop();
    parts_->leader.control().refuse_new();
    parts_->leader.stop_launching();
    replica_->close();
    parts_->leader.control().give_up_waiting();
  }

  Result<void> open_rpc() {
    raft::Node& raft = replica_->raft();
    log_.emplace(core_.loop(), system_clock(), [&raft] { return raft.applied_index(); });
    writes_.emplace(server::WritePath::Services{
        core_.loop(), system_clock(), parts_->leader.control(), *locator_, *version_gate_,
        core_.client(), *log_, core_.timings(),
        [this] { return !shutdown_->is_stopping() && leaderless_->is_leader_near(); },
        [this] { return !locator_->is_stalled() && leaderless_->is_leader_near(); },
        core_.security().authenticator().table(), core_.executors()});
    if (core_.managed() != nullptr) {
      managed_.emplace(core_, *replica_, writes_->for_clients(),
                       [this](const auto& done) { parts_->hand_over.start("", done); });
      DK_TRY(managed_->open());
    }
    node_calls_.emplace(core_.own_runs(), std::bind_front(&ServerShutdown::leave, &*shutdown_));
    rpc_.emplace(server::RpcService::Services{
        config().node_name, raft, core_.peers(), core_.client(), *locator_, parts_->leader,
        writes_->for_forwarded(), writes_->for_clients(), core_.own_runs(), *founder_,
        parts_->hand_over, recovery_->guard, recovery_->join_target, core_.timings(),
        [this] { return core_.max_cluster_version(); },
        [this](const auto& name) { return core_.membership().serf().force_leave(name, false); }});
    metrics_.emplace(ServerMetrics::Services{
        core_, instruments_, *replica_, parts_->leader, parts_->snapshots,
        [this] { return assess(); },
        health_->regions()});
    auto opened = core_.open_calls(
        {&*node_calls_, &*rpc_,
         [&raft](UniqueFd connection) { raft.accept(std::move(connection)); },
         [this, &raft] {
           return server_tags(core_, raft.identity(), joins_only_,
                              shutdown_->is_leaving_permanently(), *dkron4_guard_);
         },
         [this](const std::string& name) { on_peer_change(name); },
         [this] { metrics_->refresh_server_gauges(); },
         std::bind_front(&recover::EpochGuard::on_later_epoch, &recovery_->guard),
         [this] { return replica_->cluster_version(); }, &recovery_->online.service(),
         [this](v1::NodeReport* report) { health_->write_report(report); }});
    return opened ? core_.join(recovery_->lost_servers(core_)) : opened;
  }

  Result<void> open_api() {
    backend_.emplace(
        server::ApiBackend::Services{config().node_name,
                                     std::string(version()),
                                     core_.options().command_line,
                                     core_.loop(),
                                     *replica_,
                                     *log_,
                                     *locator_,
                                     parts_->leader,
                                     *rpc_,
                                     core_.client(),
                                     core_.own_runs(),
                                     core_.membership(),
                                     core_.peers(),
                                     *leaderless_,
                                     *version_gate_,
                                     core_.timings(),
                                     [this] { return shutdown_->is_stopping(); },
                                     std::bind_front(&ServerShutdown::leave, &*shutdown_),
                                     core_.options().settings,
                                     health_->monitor(),
                                     std::bind_front(&ServerHealth::facts, &*health_)});
    http_watch_.emplace(core_.metrics(), core_.traces());
    api_.emplace(api::Services{core_.loop(),
                               core_.request_workers(),
                               system_clock(),
                               writes_->for_clients(),
                               replica_->index(),
                               replica_->store(),
                               core_.executors(),
                               *backend_,
                               *backend_,
                               *backend_,
                               *backend_,
                               config().enable_prometheus ? &*metrics_ : nullptr,
                               std::bind_front(&HttpWatch::on_answered, &*http_watch_),
                               config().node_name,
                               std::string(version()),
                               config().ui,
                               config().data_dir,
                               &recovery_->online.coordinator(),
                               &core_.security().secrets().vault(),
                               &core_.plugins(),
                               managed_ ? &managed_->authority() : nullptr,
                               &health_->regions(),
                               &parts_->samples},
                 core_.security().api_access());
    const auto followed = core_.security().follow(*replica_, writes_->for_clients(), *backend_);
    auto http = followed.and_then([this] { return listen_for_api(core_, *api_); });
    if (!http) return fail(http.error());
    http_ = std::move(*http);
    log::info("agent: usage report client disabled");  // Dkron 4 logs both lines.
    log::info("dkron: monitoring leadership");
    return {};
  }

  void subscribe() {
    using Stage = server::Replica::Stage;
    leader::Leader& leader = parts_->leader;
    leader.add_duty({[this] { shutdown_->on_leadership_established(); }});
    replica_->subscribe(Stage::BeforeIndex, [this](const auto& c) { state::notify(*metrics_, c); });
    replica_->subscribe(Stage::BeforeIndex, [this](const state::Change& change) {
      if (std::holds_alternative<state::StateReplaced>(change))
        core_.options().service->suspend_watchdog("Loading a snapshot");
    });
    replica_->subscribe(Stage::AfterIndex, [this, &leader](const state::Change& change) {
      state::notify(recovery_->guard, change);
      leader.on_applied(change);
      state::notify(parts_->courier, change);
      state::notify(parts_->incidents, change);
      if (leader.is_established()) state::notify(parts_->notifications, change);
    });
    replica_->subscribe_to_loaded_jobs(std::bind_front(&leader::Leader::on_job_loaded, &leader));
    replica_->subscribe_to_entries([this](const state::Changes& changes, std::uint64_t index) {
      api_->events().on_changes(changes, index);
      log_->look();
    });
    replica_->subscribe_to_raft([this, &leader] {
      const raft::Status status = replica_->raft().status();
      instruments_.on_role(status.role);
      leader.on_raft_change();
      parts_->group_keeper.look();
      leaderless_->look();
      relay_->check();
      recovery_->guard.on_raft_change();
      api_->events().on_leader(status.has_leader ? status.leader_name : "");
    });
    advertise_cluster(core_, *replica_);
  }

  void on_peer_change(const std::string& name) {
    parts_->leader.on_peer_change(name);
    api_->events().on_member(name);
    const Duration since = system_clock().steady();
    parts_->group_keeper.look();
    core_.timings().reconcile_member.observe(system_clock().steady() - since);
    founder_->look();
    relay_->check();
    dkron4_guard_->on_peer_change();
  }

  // In the order of construction.
  Core core_;
  Instruments instruments_;
  bool joins_only_ = false;  // See recover/recovery.h.
  std::optional<recover::Fence> fence_;
  const std::shared_ptr<archive::EntryBuffer> backup_entries_ =
      std::make_shared<archive::EntryBuffer>(system_clock());
  std::unique_ptr<server::Replica> replica_;
  std::optional<ServerRescue> rescue_;
  std::optional<cluster::VersionGate> version_gate_;
  std::optional<ServerRecovery> recovery_;
  std::optional<LeaderParts> parts_;
  std::optional<cluster::Leaderless> leaderless_;
  std::optional<ServerDrills> drills_;
  std::optional<ServerAlerts> alerts_;
  std::optional<ServerOutages> outages_;
  std::optional<ServerHealth> health_;
  std::optional<server::LeaderLocator> locator_;
  std::optional<cluster::Founder> founder_;
  std::optional<cluster::BootstrapRelay> relay_;
  std::optional<cluster::Dkron4Guard> dkron4_guard_;
  std::optional<ServerShutdown> shutdown_;
  std::optional<server::AppliedLog> log_;
  std::optional<server::WritePath> writes_;
  std::optional<ManagedServer> managed_;
  std::optional<node::NodeCalls> node_calls_;
  std::optional<server::RpcService> rpc_;
  std::optional<ServerMetrics> metrics_;
  std::optional<server::ApiBackend> backend_;
  std::optional<HttpWatch> http_watch_;
  std::optional<api::Api> api_;
  std::unique_ptr<net::HttpServer> http_;
};

}  // namespace

Result<StartedServer> start_server(net::Loop& loop, DaemonOptions options, Addresses addresses) {
  auto daemon = std::make_unique<ServerDaemon>(loop, std::move(options), std::move(addresses));
  const auto opened = daemon->open();
  if (opened && daemon->fence()) return *daemon->fence();
  if (opened) return daemon;
  if (opened.error().code == ErrorCode::Corrupt) {
    log::error(
        "agent: The data directory is damaged. If the other servers have a leader, empty it and "
        "start again to resync from them. Otherwise, run `dkron recover` to salvage the intact "
        "data");
  }
  return fail(opened.error());
}

}  // namespace dkron::agent
