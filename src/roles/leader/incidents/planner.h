// IncidentPlanner: compares the present problems with what each destination has been sent, and
// decides which messages are due.
//
// It follows the state, not events, so a failover, a new destination and the end of a silence need
// no rules of their own. It remembers only how long each condition has held, and the incident of
// each missed deadline. It has no clock and does no I/O. Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "domain/alerts/silence.h"
#include "roles/leader/incidents/grouping.h"
#include "roles/leader/incidents/problem.h"

namespace dkron::leader {

// An outage that has ended, and that no destination has an incident for yet.
struct EndedOutage {
  Instant since;
  std::optional<store::OutageAlert> alert{};  // If a server has tried to report it meanwhile.
};

struct IncidentStep {
  const alerts::Destination* destination = nullptr;  // Null if it no longer exists.
  store::Incident incident{};                        // After this step.
  std::uint32_t previous_sequence = 0;
  std::optional<store::AlertMessage::State> message{};
  bool erases = false;
  ProblemRefs problems{};    // That the message is about, the worst first.
  bool leaves_rest = false;  // It is resolved only as far as this destination is concerned.
  bool leaves_owed = false;  // It is resolved while the destination has work owed for other causes.
};

class IncidentPlanner {
 public:
  // A failure, its pipeline and its deadline come within moments of each other.
  static constexpr Duration kGatherTime = seconds(4);
  static constexpr Duration kClearTime = seconds(10);
  // The deadlines of running jobs are judged only 30 seconds after an election.
  static constexpr Duration kOutageClearTime = seconds(15);
  // A job that fails again within kRelapseTime takes that many times as long to clear.
  static constexpr int kRelapseFactor = 6;
  static constexpr Duration kRelapseTime = minutes(30);
  // A missed deadline may count for only half a minute.
  static constexpr Duration kCriticalProblemGap = seconds(15);
  // Between updates for other further problems. It grows with the incident's age.
  static constexpr Duration kShortestNewProblemGap = minutes(1);
  static constexpr Duration kLongestNewProblemGap = minutes(15);
  static constexpr Duration kMoreWorkGap = hours(12);
  static constexpr Duration kRefreshGap = minutes(1);
  // For each destination. Further jobs share one incident.
  static constexpr std::size_t kJobIncidentsLimit = 50;

  struct View {
    Duration now{0};  // Steady time.
    Instant wall;
    const alerts::Destinations& destinations;
    const alerts::SilenceSet& silences;
    const std::vector<store::Incident>& incidents;
    const ProblemRefs& problems;
    std::uint64_t outage_series = 0;
    bool holds_outage = false;  // What the last one has cost is not known yet.
    std::optional<EndedOutage> ended_outage{};
    std::function<bool(std::uint64_t notification)> is_queued{};
  };

  // The steps about outages come first. A step that is not committed is returned again.
  std::vector<IncidentStep> plan(const View& view);

 private:
  using Name = std::pair<std::string, std::string>;  // Of a destination and an incident.
  struct Cleared {
    Duration at{0};
    Duration took{0};
  };
  using Miss = std::pair<std::uint64_t, std::int64_t>;  // A job and a scheduled time.
  struct Subject;

  void keep_keys_of_misses(std::vector<KeyedProblem>* problems);
  bool has_lasted(const View& view, const Subject& subject, const char* condition, Duration length);
  std::optional<IncidentStep> plan_incident(const View& view, const Subject& subject);
  IncidentStep open(const View& view, const Subject& subject) const;
  std::optional<IncidentStep> follow_outage(const View& view, const Subject& subject) const;
  std::optional<store::AlertMessage::State> choose_message(const View& view,
                                                           const Subject& subject);

  // Since when each condition has held. Only those that were asked about stay.
  std::map<std::pair<Name, std::string>, Duration> since_;
  std::map<std::pair<Name, std::string>, Duration> still_since_;
  std::map<Name, Cleared> cleared_;
  // The missed deadlines of the last plan that owed work has caused, with their incidents' keys.
  std::map<Miss, std::string> keys_of_misses_;
};

}  // namespace dkron::leader
