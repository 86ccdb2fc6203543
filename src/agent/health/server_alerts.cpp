#include "agent/health/server_alerts.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "core/state/typed_rows.h"
#include "lib/base/log.h"

namespace dkron::agent {
namespace {

bool webhook_gets(const config::Notifications& settings, model::News event) {
  notify::Report report;
  report.news = event;
  return std::ranges::count(notify::route(settings, report), settings.webhook.endpoint,
                            &notify::Destination::address) > 0;
}

bool would_get_outage_twice(const config::Notifications& settings) {
  return webhook_gets(settings, model::News::NoLeader) &&
         webhook_gets(settings, model::News::Finding);
}

}  // namespace

ServerAlerts::ServerAlerts(Services services)
    : services_(std::move(services)),
      sample_(services_.core.loop(), services_.core.request_workers(),
              [&store = services_.replica.store()] { return read_stored(store); }),
      file_(services_.core.loop(), services_.core.request_workers(),
            services_.core.config().data_dir),
      announcer_(file_.load()),
      heartbeat_(services_.core.loop().poster()),
      pending_(services_.core.metrics().gauge("dkron.notifications_pending",
                                              "Deliveries in the queue that will be tried again.")),
      failed_(services_.core.metrics().gauge("dkron.notifications_failed",
                                             "Deliveries in the queue that were given up.")),
      timer_(services_.core.loop().make_timer()) {}

Result<ServerAlerts::Stored> ServerAlerts::read_stored(const store::Store& store) {
  const auto reader = store.snapshot();
  auto outbox = cluster::read_outbox_status(*reader, system_clock().wall());
  auto announced =
      state::read_message<store::AnnouncedFindings>(*reader, state::kAnnouncedFindingsKey);
  if (!outbox || !announced) return fail(outbox ? announced.error() : outbox.error());
  return Stored{std::move(*outbox), std::move(*announced)};
}

void ServerAlerts::take_sample(const Result<Stored>& sample) {
  if (sample) {
    stored_ = *sample;
  } else if (!is_store_failing_) {
    log::error("agent: Could not read the state of notifications", {{"error", sample.error()}});
  }
  is_store_failing_ = !sample;
}

void ServerAlerts::tick() {
  timer_->start(kTick, [this] { tick(); });
  if (!sample_.value() || services_.is_stopping()) return;
  take_sample(*sample_.value());
  pending_.set(static_cast<double>(stored_.outbox.pending));
  failed_.set(static_cast<double>(stored_.outbox.failed));
  const auto settings = services_.parts.notifications.settings();
  const std::string url = services_.parts.leader.is_established() ? settings->heartbeat_url : "";
  if (url.empty() && settings->findings.empty()) return heartbeat_.tick(url, false);
  const cluster::ClusterHealth health = services_.assess();
  heartbeat_.tick(url, is_scheduling_well(health));
  if (!health.leader.empty()) no_leader_sent_at_.reset();
  if (!settings->findings.empty()) announce(health);
}

// If alerts cannot get out, the silence of the heartbeat is the only way left to say so.
bool ServerAlerts::is_scheduling_well(const cluster::ClusterHealth& health) const {
  return health.status == cluster::ClusterHealth::Status::Healthy &&
         !services_.replica.is_scheduler_paused() && !stored_.outbox.is_cut_off &&
         !is_store_failing_;
}

// A server that has never joined the cluster misses no leader, and one with a full disk may not
// notice that it has none.
bool ServerAlerts::reports_outages(const cluster::ClusterHealth& health) const {
  std::vector<const cluster::Peer*> servers = services_.core.peers().alive_servers();
  std::erase_if(servers, [](const cluster::Peer* peer) { return peer->cluster_id.empty(); });
  const auto first = std::ranges::min_element(servers, {}, [&health](const cluster::Peer* peer) {
    return std::tuple(peer->is_draining, peer->max_version < state::kAnnouncedFindingsVersion,
                      has_finding(health.findings, "disk_full", peer->name), peer->is_standby,
                      peer->is_witness, peer->name);
  });
  return first != servers.end() && (*first)->name == services_.core.config().node_name;
}

std::set<std::string> ServerAlerts::unchecked_codes() const {
  std::set<std::string> codes;
  if (!services_.parts.leader.is_established()) return codes;
  const leader::SnapshotSchedule& snapshots = services_.parts.snapshots;
  if (snapshots.awaits_first_save())
    codes = {"backup_failing", "backup_stale", "backup_only_local"};
  if (snapshots.awaits_first_save() || snapshots.has_failed_deletion())
    codes.insert("backup_deletions_failing");
  if (!heartbeat_.has_result() && !services_.parts.notifications.settings()->heartbeat_url.empty())
    codes.insert("heartbeat_failing");
  if (services_.replica.is_loading_jobs())
    codes.insert({"pipelines_failed", "deadlines_at_risk", "deadlines_missed", "schedule_ahead"});
  return codes;
}

void ServerAlerts::announce(const cluster::ClusterHealth& health) {
  // A store without space blocks the Raft thread, so the known leader and the record are stale.
  const bool is_blocked = services_.replica.store().is_out_of_space();
  const cluster::FindingAnnouncer::Actions actions = announcer_.observe(
      {.now = system_clock().steady(),
       .wall = system_clock().wall(),
       .findings = health.findings,
       .leader = is_blocked ? "" : health.leader,
       .is_leader = services_.parts.leader.is_established(),
       .reports_outages = reports_outages(health),
       .can_record = services_.replica.cluster_version() >= state::kAnnouncedFindingsVersion,
       .recorded = stored_.announced,
       .owned_by_others = services_.announced_by_others(),
       .unchecked_codes = unchecked_codes()});
  file_.save(announcer_.owned());
  for (const state::FindingUpdate& update : actions.send_now) send_from_memory(update, health);
  if (actions.record.updates().empty() || std::exchange(is_recording_, true)) return;
  services_.submit(state::make_write(state::Kind::AnnounceFindings, actions.record),
                   [this, command = actions.record](const Result<std::string>& result) {
                     is_recording_ = false;
                     if (result) announcer_.on_recorded(command);
                   });
}

// The servers' webhook learns of a missing leader by `no_leader`, whichever of the two is due
// first.
void ServerAlerts::send_from_memory(const state::FindingUpdate& update,
                                    const cluster::ClusterHealth& health) {
  leader::RunNews& notifications = services_.parts.notifications;
  const bool is_no_leader = update.finding().key() == cluster::kOutageKey &&
                            health.leader.empty() &&
                            would_get_outage_twice(*notifications.settings());
  if (is_no_leader) send_no_leader_once(health.findings.at(0).text());
  const bool is_duplicate =
      is_no_leader && system_clock().steady() - *no_leader_sent_at_ < minutes(1);
  notifications.send_now(state::make_finding_alert(update, system_clock().wall()), is_duplicate);
}

void ServerAlerts::send_no_leader_once(std::string why) {
  if (no_leader_sent_at_) return;
  no_leader_sent_at_ = system_clock().steady();
  services_.parts.notifications.on_no_leader(std::move(why));
}

void ServerAlerts::on_lasting_outage(std::string why) {
  leader::RunNews& notifications = services_.parts.notifications;
  if (would_get_outage_twice(*notifications.settings())) {
    if (reports_outages(services_.assess())) send_no_leader_once(std::move(why));
  } else if (services_.core.peers().is_first_server(services_.core.config().node_name)) {
    notifications.on_no_leader(std::move(why));
  }
}

cluster::Findings ServerAlerts::outbox_findings() const {
  return stored_.outbox.findings;
}

cluster::Findings ServerAlerts::leader_findings() const {
  const auto settings = services_.parts.notifications.settings();
  const config::Config& config = services_.core.config();
  if (!settings->heartbeat_url.empty()) return heartbeat_.findings();
  if (!settings->findings.empty() || config.enable_prometheus ||
      services_.replica.index().size() == 0)
    return {};
  return {cluster::make_finding("alerts_off", "",
                                "the leader " + config.node_name +
                                    " sends no findings and no heartbeat, so an outage may go "
                                    "unnoticed")};
}

}  // namespace dkron::agent
