#include "roles/leader/incidents/outage_alerter.h"

#include <algorithm>
#include <utility>

#include "core/state/alerts/alert_rows.h"
#include "core/state/outbox/outbox.h"
#include "lib/base/assert.h"
#include "lib/net/tls/certificate_info.h"
#include "roles/leader/incidents/messages.h"
#include "roles/leader/notifications/delivery_policy.h"

namespace dkron::leader {
namespace {

// Only time that was observed counts, so a stalled process concludes nothing.
constexpr Duration kLongestOutageObservation = seconds(5);
constexpr std::size_t kOutageCausesLimit = 5;

IncidentText describe_causes(const cluster::Findings& causes) {
  const cluster::Finding& first = causes.front();
  const cluster::FindingKind* kind = cluster::find_kind(first.code);
  IncidentText text{.title = kind != nullptr ? std::string(kind->title) : first.code,
                    .text = "Cause: " + first.cause + "\nNext step: " + first.next_step,
                    .page = "/cluster"};
  for (std::size_t i = 1; i < std::min(causes.size(), kOutageCausesLimit); ++i)
    text.text += "\nAlso: " + causes[i].cause;
  return text;
}

}  // namespace

Result<OutageIncidents> read_outage_incidents(const store::Reader& reader) {
  using state::read_message;
  OutageIncidents stored;
  DK_ASSIGN(const auto destinations,
            state::list_messages<store::Destination>(reader, state::kDestinationRows));
  if (destinations.empty()) return stored;
  DK_ASSIGN(stored.state, read_message<store::AlertState>(reader, state::kAlertStateKey));
  DK_ASSIGN(stored.silences, read_message<store::Silences>(reader, state::kSilencesKey));
  for (const store::Destination& one : destinations) {
    DK_ASSIGN(auto open, state::find_message<store::Incident>(
                             reader, state::incidents_of(one.name()).append(kOutageIncident)));
    if (open) stored.open[one.name()] = std::move(*open);
  }
  DK_ASSIGN(const auto outbox, read_message<store::Outbox>(reader, state::kOutboxKey));
  if (outbox.count() == 0) return stored;
  DK_ASSIGN(const auto notifications, state::list_notifications(reader));
  for (const store::Notification& row : notifications) {
    if (!row.is_ordered()) continue;
    DK_ASSIGN(const auto event, state::find_notification_event(reader, row.id()));
    if (!event) continue;
    const std::string_view key = event->incident().key();
    if (key.substr(key.find('/') + 1) == kOutageIncident)
      stored.queued[event->incident().destination()].push_back(event->incident());
  }
  return stored;
}

void OutageAlerter::follow_outage(const View& view) {
  const Duration elapsed =
      std::min(view.now - observed_at_.value_or(view.now), kLongestOutageObservation);
  DK_ASSERT(elapsed >= Duration(0));
  observed_at_ = view.now;
  is_outage_ = !view.causes.empty();
  if (weight_ == Duration(0)) since_ = view.wall;
  weight_ = std::clamp(weight_ + (is_outage_ ? elapsed : -elapsed / 4), Duration(0), kAlertAfter);
  const std::string diagnosis = is_outage_ ? describe_causes(view.causes).title : "";
  if (std::exchange(diagnosis_, diagnosis) != diagnosis) diagnosed_at_ = view.now;
}

bool OutageAlerter::has_news(const std::string& destination, Duration now) const {
  const auto told = told_.find(destination);
  return told == told_.end() ||
         (!told->second.contains(diagnosis_) && now - diagnosed_at_ >= kUpdateAfter);
}

std::vector<store::AlertMessage> OutageAlerter::observe(const View& view) {
  follow_outage(view);
  std::vector<store::AlertMessage> messages;
  if (!is_outage_ || !view.is_sender || weight_ < kAlertAfter ||
      alerts::SilenceSet(view.stored.silences, view.wall).mutes(""))
    return messages;
  for (const alerts::Destination& destination : view.router.stored()) {
    const std::string& name = destination.name();
    if (!destination.wants({}, alerts::Event::Cluster) || sending_.contains(name) ||
        view.now < tries_[name].next_at || !has_news(name, view.now))
      continue;
    if (!alert_) alert_.emplace().set_since_ns(since_.unix_nanos());
    alert_->set_sent_at_ns(view.wall.unix_nanos());
    // What the last leader has left in the queue must not arrive afterwards for the first time.
    const auto queued = view.stored.queued.find(name);
    const store::AlertMessage* earlier = nullptr;
    for (std::size_t i = 0; queued != view.stored.queued.end() && i < queued->second.size(); ++i) {
      if (earlier == nullptr && !flushed_.contains(queued->second[i].id()))
        earlier = &queued->second[i];
    }
    messages.push_back(earlier != nullptr ? *earlier : next_message(view, name));
    sending_[name] = earlier == nullptr;
    if (earlier == nullptr) alert_->set_title(messages.back().title());
  }
  return messages;
}

store::AlertMessage OutageAlerter::next_message(const View& view,
                                                const std::string& destination) const {
  DK_ASSERT(alert_.has_value());
  const auto open = view.stored.open.find(destination);
  store::Incident incident;
  if (open != view.stored.open.end()) {
    incident = open->second;
  } else {
    incident.set_destination(destination);
    incident.set_key(std::string(kOutageIncident));
    incident.set_series(view.stored.state.outage_series());
    incident.set_since_ns(alert_->since_ns());
  }
  incident.set_sequence(incident.sequence() + 1);
  store::AlertMessage message = view.router.start_message(incident);
  const bool is_told = told_.contains(destination);
  if (is_told) {
    const std::string digest = net::sha256_hex(message.id() + " " + diagnosis_);
    message.set_id("msg_" + digest.substr(0, 32));
  }
  message.set_state(incident.sequence() == 1 && !is_told ? store::AlertMessage::OPEN
                                                         : store::AlertMessage::UPDATE);
  message.set_severity(to_string(alerts::Severity::Critical));
  message.set_event(to_string(alerts::Event::Cluster));
  message.set_at_ns(view.wall.unix_nanos());
  set_texts(describe_causes(view.causes), &message);
  return message;
}

void OutageAlerter::finish(const store::AlertMessage& message, const DeliveryResult& result,
                           Duration now) {
  const std::string& name = message.destination();
  const auto sent = sending_.extract(name);
  DK_ASSERT(!sent.empty() && alert_.has_value());
  const bool is_temporary = result.kind == DeliveryResult::Kind::Temporary || result.is_revoked;
  if (!sent.mapped() && !is_temporary) {
    flushed_.insert(message.id());
  } else if (result.kind == DeliveryResult::Kind::Delivered) {
    if (!told_.contains(name)) alert_->add_accepted_by(name);
    told_[name].insert(message.title());
  } else {
    Tries& tries = tries_[name];
    tries.next_at =
        now + (is_temporary ? kOutboxPolicy.pause_after(++tries.count, result) : kRefusedPause);
  }
}

void OutageAlerter::on_reported(const store::OutageAlert& reported) {
  // The outage may have resumed meanwhile.
  if (!is_ready_to_report() || alert_->SerializeAsString() != reported.SerializeAsString()) return;
  alert_.reset();
  weight_ = Duration(0);
  tries_.clear();
  flushed_.clear();
  told_.clear();
}

}  // namespace dkron::leader
