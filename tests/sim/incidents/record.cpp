#include "incidents/record.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "report.h"

namespace dkron::sim {
namespace {

constexpr const char* kOutageKey = "outage";
constexpr const char* kPauseKey = "scheduler_paused";
constexpr Duration kObservationGap = seconds(1);
// The leader has read the state that long before it writes a message.
constexpr Duration kReadingTime = seconds(3);
// An incident opens about five seconds after the leader has read of its problem.
constexpr Duration kOpeningTime = seconds(10);

// Whether the incident also covers the work that its problem has cost.
bool is_shared(const std::string& key) {
  return key == kOutageKey || key == kPauseKey;
}

std::string at_text(Instant time) {
  return format_rfc3339(time.floor_seconds());
}

}  // namespace

void IncidentRecord::follow(Instant now, const std::set<std::string>& present, Periods* all) {
  for (const std::string& key : present) {
    std::vector<Period>& periods = (*all)[key];
    if (periods.empty() || periods.back().to) periods.push_back({now});
  }
  for (auto& [key, periods] : *all) {
    if (!periods.back().to && !present.contains(key)) periods.back().to = now - kObservationGap;
  }
}

void IncidentRecord::observe(Instant now, const std::set<std::string>& problems,
                             const std::set<std::string>& silenced) {
  std::set<std::string> unsilenced;
  std::ranges::set_difference(problems, silenced, std::inserter(unsilenced, unsilenced.end()));
  follow(now, problems, &problems_);
  follow(now, silenced, &silences_);
  follow(now, unsilenced, &unsilenced_problems_);
}

void IncidentRecord::check_not_silenced(const std::string& key, Instant at) const {
  if (!silences_.contains(key)) return;
  for (const Period& silence : silences_.at(key)) {
    if (silence.from + kReadingTime <= at && at <= silence.to.value_or(at))
      fail_simulation("incident " + key + " gets bad news of " + at_text(at) + " in a silence");
  }
}

void IncidentRecord::on_accepted(const store::AlertMessage& message) {
  cut_off_at_.reset();
  if (!ids_.insert(message.id()).second) {
    ++duplicates_;
    return;
  }
  const std::string key = message.key().substr(message.key().find('/') + 1);
  const Instant at = Instant::from_unix_nanos(message.at_ns());
  std::vector<Period>& periods = incidents_[key];
  const bool is_open = !periods.empty() && !periods.back().to;
  if (is_open == (message.state() == store::AlertMessage::OPEN)) {
    fail_simulation(fmt::format("incident {} gets {} of {} while it is {}", key,
                                store::AlertMessage::State_Name(message.state()), at_text(at),
                                is_open ? "open" : "not open"));
  }
  if (message.title().empty()) fail_simulation("a message of incident " + key + " has no title");
  if (!is_open) periods.push_back({at});
  std::vector<Period>& critical = critical_incidents_[key];
  const bool was_critical = !critical.empty() && !critical.back().to;
  if (!was_critical && message.severity() == "critical") critical.push_back({at});
  if (message.state() == store::AlertMessage::RESOLVED) {
    periods.back().to = at;
    if (!critical.empty() && !critical.back().to) critical.back().to = at;
  } else if (!is_open || !is_shared(key)) {
    bad_news_.emplace_back(key, at);
  }
}

void IncidentRecord::on_failed_try(Instant now, bool is_revoked) {
  const Instant limit = now + (is_revoked ? seconds(10) : seconds(75));
  cut_off_at_ = std::min(cut_off_at_.value_or(limit), limit);
}

void IncidentRecord::on_heartbeat(Instant now, bool is_receiver_up) {
  ++heartbeats_;
  if (is_receiver_up) cut_off_at_.reset();
  if (cut_off_at_ && now > *cut_off_at_)
    fail_simulation("a heartbeat arrives at " + at_text(now) + ", although alerts cannot");
}

bool IncidentRecord::overlaps(const Periods& all, const std::string& key, Instant from,
                              Instant to) {
  return all.contains(key) && std::ranges::any_of(all.at(key), [&](const Period& one) {
           return one.from <= to && one.to.value_or(from) >= from;
         });
}

bool IncidentRecord::has_new_leader(Instant from, Instant to) const {
  return overlaps(problems_, kOutageKey, from, to) ||
         std::ranges::any_of(leaders_, [&](Instant at) { return from <= at && at <= to; });
}

// When the first leader since `from` has lasted a minute.
Instant IncidentRecord::find_lasting_leader(Instant from) const {
  while (has_new_leader(from, from + minutes(1))) from = from + kObservationGap;
  return from + minutes(1);
}

void IncidentRecord::check_reported(const std::string& key, const Period& problem) const {
  const Instant end = problem.to.value();
  if (key == kOutageKey) {
    // If no server has survived, the next leader that lasts reports it.
    if (end - problem.from >= minutes(1) &&
        !overlaps(incidents_, key, problem.from, find_lasting_leader(end)))
      fail_simulation("the outage from " + at_text(problem.from) + " is never reported");
    return;
  }
  for (Instant at = problem.from + minutes(1); at <= end; at = at + seconds(5)) {
    // A new problem of the job can follow the one that the shared incident has covered.
    const auto is_shared_in = [&](const std::string& one) {
      return key.starts_with("job/") && overlaps(incidents_, one, at - kOpeningTime, at);
    };
    const bool is_open =
        overlaps(incidents_, key, at, at) || is_shared_in(kOutageKey) || is_shared_in(kPauseKey);
    if (!is_open && !has_new_leader(at - minutes(1), at))
      fail_simulation(fmt::format("{} is wrong since {}, but has no incident at {}", key,
                                  at_text(problem.from), at_text(at)));
  }
}

void IncidentRecord::check_miss_reported(const std::string& key, Instant at) const {
  const Instant limit = at + seconds(30);
  const auto is_critical = [&](const std::string& one) {
    return overlaps(critical_incidents_, one, at, limit);
  };
  if (is_critical(key) || is_critical(kOutageKey) || is_critical(kPauseKey) ||
      has_new_leader(at, limit) || overlaps(silences_, key, at, limit))
    return;
  fail_simulation("the deadline of " + key + " that was missed at " + at_text(at) +
                  " is not reported");
}

void IncidentRecord::check_justified(const std::string& key, const Period& incident) const {
  if (!incident.to) fail_simulation("incident " + key + " is never resolved");
  // The findings about the receiver itself are not modeled.
  if (key == "notifications_failing") return;
  // An outage costs work until it is finished, and a finding is cleared slowly.
  const Duration delay = key.starts_with("job/") ? kReadingTime : hours(1);
  if (!overlaps(problems_, key, incident.from - delay, incident.from))
    fail_simulation("incident " + key + " opens at " + at_text(incident.from) +
                    " without a problem");
  const Instant end = *incident.to;
  if (overlaps(problems_, key, end - kReadingTime * 2, end - kReadingTime * 2) &&
      overlaps(problems_, key, end, end))
    fail_simulation("incident " + key + " resolves at " + at_text(end) +
                    " while its problem lasts");
}

void IncidentRecord::check_end() const {
  for (const auto& [key, at] : bad_news_) check_not_silenced(key, at);
  for (const auto& [key, at] : misses_) check_miss_reported(key, at);
  for (const auto& [key, periods] : incidents_) {
    for (const Period& incident : periods) check_justified(key, incident);
  }
  for (const auto& [key, periods] : problems_) {
    if (!periods.back().to) fail_simulation(key + " is still wrong in the end");
  }
  for (const auto& [key, periods] : unsilenced_problems_) {
    for (const Period& problem : periods) check_reported(key, problem);
  }
}

std::string IncidentRecord::summary() const {
  std::size_t incidents = 0;
  for (const auto& [key, periods] : incidents_) incidents += periods.size();
  return fmt::format("{} incidents in {} messages, {} duplicates, {} heartbeats", incidents,
                     ids_.size(), duplicates_, heartbeats_);
}

}  // namespace dkron::sim
