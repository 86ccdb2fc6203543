#include "coordination/cluster/alerts/finding_announcer.h"

#include <algorithm>

#include "coordination/cluster/health/assessment.h"
#include "lib/base/assert.h"

namespace dkron::cluster {
namespace {

constexpr Duration kLongestObservation = seconds(5);
// By then, a new leader has the reports of what other servers have just sent from memory.
constexpr Duration kReportDelay = seconds(3);

bool is_about_silence(const Finding& finding) {
  return finding.is("voter_down") || finding.is("agent_failed") || finding.is("standby_down") ||
         finding.is("node_unreachable");
}

// What an assessment leaves out although it may still be true.
class BlindSpots {
 public:
  explicit BlindSpots(const Findings& findings) {
    for (const Finding& finding : findings) {
      ++counts_[finding.code];
      if (is_about_silence(finding) && !finding.node.empty()) silent_nodes_.insert(finding.node);
      if (const std::string_view milder = mildest_form_of(finding.code); milder != finding.code)
        worsened_.emplace(milder, finding.node);
    }
  }

  bool may_hide(const store::AnnouncedFinding& finding) const {
    if (finding.key() == kOutageKey || finding.key() == finding.code()) return false;
    const auto count = counts_.find(finding.code());
    return silent_nodes_.contains(finding.node()) ||
           worsened_.contains({finding.code(), finding.node()}) ||
           (count != counts_.end() && count->second > kFindingsPerCode);
  }

 private:
  std::map<std::string, std::size_t> counts_;
  std::set<std::string> silent_nodes_;
  std::set<std::pair<std::string, std::string>> worsened_;  // Codes, with their nodes.
};

bool try_add_update(state::FindingUpdate update, store::AnnounceFindingsCommand* command) {
  if (command->updates_size() == state::kFindingUpdatesPerCommand) return false;
  *command->add_updates() = std::move(update);
  return true;
}

}  // namespace

FindingAnnouncer::Actions FindingAnnouncer::observe(const View& view) {
  const Duration elapsed =
      std::min(view.now - observed_at_.value_or(view.now), kLongestObservation);
  DK_ASSERT(elapsed >= Duration(0));
  observed_at_ = view.now;
  follow_leader(view, elapsed);
  follow_findings(view, elapsed);
  Actions actions;
  actions.record.set_at_ns(view.wall.unix_nanos());
  add_clearings(view, elapsed, &actions);
  add_appearances(view, elapsed, &actions);
  if (leader_.empty()) return actions;
  for (const store::AnnouncedFinding& finding : owned_.list()) {
    state::FindingUpdate without_message;
    *without_message.mutable_finding() = finding;
    try_add_update(std::move(without_message), &actions.record);
  }
  return actions;
}

void FindingAnnouncer::on_recorded(const store::AnnounceFindingsCommand& command) {
  for (state::FindingUpdate update : command.updates()) {
    if (update.is_cleared()) continue;
    update.set_is_cleared(true);
    state::update_announced(update, &owned_);
    History& history = histories_[update.finding().key()];
    history.unrecorded_for = Duration(0);
    // Our copy of the record may lag, and an outage that resumes meanwhile is still the same one.
    history.weight = Duration(0);
  }
}

void FindingAnnouncer::follow_leader(const View& view, Duration elapsed) {
  const bool is_outage =
      std::ranges::contains(view.findings, Severity::Critical, &Finding::severity);
  const std::string leader = is_outage ? std::string() : view.leader;
  has_seen_leader_ = has_seen_leader_ || !leader.empty();
  leader_for_ += elapsed;
  if (std::exchange(leader_, leader) == leader) return;
  leader_for_ = Duration(0);
  for (auto& [key, history] : histories_) {
    history.absent_for = Duration(0);
    history.is_seen_under_leader = false;
  }
}

void FindingAnnouncer::follow_findings(const View& view, Duration elapsed) {
  for (auto& [key, history] : histories_) history.present.reset();
  for (const Finding& finding : view.findings) {
    // The cause of an outage names the missing servers, which may only be cut off from this one.
    if (leader_.empty() && (is_about_silence(finding) || finding.is("voter_stuck"))) continue;
    History& history = histories_[announcement_key(finding)];
    if (!history.present) history.present = finding;
  }
  for (auto& [key, history] : histories_) {
    if (history.weight == Duration(0)) history.since = view.wall;
    history.weight =
        std::clamp(history.weight + (history.present ? elapsed : -elapsed / kDecayDivisor),
                   Duration(0), kAppearAfter);
    if (view.now - history.last_open_at > kRelapseTime) history.last_clear_after = Duration(0);
    if (!history.present) continue;
    history.absent_for = Duration(0);
    // Until then, the finding may come from the last report of the previous leader.
    if (leader_for_ >= kClearAfter) history.is_seen_under_leader = true;
  }
  std::erase_if(histories_, [](const auto& entry) {
    const History& history = entry.second;
    return !history.present && history.weight == Duration(0) &&
           history.last_clear_after == Duration(0);
  });
}

bool FindingAnnouncer::is_awaiting_check(const View& view,
                                         const store::AnnouncedFinding& finding) const {
  if (histories_.at(finding.key()).is_seen_under_leader) return false;
  const std::string& code = finding.code();
  const bool is_slow =
      (is_about_backups(code) && code != "backup_off") || code == "credentials_stuck";
  return view.unchecked_codes.contains(code) || (is_slow && leader_for_ < kSlowCheckTime);
}

void FindingAnnouncer::add_clearings(const View& view, Duration elapsed, Actions* actions) {
  const BlindSpots blind_spots(view.findings);
  for (const store::AnnouncedFinding& finding : view.recorded.list()) {
    History& history = histories_[finding.key()];
    history.last_clear_after =
        std::clamp(Duration(finding.clear_after_ns()), kClearAfter, kRelapseTime);
    history.last_open_at = view.now;
    const bool is_absent = !history.present && !leader_.empty() && !blind_spots.may_hide(finding) &&
                           !is_awaiting_check(view, finding);
    history.absent_for = is_absent ? history.absent_for + elapsed : Duration(0);
    if (history.absent_for < history.last_clear_after) continue;
    history.weight = Duration(0);
    if (view.is_leader) try_add_update(describe_clearing(finding), &actions->record);
  }
}

const store::AnnouncedFinding* FindingAnnouncer::find_open(const View& view,
                                                           const std::string& key) const {
  if (const auto* owned = state::find_announced(owned_, key)) return owned;
  // The state of a server that has started during the outage can be of any age.
  return has_seen_leader_ || key != kOutageKey ? state::find_announced(view.recorded, key)
                                               : nullptr;
}

bool FindingAnnouncer::should_announce(const View& view, const std::string& key,
                                       const Finding& finding) const {
  const bool is_owned = state::find_announced(owned_, key) != nullptr;
  if (!is_owned && view.owned_by_others.contains(key)) return false;
  if (const store::AnnouncedFinding* sent = find_open(view, key)) {
    const Duration age = view.wall - Instant::from_unix_nanos(sent->sent_at_ns());
    // A message from memory may have been lost, perhaps to the fault that it reports.
    const bool is_repeated =
        leader_.empty() && (is_owned || key == kOutageKey) && age >= kFindingRepeatInterval;
    if (!is_repeated && !has_worsened(*sent, finding, age)) return false;
    if (is_owned) return true;
  }
  if (!leader_.empty()) return view.is_leader && leader_for_ >= kReportDelay;
  return view.reports_outages && finding.severity != Severity::Warning;
}

void FindingAnnouncer::add_appearances(const View& view, Duration elapsed, Actions* actions) {
  int open = view.recorded.list_size() + owned_.list_size();
  for (auto& [key, history] : histories_) {
    const Duration waited = std::exchange(history.unrecorded_for, Duration(0));
    if (!history.present || history.weight < kAppearAfter) continue;
    if (!should_announce(view, key, *history.present)) continue;
    const store::AnnouncedFinding* sent = find_open(view, key);
    if (sent == nullptr && ++open > kOpenLimit && key != kOutageKey) continue;
    state::FindingUpdate update = describe_appearance(*history.present, history.since, sent);
    store::AnnouncedFinding& row = *update.mutable_finding();
    row.set_sent_at_ns(view.wall.unix_nanos());
    row.set_clear_after_ns(
        std::clamp(history.last_clear_after * kRelapseFactor, kClearAfter, kRelapseTime).count());
    if (sent != nullptr) {
      row.set_revision(sent->revision() + 1);
      row.set_since_ns(sent->since_ns());
      row.set_clear_after_ns(sent->clear_after_ns());
    }
    if (leader_.empty() || waited >= kRecordTimeout) {
      send_from_memory(std::move(update), actions);
    } else if (try_add_update(std::move(update), &actions->record)) {
      history.unrecorded_for = waited + elapsed;
    }
  }
}

void FindingAnnouncer::send_from_memory(state::FindingUpdate update, Actions* actions) {
  if (state::update_announced(update, &owned_)) actions->send_now.push_back(std::move(update));
}

}  // namespace dkron::cluster
