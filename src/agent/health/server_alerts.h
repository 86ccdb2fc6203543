// ServerAlerts: how a server reports on the cluster to the outside: its findings, an outage and
// heartbeat-url. It also has the findings and gauges about notifications.
//
// The decisions are made in coordination/cluster/alerts and leader/incidents. Main loop's thread.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "agent/core.h"
#include "agent/health/announcement_file.h"
#include "agent/health/heartbeat.h"
#include "agent/health/sampled.h"
#include "agent/leader_parts.h"
#include "coordination/cluster/alerts/finding_announcer.h"
#include "coordination/cluster/alerts/outbox_status.h"
#include "coordination/cluster/health/assessment.h"
#include "roles/leader/incidents/outage_alerter.h"

namespace dkron::agent {

class ServerAlerts {
 public:
  static constexpr Duration kTick = seconds(1);

  struct Services {
    Core& core;
    server::Replica& replica;
    LeaderParts& parts;
    std::function<void(state::Write, state::OnWritten)> submit;
    std::function<cluster::ClusterHealth()> assess;
    std::function<cluster::Findings()> owed_findings;
    std::function<std::set<std::string>()> announced_by_others;
    std::function<bool()> is_stopping;
  };
  explicit ServerAlerts(Services services);

  void start() { tick(); }
  void stop() { timer_->cancel(); }
  // The cluster has had no leader for Leaderless::kTellAfter.
  void on_lasting_outage(std::string why);

  // Those that every server reads from its replica, and those that only the leader knows.
  cluster::Findings outbox_findings() const;
  cluster::Findings leader_findings() const;
  cluster::Findings advice() const;
  const store::AnnouncedFindings& unrecorded() const { return announcer_.owned(); }

 private:
  struct Stored {
    cluster::OutboxStatus outbox;
    store::AnnouncedFindings announced;
    bool is_outage = false;
    leader::OutageIncidents incidents;  // Read only then.
  };
  static Result<Stored> read_stored(const store::Store& store, bool is_outage);

  void tick();
  void take_sample(const Result<Stored>& sample);
  void send_no_leader(std::string why, const std::string& code);
  void send_no_leader_once(std::string why, const std::string& code);
  leader::RunNews::OutdatedFlag flag_of(const std::string& key);
  void withdraw_outdated(const cluster::ClusterHealth& health);
  void alert_outage(const notify::Router& router, const cluster::ClusterHealth& health);
  bool reports_outages(const cluster::ClusterHealth& health, bool needs_keys = false) const;
  std::set<std::string> unchecked_codes() const;
  void announce(const cluster::ClusterHealth& health);
  void send_from_memory(const state::FindingUpdate& update, const cluster::ClusterHealth& health);

  Services services_;
  const std::shared_ptr<std::atomic<bool>> is_outage_ = std::make_shared<std::atomic<bool>>(false);
  Sampled<std::optional<Result<Stored>>> sample_;
  Stored stored_;  // The last good sample: a failing store must not silence the alerts.
  bool is_store_failing_ = false;
  AnnouncementFile file_;
  store::AnnouncedFindings saved_;  // As the file had them at the start.
  cluster::FindingAnnouncer announcer_;
  leader::OutageAlerter outage_;
  Heartbeat heartbeat_;
  telemetry::Gauge pending_;
  telemetry::Gauge failed_;
  bool is_recording_ = false;
  bool is_reporting_outage_ = false;
  // By the key of each finding that has been sent from memory.
  std::map<std::string, std::shared_ptr<std::atomic<bool>>> outdated_flags_;
  std::optional<Duration> no_leader_sent_at_;  // In this outage. Steady time.
  std::unique_ptr<Timer> timer_;
};

}  // namespace dkron::agent
