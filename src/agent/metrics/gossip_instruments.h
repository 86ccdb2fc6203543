// GossipInstruments: the metrics of this node's membership, ours and those of spec metrics 4, which
// dashboards of the original know. Main loop's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "coordination/gossip/memberlist/observer.h"
#include "coordination/gossip/serf/serf.h"
#include "lib/telemetry/metrics.h"

namespace dkron::agent {

class GossipInstruments final : public gossip::Observer {
 public:
  // A member that is back so soon behind its failure flaps.
  static constexpr Duration kFlapLimit = seconds(60);
  // Of events, and of queries, that have a counter of their own; others can invent names.
  static constexpr std::size_t kNameLimit = 128;

  explicit GossipInstruments(telemetry::Metrics& metrics);
  void show(const gossip::Serf& serf);
  void count(const gossip::MemberEvent& event);

  void took(Work what, Duration length) override;
  void time_round(const Task& round) override;
  void saw(Size what, std::size_t bytes) override;
  void count(Count what, std::uint64_t number) override;
  void on_event(const std::string& name) override {
    count_name("dkron.serf.events.", name, events_by_name_);
  }
  void on_query(const std::string& name) override {
    count_name("dkron.serf.queries.", name, queries_by_name_);
  }
  void on_coordinate_moved(double by_ms) override { coordinate_moves_.sample(by_ms); }

 private:
  using Names = std::map<std::string, telemetry::Counter>;
  void count_name(const std::string& kind, const std::string& name, Names& names);
  void count_flaps(const gossip::MemberEvent& event);

  // A counter that the core keeps itself.
  struct Mirror {
    telemetry::Counter counter;
    std::uint64_t gossip::Memberlist::Counters::*source;
  };
  telemetry::Metrics& metrics_;
  std::vector<Mirror> counters_;
  std::vector<telemetry::Gauge> members_;  // By MemberStatus, from Alive on.
  telemetry::Gauge health_score_;
  telemetry::Gauge reference_health_score_;  // As the reference's dashboards know it.
  std::vector<telemetry::Gauge> instances_;  // By gossip::NodeState.
  telemetry::Counter user_events_;
  telemetry::Counter queries_;
  std::vector<telemetry::Counter> events_;  // By MemberEvent::Type.
  std::vector<telemetry::Counter> serf_events_;
  telemetry::Counter flaps_;
  std::map<std::string, Duration> failed_at_;  // Members that may flap, by the steady clock.
  std::vector<telemetry::Counter> answers_;    // In the order of OpenQueries::Counters.
  telemetry::Counter coordinates_refused_;
  telemetry::Counter pings_without_time_;
  telemetry::Timer coordinate_moves_;
  std::vector<telemetry::Timer> queues_;  // Serf's, by SerfBroadcasts::Kind, and memberlist's.
  telemetry::Timer rounds_;
  telemetry::Timer probes_;
  telemetry::Timer exchanges_;
  telemetry::Timer messages_in_;
  telemetry::Timer messages_out_;
  telemetry::Timer states_in_;
  telemetry::Gauge state_out_;
  std::vector<telemetry::Counter> streams_;  // By Observer::Count.
  Names events_by_name_;
  Names queries_by_name_;
};

}  // namespace dkron::agent
