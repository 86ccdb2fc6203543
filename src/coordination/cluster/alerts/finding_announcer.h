// FindingAnnouncer: decides when a server sends that a finding has appeared or cleared.
//
// Every server has one, and shows it the assessment about once a second. The leader's messages go
// through the log, which also records what is open. During an outage, one server sends from memory.
// It then owns those findings until the log has recorded them, and its health report keeps the
// other servers from repeating them.
//
// It has no clock and does no I/O. Not thread-safe.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "coordination/cluster/alerts/finding_messages.h"

namespace dkron::cluster {

class FindingAnnouncer {
 public:
  // The time without a finding, divided by kDecayDivisor, is subtracted from the time with it.
  static constexpr int kDecayDivisor = 4;
  static constexpr Duration kAppearAfter = seconds(30);
  // Without a break, under one leader. This also covers the time in which a new one checks all
  // nodes.
  static constexpr Duration kClearAfter = seconds(30);
  // A finding that returns within kRelapseTime takes that many times as long to clear.
  static constexpr int kRelapseFactor = 10;
  static constexpr Duration kRelapseTime = hours(1);
  // For what a new leader finds only after its own attempts have failed.
  static constexpr Duration kSlowCheckTime = minutes(10);
  // A message that the log has not accepted for this long is sent from memory.
  static constexpr Duration kRecordTimeout = seconds(20);
  // Further findings wait, except for an outage.
  static constexpr int kOpenLimit = state::kAnnouncedFindingsLimit / 2;

  struct View {
    Duration now{0};  // Steady time.
    Instant wall{};
    Findings findings{};
    std::string leader{};
    bool is_leader = false;
    bool reports_outages = false;         // True on one of the servers that reach each other.
    store::AnnouncedFindings recorded{};  // May be a few seconds old.
    std::set<std::string> owned_by_others{};
    std::set<std::string> unchecked_codes{};  // Their absence means nothing yet.
  };
  struct Actions {
    std::vector<state::FindingUpdate> send_now;
    // If it fails or is left out, the next call returns it again.
    store::AnnounceFindingsCommand record;
  };

  explicit FindingAnnouncer(store::AnnouncedFindings owned = {}) : owned_(std::move(owned)) {}

  Actions observe(const View& view);
  void on_recorded(const store::AnnounceFindingsCommand& command);
  // To be kept across restarts.
  const store::AnnouncedFindings& owned() const { return owned_; }

 private:
  // Only time that was observed counts, so a stalled process concludes nothing.
  struct History {
    std::optional<Finding> present{};
    Instant since{};
    Duration weight{0};  // Up to kAppearAfter.
    Duration absent_for{0};
    Duration unrecorded_for{0};
    bool is_seen_under_leader = false;
    Duration last_clear_after{0};  // 0 unless it has been open recently.
    Duration last_open_at{0};
  };

  void follow_leader(const View& view, Duration elapsed);
  void follow_findings(const View& view, Duration elapsed);
  void add_clearings(const View& view, Duration elapsed, Actions* actions);
  void add_appearances(const View& view, Duration elapsed, Actions* actions);
  bool is_awaiting_check(const View& view, const store::AnnouncedFinding& finding) const;
  const store::AnnouncedFinding* find_open(const View& view, const std::string& key) const;
  bool should_announce(const View& view, const std::string& key, const Finding& finding) const;
  void send_from_memory(state::FindingUpdate update, Actions* actions);

  store::AnnouncedFindings owned_;
  std::map<std::string, History> histories_;
  std::optional<Duration> observed_at_;
  std::string leader_;  // Empty during an outage.
  Duration leader_for_{0};
  bool has_seen_leader_ = false;
};

}  // namespace dkron::cluster
