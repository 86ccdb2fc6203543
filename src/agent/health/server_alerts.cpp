#include "agent/health/server_alerts.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "coordination/cluster/alerts/heartbeat_rule.h"
#include "core/state/typed_rows.h"
#include "lib/base/log.h"

namespace dkron::agent {
namespace {

bool webhook_gets(const config::Notifications& settings, model::News event) {
  notify::Report report;
  report.news = event;
  return std::ranges::contains(notify::route(settings, report), settings.webhook.endpoint,
                               &notify::Destination::address);
}

bool would_get_outage_twice(const config::Notifications& settings) {
  return webhook_gets(settings, model::News::NoLeader) &&
         webhook_gets(settings, model::News::Finding);
}

}  // namespace

ServerAlerts::ServerAlerts(Services services)
    : services_(std::move(services)),
      sample_(services_.core.loop(), services_.core.request_workers(),
              [&store = services_.replica.store(), is_outage = is_outage_] {
                return read_stored(store, *is_outage);
              }),
      file_(services_.core.loop(), services_.core.request_workers(),
            services_.core.config().data_dir),
      saved_(file_.load()),
      announcer_(saved_),
      outage_(saved_.has_outage_alert() ? std::optional(saved_.outage_alert()) : std::nullopt),
      heartbeat_(services_.core.loop().poster()),
      pending_(services_.core.metrics().gauge("dkron.notifications_pending",
                                              "Deliveries in the queue that will be tried again.")),
      failed_(services_.core.metrics().gauge("dkron.notifications_failed",
                                             "Deliveries in the queue that were given up.")),
      timer_(services_.core.loop().make_timer()) {}

Result<ServerAlerts::Stored> ServerAlerts::read_stored(const store::Store& store, bool is_outage) {
  const auto reader = store.snapshot();
  Stored stored;
  stored.is_outage = is_outage;
  DK_ASSIGN(stored.outbox, cluster::read_outbox_status(*reader, system_clock().wall()));
  DK_ASSIGN(stored.announced,
            state::read_message<store::AnnouncedFindings>(*reader, state::kAnnouncedFindingsKey));
  DK_ASSIGN(stored.incidents,
            is_outage ? leader::read_outage_incidents(*reader) : leader::OutageIncidents());
  return stored;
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
  const notify::RouterPtr router = services_.parts.router.get();
  const config::Notifications& settings = router->settings();
  const std::string url = services_.parts.leader.is_established() ? settings.heartbeat_url : "";
  const bool announces = router->reports_cluster_problems();
  if (url.empty() && !announces) return heartbeat_.tick(url, false, settings);
  cluster::ClusterHealth health = services_.assess();
  const bool is_blind = is_store_failing_ || services_.parts.incidents.is_behind();
  heartbeat_.tick(url,
                  cluster::may_send_heartbeat({health.findings, stored_.outbox,
                                               services_.replica.is_scheduler_paused(), is_blind}),
                  settings);
  if (!health.leader.empty()) no_leader_sent_at_.reset();
  if (!announces) return;
  alert_outage(*router, health);
  if (!health.leader.empty() && !services_.replica.is_loading_jobs())
    add_findings(&health.findings, services_.owed_findings());
  services_.parts.incidents.observe(health.findings);
  withdraw_outdated(health);
  announce(health);
  store::AnnouncedFindings saved = announcer_.owned();
  saved.clear_outage_alert();
  if (outage_.alert()) *saved.mutable_outage_alert() = *outage_.alert();
  file_.save(saved);
}

void ServerAlerts::alert_outage(const notify::Router& router,
                                const cluster::ClusterHealth& health) {
  const bool is_blocked = services_.replica.store().is_out_of_space();
  const cluster::Findings causes = cluster::find_outage_causes(
      health.findings, is_blocked && services_.parts.leader.is_established());
  *is_outage_ = !causes.empty();
  const auto messages = outage_.observe({system_clock().steady(), system_clock().wall(), causes,
                                         stored_.is_outage && reports_outages(health, true), router,
                                         stored_.incidents});
  for (const store::AlertMessage& message : messages) {
    services_.parts.transport.send(message, [this, message](const leader::DeliveryResult& result) {
      outage_.finish(message, result, system_clock().steady());
    });
  }
  if (!outage_.is_ready_to_report() || std::exchange(is_reporting_outage_, true)) return;
  services_.submit(state::make_write(state::Kind::ReportOutageAlert, *outage_.alert()),
                   [this, alert = *outage_.alert()](const Result<std::string>& result) {
                     is_reporting_outage_ = false;
                     if (result) outage_.on_reported(alert);
                   });
}

leader::RunNews::OutdatedFlag ServerAlerts::flag_of(const std::string& key) {
  auto& flag = outdated_flags_[key];
  if (flag == nullptr) flag = std::make_shared<std::atomic<bool>>(false);
  return flag;
}

// Their clearing goes through the outbox, and a retry from memory must not arrive after it.
void ServerAlerts::withdraw_outdated(const cluster::ClusterHealth& health) {
  if (health.leader.empty() || outdated_flags_.empty()) return;
  std::set<std::string> present;
  for (const cluster::Finding& finding : health.findings) present.insert(announcement_key(finding));
  std::erase_if(outdated_flags_, [&present](const auto& entry) {
    return *entry.second = !present.contains(entry.first);
  });
}

// A server that has never joined the cluster misses no leader, and one with a full disk may not
// notice that it has none.
bool ServerAlerts::reports_outages(const cluster::ClusterHealth& health, bool needs_keys) const {
  std::vector<const cluster::Peer*> servers = services_.core.peers().alive_servers();
  std::erase_if(servers, [](const cluster::Peer* peer) { return peer->cluster_id.empty(); });
  const auto first = std::ranges::min_element(servers, {}, [&](const cluster::Peer* peer) {
    const bool lacks_keys =
        peer->is_witness || has_finding(health.findings, "secrets_undecryptable", peer->name);
    return std::tuple(needs_keys && lacks_keys, peer->is_draining,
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
  if (snapshots.awaits_first_save() || snapshots.may_fail_to_delete())
    codes.insert("backup_deletions_failing");
  if (!heartbeat_.has_result() && !services_.parts.router.settings().heartbeat_url.empty())
    codes.insert("heartbeat_failing");
  if (services_.replica.is_loading_jobs())
    codes.insert({"pipelines_failed", "deadlines_at_risk", "deadlines_missed", "schedule_ahead",
                  "work_owed", "times_undecided"});
  return codes;
}

void ServerAlerts::announce(const cluster::ClusterHealth& health) {
  // A store without space blocks the Raft thread, so the known leader and the record are stale.
  const bool is_blocked = services_.replica.store().is_out_of_space();
  const cluster::FindingAnnouncer::Actions actions =
      announcer_.observe({.now = system_clock().steady(),
                          .wall = system_clock().wall(),
                          .findings = health.findings,
                          .leader = is_blocked ? "" : health.leader,
                          .is_leader = services_.parts.leader.is_established(),
                          .reports_outages = reports_outages(health),
                          .recorded = stored_.announced,
                          .owned_by_others = services_.announced_by_others(),
                          .unchecked_codes = unchecked_codes()});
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
  const bool is_no_leader = update.finding().key() == cluster::kOutageKey &&
                            health.leader.empty() &&
                            would_get_outage_twice(services_.parts.router.settings());
  if (is_no_leader) send_no_leader_once(health.findings.at(0).text(), update.finding().code());
  const bool is_duplicate =
      is_no_leader && system_clock().steady() - *no_leader_sent_at_ < minutes(1);
  services_.parts.notifications.send_now(state::make_finding_alert(update, system_clock().wall()),
                                         flag_of(update.finding().key()), is_duplicate);
}

// With a code, a clearing under that code will follow.
void ServerAlerts::send_no_leader(std::string why, const std::string& code) {
  services_.parts.notifications.send_now(
      {.news = model::News::NoLeader,
       .at = system_clock().wall(),
       .reason = code,
       .text = std::move(why)},
      code.empty() ? nullptr : flag_of(std::string(cluster::kOutageKey)));
}

void ServerAlerts::send_no_leader_once(std::string why, const std::string& code) {
  if (no_leader_sent_at_) return;
  no_leader_sent_at_ = system_clock().steady();
  send_no_leader(std::move(why), code);
}

void ServerAlerts::on_lasting_outage(std::string why) {
  if (would_get_outage_twice(services_.parts.router.settings())) {
    const cluster::ClusterHealth health = services_.assess();
    const auto* open = state::find_announced(stored_.announced, cluster::kOutageKey);
    if (reports_outages(health) && !health.findings.empty())
      send_no_leader_once(std::move(why),
                          open != nullptr ? open->code() : health.findings.front().code);
  } else if (services_.core.peers().is_first_server(services_.core.config().node_name)) {
    send_no_leader(std::move(why), "");
  }
}

cluster::Findings ServerAlerts::outbox_findings() const {
  return stored_.outbox.findings;
}

// Without a heartbeat, `alerts_off` says so.
cluster::Findings ServerAlerts::advice() const {
  const leader::RouterSource& router = services_.parts.router;
  const bool has_other_alerts =
      !router.settings().heartbeat_url.empty() || router.get()->reports_cluster_problems();
  if (!has_other_alerts || services_.core.config().enable_prometheus ||
      services_.replica.index().size() == 0 || router.get()->reports_failures())
    return {};
  return {cluster::make_finding("jobs_notify_nobody", "",
                                "no destination gets failures, so a failing job notifies nobody "
                                "unless it has its own webhook")};
}

cluster::Findings ServerAlerts::leader_findings() const {
  const notify::RouterPtr router = services_.parts.router.get();
  const config::Config& config = services_.core.config();
  if (!router->settings().heartbeat_url.empty()) return heartbeat_.findings();
  if (router->reports_cluster_problems() || config.enable_prometheus ||
      services_.replica.index().size() == 0)
    return {};
  return {cluster::make_finding(
      "alerts_off", "",
      "the leader " + config.node_name +
          " sends no findings and no heartbeat, so an outage may go unnoticed" +
          (router->reports_failures()
               ? ""
               : ", and a failing job notifies nobody unless it has its own webhook"))};
}

}  // namespace dkron::agent
