// Storing, updating and erasing notifications.
#include <fmt/format.h>

#include <memory>
#include <utility>

#include "core/state/outbox/rules.h"
#include "domain/model/rows.h"
#include "domain/model/unicode.h"
#include "lib/base/checksum.h"

namespace dkron::state {
namespace {

// Once the outbox holds half of its bytes, it keeps only the end of each output.
constexpr std::size_t kShortenedEventOutputBytes = 2048;

std::uint64_t topic_number(const store::NotificationEvent& event) {
  const auto news = model::parse_news(event.news());
  DK_ASSERT(news.has_value());
  std::string topic = fmt::format("{} {}", event.job().uid(), to_string(topic_of(*news)));
  if (event.job().uid() == 0) topic += event.reason() + " " + event.execution().node();
  return checksum64(topic);
}

bool names_own_destination(const store::NotificationEvent& event) {
  return event.is_for_processors() ||
         event.job().metadata().entries().contains(model::kWebhookKey) ||
         event.news() == to_string(model::News::Overflow);
}

// Zero if it has no pending delivery.
Instant latest_restart(const store::Notification& row) {
  for (const store::Delivery& delivery : row.deliveries()) {
    if (delivery.state() == store::Delivery::PENDING)
      return model::get_time(delivery.expires_at()) - kDeliveryPeriod;
  }
  return {};
}

// Returns the erased row, if there was one.
Result<std::optional<store::Notification>> erase_notification(Txn& txn, std::uint64_t id,
                                                              store::Outbox* outbox) {
  DK_ASSIGN(auto row, txn.find<store::Notification>(notification_key(id)));
  if (!row) return row;
  txn.batch().erase(notification_key(id));
  txn.batch().erase(notification_key(id, kNotificationEventRows));
  outbox->set_count(outbox->count() - 1);
  outbox->set_size_bytes(outbox->size_bytes() - row->size_bytes());
  return row;
}

bool is_overfull(const store::Outbox& outbox) {
  return outbox.count() >= 2 * kOutboxLimit || outbox.size_bytes() >= 2 * kOutboxLimitBytes;
}

// Returns its ID.
std::uint64_t store_notification(Txn& txn, const store::NotificationEvent& event,
                                 store::Notification row, store::Outbox outbox) {
  const std::string bytes = to_row_bytes(event);
  row.set_id(outbox.last_id() + 1);
  row.set_news(event.news());
  row.set_size_bytes(static_cast<std::uint32_t>(bytes.size()));
  outbox.set_last_id(row.id());
  outbox.set_count(outbox.count() + 1);
  outbox.set_size_bytes(outbox.size_bytes() + bytes.size());
  txn.batch().put(notification_key(row.id(), kNotificationEventRows), bytes);
  txn.put(notification_key(row.id()), row);
  txn.put(kOutboxKey, outbox);
  txn.publish(OutboxChanged{row.id()});
  return row.id();
}

}  // namespace

void restart_deliveries(store::Notification* notification, Instant now) {
  for (store::Delivery& delivery : *notification->mutable_deliveries()) {
    if (delivery.state() == store::Delivery::DONE) continue;
    // Recipients whom the mail server has refused are among them.
    if (delivery.state() == store::Delivery::FAILED) delivery.clear_reached();
    delivery.set_state(store::Delivery::PENDING);
    delivery.set_is_throttled(false);
    model::set_time(delivery.mutable_next_try(), now);
    model::set_time(delivery.mutable_expires_at(), now + kDeliveryPeriod);
  }
}

Result<void> queue_notification(Txn& txn, store::NotificationEvent event) {
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  DK_ASSIGN(auto outbox, txn.read<store::Outbox>(kOutboxKey));
  if (version < kOutboxVersion || (!outbox.has_destinations() && !names_own_destination(event))) {
    txn.publish(
        NotificationRaised{std::make_shared<const store::NotificationEvent>(std::move(event))});
    return {};
  }
  if (is_overfull(outbox)) return count_overflow(txn, event.job().name());
  if (outbox.size_bytes() > kOutboxLimitBytes / 2 && event.execution().has_finished_at() &&
      event.output().size() > kShortenedEventOutputBytes)
    event.set_output(fmt::format(
        "[...]{}", model::tail_at_character(event.output(), kShortenedEventOutputBytes)));
  store::Notification row;
  row.set_job_name(event.job().name());
  row.set_topic(topic_number(event));
  store_notification(txn, event, std::move(row), std::move(outbox));
  return {};
}

Result<std::uint64_t> queue_incident_message(Txn& txn, const store::AlertMessage& message) {
  DK_ASSIGN(auto outbox, txn.read<store::Outbox>(kOutboxKey));
  if (is_overfull(outbox)) return 0;
  const bool is_resolved = message.state() == store::AlertMessage::RESOLVED;
  store::NotificationEvent event;
  event.set_news(
      std::string(to_string(is_resolved ? model::News::IncidentResolved : model::News::Incident)));
  *event.mutable_incident() = message;
  store::Notification row;
  if (!message.jobs().empty()) row.set_job_name(message.jobs(0));
  row.set_topic(checksum64(message.destination() + " " + message.key()));
  row.set_is_ordered(true);
  return store_notification(txn, event, std::move(row), std::move(outbox));
}

Result<Outcome> apply_update_outbox(Txn& txn, const store::UpdateOutboxCommand& command) {
  DK_ASSIGN(auto outbox, txn.read<store::Outbox>(kOutboxKey));
  outbox.set_has_destinations(command.has_destinations());
  for (const store::Notification& updated : command.updated()) {
    DK_ASSIGN(auto row, txn.find<store::Notification>(notification_key(updated.id())));
    if (!row) continue;
    *row->mutable_created_at() = updated.created_at();
    const Instant retried_at = latest_restart(*row);
    *row->mutable_deliveries() = updated.deliveries();
    // The leader has not yet seen a user's retry.
    if (row->revision() != updated.revision() && !retried_at.is_zero())
      restart_deliveries(&*row, retried_at);
    txn.put(notification_key(row->id()), *row);
  }
  for (const std::uint64_t id : command.erased()) DK_TRY(erase_notification(txn, id, &outbox));
  for (const std::uint64_t id : command.dropped()) {
    DK_ASSIGN(const auto row, erase_notification(txn, id, &outbox));
    if (row) DK_TRY(count_overflow(txn, row->job_name()));
  }
  txn.put(kOutboxKey, outbox);
  if (command.has_failing()) txn.put(kFailingDestinationsKey, command.failing());
  if (command.has_report_overflow_at())
    DK_TRY(report_overflow(txn, model::get_time(command.report_overflow_at())));
  return Outcome{};
}

Result<void> prepare_retry_notifications(const PrepareContext& context,
                                         store::RetryNotificationsCommand* command) {
  if (command->ids_size() > kNotificationsPerCommand)
    return invalid(fmt::format("name at most {} notifications", kNotificationsPerCommand));
  model::set_time(command->mutable_now(), context.now);
  return {};
}

Result<Outcome> apply_retry_notifications(Txn& txn,
                                          const store::RetryNotificationsCommand& command) {
  DK_ASSIGN(auto outbox, txn.read<store::Outbox>(kOutboxKey));
  store::RetryNotificationsAnswer answer;
  for (const std::uint64_t id : command.ids()) {
    DK_ASSIGN(auto row, command.discards() ? erase_notification(txn, id, &outbox)
                                           : txn.find<store::Notification>(notification_key(id)));
    if (!row) continue;
    answer.set_count(answer.count() + 1);
    txn.publish(OutboxChanged{id});
    if (command.discards()) continue;
    row->set_revision(row->revision() + 1);
    restart_deliveries(&*row, model::get_time(command.now()));
    txn.put(notification_key(id), *row);
  }
  txn.put(kOutboxKey, outbox);
  return accept(answer);
}

}  // namespace dkron::state
