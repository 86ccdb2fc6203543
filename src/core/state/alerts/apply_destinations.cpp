// Saving and deleting destinations. The state machine sees an address only as it is stored.
#include <algorithm>
#include <utility>

#include "core/state/alerts/rules.h"
#include "core/state/outbox/rules.h"
#include "domain/model/rows.h"
#include "storage/store/keys.h"

namespace dkron::state {
namespace {

// The vault follows the encrypted addresses, and the leader's duties follow the destinations.
void publish_destination(Txn& txn, const std::string& name, std::string row) {
  txn.publish(SecretChanged{std::string(alerts::kSecretNamePrefix) + name, std::move(row)});
}

void keep_address(const store::Destination& stored, store::Destination* row) {
  row->clear_sealed_address();
  row->clear_plain_address();
  if (stored.has_sealed_address()) *row->mutable_sealed_address() = stored.sealed_address();
  if (stored.has_plain_address()) *row->mutable_plain_address() = stored.plain_address();
  row->set_target(stored.target());
}

// The leader opens the other incidents again at a new address.
Result<void> redirect_queued_incidents(Txn& txn, const store::Destination& row) {
  DK_ASSIGN(auto open, list_messages<store::Incident>(txn.batch(), incidents_of(row.name())));
  for (store::Incident& incident : open) {
    DK_ASSIGN(const auto last,
              txn.find<store::Notification>(notification_key(incident.notification_id())));
    if (!last ||
        (!last->deliveries().empty() && last->deliveries(0).state() != store::Delivery::PENDING))
      continue;
    incident.set_address_id(row.address_id());
    txn.put(incidents_of(row.name()) + incident.key(), incident);
  }
  return {};
}

// A Retry-After of the old address does not hold for the new one.
Result<void> end_throttling(Txn& txn, const store::Destination& changed) {
  DK_ASSIGN(const auto queued, list_notifications(txn.batch()));
  const auto is_throttled =
      [channel = alerts::channel_of(changed.name())](const store::Delivery& delivery) {
        return delivery.channel() == channel && delivery.state() == store::Delivery::PENDING &&
               delivery.is_throttled();
      };
  store::RetryNotificationsCommand retry;
  *retry.mutable_now() = changed.changed_at();
  for (const store::Notification& row : queued) {
    if (std::ranges::any_of(row.deliveries(), is_throttled)) retry.add_ids(row.id());
  }
  DK_TRY(apply_retry_notifications(txn, retry));
  return {};
}

// Otherwise what it has refused would count as a failing destination for days.
Result<void> discard_messages(Txn& txn, const std::string& name) {
  DK_ASSIGN(const auto queued, list_notifications(txn.batch()));
  store::RetryNotificationsCommand discard;
  discard.set_discards(true);
  const auto is_settled = [channel = alerts::channel_of(name)](const store::Delivery& delivery) {
    return delivery.channel() == channel || delivery.state() == store::Delivery::DONE;
  };
  for (const store::Notification& row : queued) {
    if (!row.deliveries().empty() && std::ranges::all_of(row.deliveries(), is_settled))
      discard.add_ids(row.id());
  }
  DK_TRY(apply_retry_notifications(txn, discard));
  DK_ASSIGN(auto open, list_messages<store::Incident>(txn.batch(), incidents_of(name)));
  for (store::Incident& incident : open) {
    if (!std::ranges::contains(discard.ids(), incident.notification_id())) continue;
    incident.clear_address_id();
    txn.put(incidents_of(name) + incident.key(), incident);
  }
  return {};
}

}  // namespace

Result<alerts::Destinations> list_destinations(const store::Reader& reader) {
  DK_ASSIGN(auto rows, list_messages<store::Destination>(reader, kDestinationRows));
  alerts::Destinations all;
  for (store::Destination& row : rows) {
    DK_ASSIGN(auto destination, alerts::Destination::parse(std::move(row)));
    all.push_back(std::move(destination));
  }
  return all;
}

Result<void> validate_destination(const store::Destination& row) {
  DK_TRY(alerts::Destination::parse(row));
  if (row.has_sealed_address() == row.has_plain_address() ||
      row.target().size() > alerts::kUrlLimitBytes)
    return invalid("a destination needs exactly one address");
  if (row.has_sealed_address())
    return secrets::plain_size_of(row.sealed_address()).transform([](auto) {});
  return alerts::complete_address(alerts::format_of(row), row.plain_address())
      .transform([](auto&&) {});
}

Result<void> prepare_set_destination(const PrepareContext& context,
                                     store::SetDestinationCommand* command) {
  store::Destination& row = *command->mutable_destination();
  if (!command->is_copy()) {
    model::set_time(row.mutable_changed_at(), context.now);
    row.set_changed_by(context.by);
  }
  if (!command->keeps_address()) return validate_destination(row);
  return alerts::Destination::parse(row).transform([](auto&&) {});
}

Result<Outcome> apply_set_destination(Txn& txn, const store::SetDestinationCommand& command) {
  store::Destination row = command.destination();
  const std::string key = destination_key(row.name());
  DK_ASSIGN(const auto stored, txn.find<store::Destination>(key));
  DK_ASSIGN(const auto count, count_rows(txn.batch(), kDestinationRows));
  if (!stored && count >= kDestinationsLimit)
    return refuse(ErrorCode::Conflict, "there are already 200 destinations, which is the limit");
  if (command.keeps_address()) {
    if (!stored || stored->address_id() != row.address_id() || stored->format() != row.format())
      return refuse(ErrorCode::Conflict, "destination " + row.name() + " has just been changed");
    keep_address(*stored, &row);
  }
  *row.mutable_created_at() = stored ? stored->created_at() : row.changed_at();
  txn.put(key, row);
  if (stored && stored->address_id() != row.address_id()) {
    DK_TRY(redirect_queued_incidents(txn, row));
    DK_TRY(end_throttling(txn, row));
  }
  if (stored && row.disabled()) DK_TRY(discard_messages(txn, row.name()));
  publish_destination(txn, row.name(), to_row_bytes(row));
  if (row.has_sealed_address()) row.mutable_sealed_address()->clear_ciphertext();
  row.clear_plain_address();
  return accept(row);
}

Result<Outcome> apply_delete_destination(Txn& txn, const store::DeleteDestinationCommand& command) {
  const std::string& name = command.name();
  DK_ASSIGN(const auto stored, txn.find<store::Destination>(destination_key(name)));
  if (!stored) return refuse(ErrorCode::NotFound, "destination " + name + " not found");
  txn.batch().erase(destination_key(name));
  DK_TRY(discard_messages(txn, name));
  DK_ASSIGN(const auto open, list_messages<store::Incident>(txn.batch(), incidents_of(name)));
  for (const store::Incident& incident : open)
    txn.batch().erase(incidents_of(name) + incident.key());
  publish_destination(txn, name, "");
  return Outcome{};
}

}  // namespace dkron::state
