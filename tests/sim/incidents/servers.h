// AlertingServers: what three servers around a NightCluster do about alerts, and their receiver.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>

#include "coordination/cluster/alerts/finding_announcer.h"
#include "coordination/cluster/alerts/heartbeat_rule.h"
#include "coordination/cluster/alerts/heartbeat_schedule.h"
#include "deadlines/night_cluster.h"
#include "incidents/record.h"
#include "roles/leader/incidents/incident_watch.h"
#include "roles/leader/incidents/outage_alerter.h"
#include "roles/leader/notifications/courier.h"
#include "roles/leader/notifications/router_source.h"

namespace dkron::sim {

class AlertingServers final : private leader::Transport {
 public:
  static constexpr std::size_t kServers = 3;
  struct Receiver {
    Instant down_until{};
    Instant revoked_until{};
    bool is_flaky = false;
  };

  // Adds the destination.
  AlertingServers(NightCluster& cluster, Random& random, IncidentRecord& record);

  // To be called every second.
  void tick();
  // It keeps only its files. The caller decides what that means for the leader.
  void stop(std::size_t server, Duration length);
  bool is_up(std::size_t server) const { return cluster_.now() >= servers_.at(server).down_until; }
  std::size_t leader() const { return leader_; }
  std::set<std::string> problems() const;
  Receiver& receiver() { return receiver_; }

 private:
  struct Server {
    Instant down_until{};
    std::uint64_t life = 0;
    cluster::FindingAnnouncer announcer{};
    leader::OutageAlerter outage{};
  };
  struct Sample {
    cluster::OutboxStatus outbox;
    store::AnnouncedFindings announced;
    leader::OutageIncidents incidents;
    bool is_outage = false;
  };

  void on_leadership(bool has_leader);
  bool is_paused() const;
  cluster::Findings findings() const;
  void announce(std::size_t server, const cluster::Findings& findings, bool is_sender);
  void alert_outage(std::size_t server, const cluster::Findings& findings, bool is_sender);
  void beat(const cluster::Findings& findings);
  void deliver(const store::AlertMessage& message,
               std::function<void(leader::DeliveryResult)> done);

  bool has_destinations() const override { return router_.get()->has_destinations(); }
  Duration digest_window() const override { return Duration(0); }
  Router router() const override;
  void send(const leader::OutgoingMessage& message,
            std::function<void(leader::DeliveryResult)> done) override;

  NightCluster& cluster_;
  Random& random_;
  IncidentRecord& record_;
  const runner::Services services_ = cluster_.services();
  const secrets::Keyring keys_;
  leader::RouterSource router_;
  leader::IncidentWatch watch_;
  leader::Courier courier_;
  cluster::HeartbeatSchedule heartbeat_;
  std::array<Server, kServers> servers_;
  std::size_t leader_ = 0;
  Instant leader_lost_at_;
  std::uint64_t term_ = 1;
  Sample sample_;
  Receiver receiver_;
};

}  // namespace dkron::sim
