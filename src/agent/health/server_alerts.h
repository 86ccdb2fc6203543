// ServerAlerts: how a server reports on the cluster to the outside: notify-findings, heartbeat-url
// and the webhook's `no_leader`. It also has the findings and gauges about notifications.
//
// The decisions are made in coordination/cluster/alerts. Main loop's thread.
#pragma once

#include <functional>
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
  const store::AnnouncedFindings& unrecorded() const { return announcer_.owned(); }

 private:
  struct Stored {
    cluster::OutboxStatus outbox;
    store::AnnouncedFindings announced;
  };
  static Result<Stored> read_stored(const store::Store& store);

  void tick();
  void take_sample(const Result<Stored>& sample);
  void send_no_leader_once(std::string why);
  bool is_scheduling_well(const cluster::ClusterHealth& health) const;
  bool reports_outages(const cluster::ClusterHealth& health) const;
  std::set<std::string> unchecked_codes() const;
  void announce(const cluster::ClusterHealth& health);
  void send_from_memory(const state::FindingUpdate& update, const cluster::ClusterHealth& health);

  Services services_;
  Sampled<std::optional<Result<Stored>>> sample_;
  Stored stored_;  // The last good sample: a failing store must not silence the alerts.
  bool is_store_failing_ = false;
  AnnouncementFile file_;
  cluster::FindingAnnouncer announcer_;
  Heartbeat heartbeat_;
  telemetry::Gauge pending_;
  telemetry::Gauge failed_;
  bool is_recording_ = false;
  std::optional<Duration> no_leader_sent_at_;  // In this outage. Steady time.
  std::unique_ptr<Timer> timer_;
};

}  // namespace dkron::agent
