// The apply rules of the outbox.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "core/state/outbox/outbox.h"
#include "core/state/txn.h"

namespace dkron::state {

// apply_events.cpp
// Turns the changes from position `first` on into notifications. Call it when a command is
// complete.
Result<void> raise_notifications(Txn& txn, std::size_t first);

// apply_queue.cpp
// Stores the event. Below kOutboxVersion, or if it has no known destination, it is only published.
Result<void> queue_notification(Txn& txn, store::NotificationEvent event);
// Returns the ID of the notification, or 0 if the outbox is full.
Result<std::uint64_t> queue_incident_message(Txn& txn, const store::AlertMessage& message);
Result<Outcome> apply_update_outbox(Txn& txn, const store::UpdateOutboxCommand& command);
Result<void> prepare_retry_notifications(const PrepareContext& context,
                                         store::RetryNotificationsCommand* command);
Result<Outcome> apply_retry_notifications(Txn& txn,
                                          const store::RetryNotificationsCommand& command);

// apply_overflow.cpp
Result<void> count_overflow(Txn& txn, const std::string& job_name);
Result<void> report_overflow(Txn& txn, Instant now);

}  // namespace dkron::state
