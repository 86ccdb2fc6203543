// DeliveryPolicy: the retry rule for notifications, and its two sets of numbers. A value.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "core/state/outbox/outbox.h"
#include "extensions/notify/notifications.h"
#include "roles/leader/notifications/transport.h"

namespace dkron::leader {

// No pause is longer, so a later time comes from a clock that was wrong.
inline constexpr Duration kLongestDeliveryPause = hours(1);

struct DeliveryPolicy {
  // The pause of a message whose try with this number has just failed.
  Duration pause_after(std::uint32_t tries, const DeliveryResult& result) const;
  // Whether that message may be tried again, unless its period is over.
  bool allows_retry(std::uint32_t tries, const DeliveryResult& result) const;

  std::span<const Duration> pauses;  // After the first try, and so on. The last one repeats.
  std::uint32_t tries_limit = 0;     // Does not apply while the receiver throttles.
  Duration period{0};                // A message that is older is given up after a failed try.
  std::size_t messages_at_once = 0;  // For each destination.
  bool is_stored = false;
};

inline constexpr std::array<Duration, 6> kOutboxPauses{seconds(2),  seconds(4),  seconds(8),
                                                       seconds(16), seconds(30), minutes(1)};
inline constexpr DeliveryPolicy kOutboxPolicy{.pauses = kOutboxPauses,
                                              .tries_limit = UINT32_MAX,
                                              .period = state::kDeliveryPeriod,
                                              .messages_at_once = 1,
                                              .is_stored = true};

inline constexpr std::array<Duration, 4> kMemoryPauses{seconds(2), seconds(10), minutes(1),
                                                       minutes(6)};
inline constexpr DeliveryPolicy kMemoryPolicy{
    .pauses = kMemoryPauses, .tries_limit = 5, .period = minutes(15), .messages_at_once = 2};

// What a failed try means for its delivery.
DeliveryResult failed_result(const notify::SendError& error);

}  // namespace dkron::leader
