#include "roles/leader/incidents/planner.h"

#include <algorithm>
#include <set>

#include "lib/base/assert.h"
#include "roles/leader/incidents/grouping.h"

namespace dkron::leader {
namespace {

using store::AlertMessage;

// A time that is far ahead comes from a clock that was wrong.
bool has_passed(std::int64_t since_ns, Duration gap, Instant now) {
  const Duration age = now - Instant::from_unix_nanos(since_ns);
  return age >= gap || age < -hours(1);
}

// Raises the marks of the worst that the incident has been.
void raise_marks(const ProblemGroup& group, store::Incident* incident) {
  std::set<std::uint64_t> reported;
  for (const Problem* problem : group.muted) {
    if (is_reported(*problem, *incident)) reported.insert(identity_of(*problem));
  }
  incident->set_kinds(incident->kinds() &
                      ~auth::bit(Problem::Kind::Finding));  // Only while it lasts.
  std::uint64_t amount = 0;
  for (const Problem* problem : group.audible) {
    incident->set_severity(std::max(incident->severity(), std::uint32_t(problem->severity)));
    incident->set_kinds(incident->kinds() | auth::bit(problem->kind));
    incident->set_newest_onset_ns(std::max(incident->newest_onset_ns(), problem->onset_ns));
    amount += problem->amount;
    if (std::ssize(reported) < kReportedProblemsLimit) reported.insert(identity_of(*problem));
  }
  incident->set_amount(amount);
  incident->mutable_reported()->Assign(reported.begin(), reported.end());
  incident->mutable_reported()->Truncate(
      std::min(incident->reported_size(), kReportedProblemsLimit));
}

bool is_worse(const ProblemRefs& problems, const store::Incident& sent, Instant now) {
  const Duration usual_gap =
      std::clamp(Duration(sent.sent_at_ns() - sent.since_ns()),
                 IncidentPlanner::kShortestNewProblemGap, IncidentPlanner::kLongestNewProblemGap);
  std::uint64_t amount = 0;
  for (const Problem* problem : problems) {
    if (std::uint32_t(problem->severity) > sent.severity() ||
        (sent.kinds() & auth::bit(problem->kind)) == 0)
      return true;
    const Duration gap = problem->severity == alerts::Severity::Critical
                             ? IncidentPlanner::kCriticalProblemGap
                             : usual_gap;
    if (has_passed(sent.sent_at_ns(), gap, now) && !is_reported(*problem, sent)) return true;
    amount += problem->amount;
  }
  // The further times of a job that keeps failing are no new problems.
  return amount > sent.amount() &&
         has_passed(sent.sent_at_ns(), IncidentPlanner::kMoreWorkGap, now);
}

// Whether problems remain that the destination would expect in the incident.
bool leaves_rest(const alerts::Destination& destination, const store::Incident& incident,
                 const std::vector<KeyedProblem>& problems) {
  const bool is_edited =
      Instant::from_unix(destination.row().changed_at().seconds() + 1).unix_nanos() >
      incident.since_ns();
  return std::ranges::any_of(problems, [&](const KeyedProblem& one) {
    if (*one.key != incident.key()) return false;
    const bool is_of_job = !one.problem->job.name.empty();
    if (is_of_job && destination.covers(one.problem->job)) return true;
    return (is_edited || !is_of_job) && is_reported(*one.problem, incident);
  });
}

bool has_owed_work(const ProblemGroups& groups) {
  const auto is_owed = [](const Problem* one) { return one->kind == Problem::Kind::Owed; };
  return std::ranges::any_of(groups, [&is_owed](const auto& group) {
    return std::ranges::any_of(group.second.audible, is_owed) ||
           std::ranges::any_of(group.second.muted, is_owed);
  });
}

}  // namespace

struct IncidentPlanner::Subject {
  const alerts::Destination& destination;
  const std::string& key;
  const ProblemGroup& group;

  Name name() const { return {destination.name(), key}; }
  // A step that keeps the incident as it is.
  IncidentStep start_step() const {
    IncidentStep step{&destination};
    if (group.open != nullptr) step.incident = *group.open;
    step.previous_sequence = step.incident.sequence();
    step.incident.set_sequence(step.previous_sequence + 1);
    step.problems = group.audible.empty() ? group.muted : group.audible;
    return step;
  }
};

std::vector<IncidentStep> IncidentPlanner::plan(const View& view) {
  std::vector<IncidentStep> steps;
  std::map<std::string, ProblemGroups> groups;  // By destination.
  for (const store::Incident& incident : view.incidents) {
    if (find_destination(view.destinations, incident.destination()) != nullptr) {
      groups[incident.destination()][incident.key()].open = &incident;
    } else {
      steps.push_back({nullptr, incident, incident.sequence(), std::nullopt, true});
    }
  }
  std::vector<KeyedProblem> problems = assign_keys(view.problems);
  keep_keys_of_misses(&problems);
  for (const alerts::Destination& destination : view.destinations) {
    if (destination.row().disabled()) continue;
    ProblemGroups& own = groups[destination.name()];
    own.try_emplace(std::string(kOutageIncident));
    group_problems(destination, view.silences, problems, kJobIncidentsLimit, &own);
    for (const auto& [key, group] : own) {
      auto step = plan_incident(view, {destination, key, group});
      if (!step) continue;
      step->leaves_rest =
          step->erases && group.open != nullptr && leaves_rest(destination, *group.open, problems);
      step->leaves_owed = step->erases && has_owed_work(own);
      steps.push_back(std::move(*step));
    }
  }
  since_ = std::exchange(still_since_, {});
  std::erase_if(cleared_,
                [&view](const auto& one) { return view.now - one.second.at > kRelapseTime; });
  std::ranges::stable_partition(
      steps, [](const IncidentStep& step) { return step.incident.key() == kOutageIncident; });
  return steps;
}

// A missed deadline outlasts the owed work that has caused it, and stays in that work's incident.
// Otherwise, settling the work would make another incident critical. It moves only to the job's own
// incident, when work of that job fails for a reason of its own.
void IncidentPlanner::keep_keys_of_misses(std::vector<KeyedProblem>* problems) {
  const auto before = std::exchange(keys_of_misses_, {});
  for (auto& [problem, key, has_cause] : *problems) {
    if (problem->kind != Problem::Kind::DeadlineMissed) continue;
    const Miss miss(problem->uid, problem->missed_time_ns);
    const auto known = before.find(miss);
    if (!has_cause && known == before.end()) continue;
    const bool has_own_cause = has_cause && *key == problem->families.front();
    const bool stays = known != before.end() && !has_own_cause;
    key = &keys_of_misses_.try_emplace(miss, stays ? known->second : *key).first->second;
  }
}

bool IncidentPlanner::has_lasted(const View& view, const Subject& subject, const char* condition,
                                 Duration length) {
  const std::pair<Name, std::string> key(subject.name(), condition);
  const Duration since = since_.try_emplace(key, view.now).first->second;
  still_since_[key] = since;
  return view.now - since >= length;
}

std::optional<IncidentStep> IncidentPlanner::plan_incident(const View& view,
                                                           const Subject& subject) {
  const ProblemGroup& group = subject.group;
  if (subject.key == kOutageIncident) {
    if (view.holds_outage) return std::nullopt;
    if (auto step = follow_outage(view, subject)) return step;
  }
  if (group.open == nullptr) {
    if (group.audible.empty() || !has_lasted(view, subject, "present", kGatherTime))
      return std::nullopt;
    return open(view, subject);
  }
  const auto message = choose_message(view, subject);
  if (!message) return std::nullopt;
  IncidentStep step = subject.start_step();
  step.message = message;
  step.erases = message == AlertMessage::RESOLVED;
  if (step.erases) cleared_[subject.name()] = {view.now, Duration(group.open->clear_after_ns())};
  step.incident.set_refreshed_at_ns(view.wall.unix_nanos());
  if (message == AlertMessage::REFRESH) return step;
  step.incident.set_sent_at_ns(view.wall.unix_nanos());
  step.incident.set_address_id(subject.destination.row().address_id());
  step.incident.set_is_outdated(false);
  raise_marks(group, &step.incident);
  return step;
}

IncidentStep IncidentPlanner::open(const View& view, const Subject& subject) const {
  DK_ASSERT(subject.group.open == nullptr);
  IncidentStep step = subject.start_step();
  step.message = AlertMessage::OPEN;
  store::Incident& incident = step.incident;
  const std::int64_t now_ns = view.wall.unix_nanos();
  incident.set_destination(subject.destination.name());
  incident.set_key(subject.key);
  incident.set_series(subject.key == kOutageIncident ? view.outage_series
                                                     : static_cast<std::uint64_t>(now_ns));
  incident.set_since_ns(now_ns);
  incident.set_sent_at_ns(now_ns);
  incident.set_refreshed_at_ns(now_ns);
  incident.set_address_id(subject.destination.row().address_id());
  // A finding has been damped before it got here.
  const bool is_finding =
      std::ranges::all_of(step.problems, [](const Problem* one) { return one->uid == 0; });
  Duration clear_after = is_finding ? Duration(0) : kClearTime;
  if (subject.key == kOutageIncident) clear_after = kOutageClearTime;
  if (const auto last = cleared_.find(subject.name());
      last != cleared_.end() && subject.key.starts_with(kJobIncident))
    clear_after = std::clamp(last->second.took * kRelapseFactor, kClearTime, kRelapseTime);
  incident.set_clear_after_ns(clear_after.count());
  raise_marks(subject.group, &incident);
  return step;
}

// It takes over the message that a server has sent without the log, or sends that one now.
std::optional<IncidentStep> IncidentPlanner::follow_outage(const View& view,
                                                           const Subject& subject) const {
  const alerts::Destination& destination = subject.destination;
  if (!view.ended_outage) return std::nullopt;
  const std::optional<store::OutageAlert>& alert = view.ended_outage->alert;
  const bool is_accepted = alert && std::ranges::contains(alert->accepted_by(), destination.name());
  const bool is_new =
      Instant::from_unix(destination.row().created_at().seconds()) > view.ended_outage->since;
  if (!is_accepted &&
      (is_new || view.silences.mutes("") || !destination.wants({}, alerts::Event::Cluster)))
    return std::nullopt;
  const bool is_open = subject.group.open != nullptr;
  IncidentStep step = is_open ? subject.start_step() : open(view, subject);
  if (!is_open) step.incident.set_since_ns(view.ended_outage->since.unix_nanos());
  if (is_accepted) {
    step.message.reset();
    step.incident.set_title(alert->title());
  } else if (is_open) {
    step.message = AlertMessage::UPDATE;
    // A server that could not report its alert may have sent it with the next sequence number.
    if (!alert) step.incident.set_sequence(step.incident.sequence() + 1);
    step.incident.clear_event();
    step.incident.set_sent_at_ns(view.wall.unix_nanos());
    raise_marks(subject.group, &step.incident);
  }
  step.incident.set_severity(std::uint32_t(alerts::Severity::Critical));
  step.incident.set_was_down(true);
  // The receiver may take our message for a duplicate of "no leader".
  step.incident.set_is_outdated(alert.has_value());
  return step;
}

std::optional<AlertMessage::State> IncidentPlanner::choose_message(const View& view,
                                                                   const Subject& subject) {
  const ProblemGroup& group = subject.group;
  const store::Incident& sent = *group.open;
  const store::Destination& settings = subject.destination.row();
  if (group.is_empty()) {
    const bool is_over = has_lasted(view, subject, "absent", Duration(sent.clear_after_ns()));
    return is_over ? std::optional(AlertMessage::RESOLVED) : std::nullopt;
  }
  if (sent.is_outdated()) return AlertMessage::UPDATE;
  const bool is_audible = !group.audible.empty();
  if (is_audible && sent.address_id() != settings.address_id()) return AlertMessage::OPEN;
  // Its cause has ended, so the next step is now about the work that it has cost.
  const auto is_finding = [](const Problem* one) { return one->kind == Problem::Kind::Finding; };
  const bool has_only_cost = is_audible &&
                             (sent.kinds() & auth::bit(Problem::Kind::Finding)) != 0 &&
                             std::ranges::none_of(group.audible, is_finding);
  if ((has_only_cost || is_worse(group.audible, sent, view.wall)) &&
      has_lasted(view, subject, "worse", kGatherTime))
    return AlertMessage::UPDATE;
  const Duration reminder(settings.remind_after_ns());
  const bool reminds =
      is_audible && reminder > Duration(0) && has_passed(sent.sent_at_ns(), reminder, view.wall);
  const bool refreshes = subject.destination.format() == alerts::Format::Alertmanager &&
                         has_passed(sent.refreshed_at_ns(), kRefreshGap, view.wall);
  if ((!reminds && !refreshes) || view.is_queued(sent.notification_id())) return std::nullopt;
  return reminds ? AlertMessage::REMINDER : AlertMessage::REFRESH;
}

}  // namespace dkron::leader
