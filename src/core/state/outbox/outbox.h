// The rows of the outbox (proto/outbox.proto). The readers block: worker threads and the Raft
// thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/state/typed_rows.h"
#include "outbox.pb.h"

namespace dkron::state {

inline constexpr std::string_view kOutboxKey = "m/outbox/state";
inline constexpr std::string_view kOverflowKey = "m/outbox/overflow";
inline constexpr std::string_view kFailingDestinationsKey = "m/outbox/failing";
inline constexpr std::string_view kNotificationRows = "m/outbox/n/";
inline constexpr std::string_view kNotificationEventRows = "m/outbox/e/";

// The leader keeps the outbox within these limits. At twice as much, new events are dropped.
inline constexpr std::size_t kOutboxLimit = 10'000;
inline constexpr std::size_t kOutboxLimitBytes = std::size_t{64} << 20;
// The most notifications that one command may name.
inline constexpr int kNotificationsPerCommand = 500;
inline constexpr Duration kDeliveryPeriod = hours(24);

inline std::string notification_key(std::uint64_t id, std::string_view rows = kNotificationRows) {
  std::string key(rows);
  store::keys::append_u64(&key, id);
  return key;
}

inline Result<std::optional<store::NotificationEvent>> find_notification_event(
    const store::Reader& reader, std::uint64_t id) {
  return find_message<store::NotificationEvent>(reader,
                                                notification_key(id, kNotificationEventRows));
}

// Oldest first.
inline Result<std::vector<store::Notification>> list_notifications(const store::Reader& reader) {
  return list_messages<store::Notification>(reader, kNotificationRows);
}

// Makes each unfinished delivery due, with a new delivery period.
void restart_deliveries(store::Notification* notification, Instant now);

}  // namespace dkron::state
