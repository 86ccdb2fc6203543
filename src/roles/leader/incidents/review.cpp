#include "roles/leader/incidents/review.h"

#include <algorithm>
#include <utility>

#include "core/state/alerts/alert_rows.h"
#include "core/state/cluster/outages.h"
#include "core/state/commands.h"
#include "core/state/outbox/outbox.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "roles/leader/incidents/cluster_problems.h"
#include "roles/leader/incidents/messages.h"
#include "roles/leader/incidents/outage_alerter.h"

namespace dkron::leader {
namespace {

// Apart from the steps about an outage, which belong with their AlertState.
constexpr std::size_t kIncidentStepsPerCommand = 32;
// An older one is from before there was a destination.
constexpr Duration kRecentOutage = hours(1);

// Moves the state's cursor past it. Those before a restore belong to the cluster of the snapshot.
std::optional<EndedOutage> take_ended_outage(const store::Outages& outages, Instant restored_at,
                                             Instant now, store::AlertState* state) {
  std::optional<EndedOutage> ended;
  std::int64_t until = state->outages_until_ns();
  if (Instant::from_unix_nanos(until) > now + kRecentOutage) until = 0;  // A clock was wrong.
  const std::int64_t known_until =
      std::max(until, std::max(restored_at, now - kRecentOutage).unix_nanos());
  for (const store::Outage& outage : outages.list()) {
    if (outage.until_ns() <= known_until || outage.until_ns() > now.unix_nanos() ||
        Duration(outage.until_ns() - outage.since_ns()) < OutageAlerter::kAlertAfter)
      continue;
    if (!ended) ended = EndedOutage{Instant::from_unix_nanos(outage.since_ns())};
  }
  if (state->has_reported())
    ended = {Instant::from_unix_nanos(state->reported().since_ns()), state->reported()};
  if (!ended) return ended;
  state->set_outages_until_ns(std::max(now.unix_nanos(), state->reported().sent_at_ns()));
  state->clear_reported();
  return ended;
}

Result<store::RetryNotificationsCommand> find_given_up(const store::Reader& reader, Instant now) {
  DK_ASSIGN(const auto queued, state::list_notifications(reader));
  std::map<std::uint64_t, const store::Notification*> last;  // By topic.
  for (const store::Notification& row : queued) {
    if (row.is_ordered()) last[row.topic()] = &row;
  }
  store::RetryNotificationsCommand retry;
  model::set_time(retry.mutable_now(), now);
  for (const auto& [topic, row] : last) {
    if (retry.ids_size() < state::kNotificationsPerCommand && row->deliveries_size() == 1 &&
        row->deliveries(0).state() == store::Delivery::FAILED &&
        now - model::get_time(row->deliveries(0).last_try()) >= IncidentReview::kRetryGap)
      retry.add_ids(row->id());
  }
  return retry;
}

Result<void> add_steps(const MessageContext& context, std::vector<IncidentStep> steps,
                       store::UpdateIncidentsCommand* command) {
  std::size_t count = 0;
  for (IncidentStep& step : steps) {
    if (step.incident.key() != kOutageIncident && ++count > kIncidentStepsPerCommand) break;
    auto& change = *command->add_changes();
    if (step.incident.cluster().empty()) step.incident.set_cluster(context.router.cluster_name());
    if (step.message) {
      DK_ASSIGN(*change.mutable_message(), write_message(context, &step));
    }
    change.set_previous_sequence(step.previous_sequence);
    change.set_erases(step.erases);
    *change.mutable_incident() = std::move(step.incident);
  }
  return {};
}

}  // namespace

Result<void> IncidentReview::update_jobs(const store::Reader& reader, const Request& request) {
  if (request.changed_jobs.empty()) return {};
  DK_ASSIGN(auto problems, jobs_.read(reader, request.changed_jobs, request.wall));
  for (const std::uint64_t uid : request.changed_jobs) by_job_.erase(uid);
  for (Problem& problem : problems) by_job_[problem.uid].push_back(std::move(problem));
  return {};
}

Result<IncidentReview::Outcome> IncidentReview::run(const store::Reader& reader,
                                                    const Request& request) {
  using state::read_message;
  DK_TRY(update_jobs(reader, request));
  DK_ASSIGN(const auto outages, read_message<store::Outages>(reader, state::kOutagesKey));
  DK_ASSIGN(const auto incidents, state::list_incidents(reader));
  Outcome outcome{.has_incidents = !incidents.empty()};
  const std::string row = outages.SerializeAsString();
  outcome.has_new_outages = std::exchange(outages_, row) != row;
  if (outcome.has_new_outages || !request.knows_all_jobs || request.leading_for < kSettlingTime)
    return outcome;

  DK_ASSIGN(const Problems of_cluster,
            read_cluster_problems(reader, request.findings, request.wall));
  DK_ASSIGN(const auto silences, read_message<store::Silences>(reader, state::kSilencesKey));
  DK_ASSIGN(const auto before, read_message<store::AlertState>(reader, state::kAlertStateKey));
  ProblemRefs problems;
  for (const Problem& problem : of_cluster) problems.push_back(&problem);
  DK_ASSIGN(const Problems of_deleted,
            jobs_.read_deleted(reader, request.deleted_misses, request.wall));
  for (const Problem& problem : of_deleted) problems.push_back(&problem);
  for (auto& [uid, own] : by_job_) {
    std::erase_if(own, [&request](const Problem& one) {
      return !one.expires_at.is_zero() && one.expires_at <= request.wall;
    });
    for (const Problem& problem : own) problems.push_back(&problem);
  }
  std::erase_if(by_job_, [](const auto& job) { return job.second.empty(); });
  const bool holds_outage = request.leading_for < kOutageSettlingTime;
  store::AlertState after = before;
  DK_ASSIGN(const auto restore, state::read_restore(reader));
  const auto ended = holds_outage
                         ? std::nullopt
                         : take_ended_outage(outages, model::get_time(restore.decided_until()),
                                             request.wall, &after);
  outcome.knows_outages = !holds_outage && !ended;
  const auto is_queued = [&reader](std::uint64_t id) {
    return reader.get(state::notification_key(id)).value_or(std::nullopt).has_value();
  };
  std::vector<IncidentStep> steps =
      planner_.plan({request.now, request.wall, request.router->stored(),
                     alerts::SilenceSet(silences, request.wall), incidents, problems,
                     before.outage_series(), holds_outage, ended, is_queued});

  store::UpdateIncidentsCommand command;
  const bool opens_outage = std::ranges::any_of(steps, [](const IncidentStep& step) {
    return step.previous_sequence == 0 && step.incident.key() == kOutageIncident;
  });
  if (ended || opens_outage) {
    after.set_outage_series(before.outage_series() + 1);
    *command.mutable_previous_state() = before;
    *command.mutable_state() = after;
  }
  DK_TRY(add_steps({reader, *request.router, jobs_, request.wall}, std::move(steps), &command));
  if (command.ByteSizeLong() > 0)
    outcome.commands.push_back(state::make_command(state::Kind::UpdateIncidents, command));
  if (request.now < next_retry_at_) return outcome;
  next_retry_at_ = request.now + minutes(1);
  DK_ASSIGN(const auto retry, find_given_up(reader, request.wall));
  if (!retry.ids().empty())
    outcome.commands.push_back(state::make_command(state::Kind::RetryNotifications, retry));
  return outcome;
}

}  // namespace dkron::leader
