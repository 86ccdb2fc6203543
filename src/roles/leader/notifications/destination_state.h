// DestinationState: how one destination has responded, and when it may be tried again. A value.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "roles/leader/notifications/delivery_policy.h"
#include "roles/leader/notifications/transport.h"

namespace dkron::leader {

inline bool is_pause_over(Instant end, Instant now) {
  return end <= now || end > now + kLongestDeliveryPause + minutes(1);
}

class DestinationState {
 public:
  using Failing = store::FailingDestinations::Destination;

  void record(const OutgoingMessage& message, const DeliveryResult& result, Instant now);
  // Continues with what an earlier leader has recorded.
  void inherit(const Failing& failing) { failing_ = failing; }
  void pause_until(Instant end) { paused_until_ = end; }

  bool is_ready(Instant now) const { return is_pause_over(paused_until_, now); }
  // It gets one probe at a time, instead of every message that is due.
  bool is_down() const { return temporary_failures_ >= kFailuresUntilDown; }
  bool is_probing_newest() const { return is_down() && temporary_failures_ % 2 == 0; }
  bool has_failed() const { return failing_.failures() > 0; }
  bool is_of_job() const { return !failing_.job_name().empty(); }
  // Set if operators should know.
  std::optional<Failing> failing() const;

 private:
  static constexpr std::uint32_t kFailuresUntilDown = 5;

  Failing failing_;
  std::uint32_t temporary_failures_ = 0;
  bool is_refusing_ = true;  // Also for an inherited record.
  Instant paused_until_;
};

}  // namespace dkron::leader
