// IncidentRecord: what was really wrong and what the receiver got. Its rules come from "Incidents"
// in docs/reference/incidents.md and "Heartbeat calls" in
// docs/reference/monitoring-rules.md:
//
//  1. Apart from duplicates with the same ID, each key is opened, perhaps updated, and resolved.
//  2. A problem that lasts a minute under one leader is in an incident by then, and until it ends.
//     After a shared incident, a job's own has ten seconds to open. An outage of a minute is
//     reported by the time that a leader has lasted a minute.
//  3. No incident opens without a problem, or resolves while its problem lasts.
//  4. In the end, every incident is resolved.
//  5. No heartbeat arrives once an alert has waited for a receiver that cannot take it.
//  6. What is silenced opens no incident and updates none. Rule 2 counts from the silence's end.
//  7. A missed deadline is in a critical incident within half a minute, however soon it is over.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "alerts.pb.h"
#include "lib/base/time.h"

namespace dkron::sim {

class IncidentRecord {
 public:
  // To be called every second with the keys of all that is wrong, and of all that is silenced.
  void observe(Instant now, const std::set<std::string>& problems,
               const std::set<std::string>& silenced);
  void on_new_leader(Instant now) { leaders_.push_back(now); }
  void on_missed_deadline(Instant now, const std::string& key) { misses_.emplace_back(key, now); }
  void on_accepted(const store::AlertMessage& message);
  void on_failed_try(Instant now, bool is_revoked);
  void on_heartbeat(Instant now, bool is_receiver_up);

  std::size_t messages() const { return ids_.size(); }
  std::size_t heartbeats() const { return heartbeats_; }
  void check_end() const;
  std::string summary() const;

 private:
  struct Period {
    Instant from;
    std::optional<Instant> to{};
  };
  using Periods = std::map<std::string, std::vector<Period>>;  // By key, oldest first.

  static void follow(Instant now, const std::set<std::string>& present, Periods* all);
  static bool overlaps(const Periods& all, const std::string& key, Instant from, Instant to);
  bool has_new_leader(Instant from, Instant to) const;
  Instant find_lasting_leader(Instant from) const;
  void check_not_silenced(const std::string& key, Instant at) const;
  void check_reported(const std::string& key, const Period& problem) const;
  void check_miss_reported(const std::string& key, Instant at) const;
  void check_justified(const std::string& key, const Period& incident) const;

  Periods problems_;
  Periods silences_;
  Periods unsilenced_problems_;
  Periods incidents_;  // By the times at which their messages were written.
  Periods critical_incidents_;
  std::vector<std::pair<std::string, Instant>> misses_;
  std::vector<std::pair<std::string, Instant>> bad_news_;
  std::vector<Instant> leaders_;
  std::set<std::string> ids_;
  std::optional<Instant> cut_off_at_;  // From then on, the heartbeat must be silent.
  std::size_t duplicates_ = 0;
  std::size_t heartbeats_ = 0;
};

}  // namespace dkron::sim
