// OutageAlerter: opens the incident about an outage while there is no leader, without the log.
//
// Every server has one, and one of those that reach each other sends. A message's ID follows from
// the replica, so the next sender and the next leader repeat it under the same ID. When a leader is
// back, the tries stop, and the leader is told who has accepted the message. Each other diagnosis
// that lasts gets one update, whose ID is outside the incident's sequence.
//
// It has no clock and does no I/O. Not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "coordination/cluster/health/finding.h"
#include "extensions/notify/router.h"
#include "roles/leader/notifications/transport.h"

namespace dkron::leader {

// What a server's replica says about the incidents of outages.
struct OutageIncidents {
  store::AlertState state{};
  store::Silences silences{};
  // By destination.
  std::map<std::string, store::Incident> open{};
  std::map<std::string, std::vector<store::AlertMessage>> queued{};  // Oldest first.
};
// It blocks.
Result<OutageIncidents> read_outage_incidents(const store::Reader& reader);

class OutageAlerter {
 public:
  // A quarter of the time with a leader is subtracted.
  static constexpr Duration kAlertAfter = seconds(30);
  static constexpr Duration kUpdateAfter = seconds(10);
  static constexpr Duration kRefusedPause = minutes(5);

  struct View {
    Duration now{0};  // Steady time.
    Instant wall;
    // Empty while there is a leader that can commit. Otherwise the cause, and what else is wrong.
    cluster::Findings causes;
    bool is_sender = false;
    const notify::Router& router;
    const OutageIncidents& stored;
  };

  explicit OutageAlerter(std::optional<store::OutageAlert> unreported = {})
      : alert_(std::move(unreported)) {
    if (!alert_) return;
    for (const std::string& name : alert_->accepted_by()) told_[name] = {alert_->title()};
  }

  // To be called about once a second. Each message must be followed by finish().
  std::vector<store::AlertMessage> observe(const View& view);
  void finish(const store::AlertMessage& message, const DeliveryResult& result, Duration now);

  // To be kept across restarts, and submitted as ReportOutageAlert once is_ready_to_report().
  const std::optional<store::OutageAlert>& alert() const { return alert_; }
  bool is_ready_to_report() const { return alert_ && !is_outage_ && sending_.empty(); }
  void on_reported(const store::OutageAlert& reported);

 private:
  struct Tries {
    std::uint32_t count = 0;
    Duration next_at{0};
  };

  void follow_outage(const View& view);
  bool has_news(const std::string& destination, Duration now) const;
  store::AlertMessage next_message(const View& view, const std::string& destination) const;

  std::optional<store::OutageAlert> alert_;
  std::optional<Duration> observed_at_;
  Duration weight_{0};
  Instant since_;
  bool is_outage_ = false;
  std::string diagnosis_;  // The title of the present cause.
  Duration diagnosed_at_{0};
  std::map<std::string, std::set<std::string>> told_;  // The titles that each has accepted.
  std::map<std::string, bool> sending_;  // By destination: whether it is about this outage.
  std::map<std::string, Tries> tries_;
  std::set<std::string> flushed_;  // The IDs of queued messages that have been sent from here.
};

}  // namespace dkron::leader
