#include "roles/leader/notifications/destination_state.h"

#include <algorithm>

#include "domain/model/rows.h"

namespace dkron::leader {
namespace {

constexpr Duration kLongestProbePause = seconds(30);
constexpr std::uint32_t kFailuresUntilFinding = 3;
constexpr Duration kTimeUntilFinding = seconds(30);

}  // namespace

void DestinationState::record(const OutgoingMessage& message, const DeliveryResult& result,
                              Instant now) {
  using enum DeliveryResult::Kind;
  if (result.kind == Delivered) {
    *this = {};
    return;
  }
  const store::Delivery& delivery = message.delivery;
  if (!has_failed()) model::set_time(failing_.mutable_since(), now);
  failing_.set_failures(failing_.failures() + 1);
  failing_.set_destination(delivery.destination());
  failing_.set_channel(delivery.channel());
  failing_.set_target(result.target.empty() ? delivery.target() : result.target);
  // A job chooses its recipients, but the servers' settings give the login.
  const bool is_of_job =
      delivery.is_of_job() && !(result.is_revoked && delivery.channel() == "email");
  failing_.set_job_name(!is_of_job                 ? ""
                        : message.job_name.empty() ? "(cluster)"
                                                   : message.job_name);
  failing_.set_last_response(result.response);
  is_refusing_ = result.kind != Temporary;
  const bool has_lasted = now - model::get_time(failing_.since()) >= kTimeUntilFinding;
  failing_.set_keeps_failing(result.is_revoked ||
                             (failing_.failures() >= kFailuresUntilFinding &&
                              (is_refusing_ ? result.kind == Refused : has_lasted)));
  temporary_failures_ = is_refusing_ ? 0 : temporary_failures_ + 1;
  if (is_refusing_) return;
  if (result.retry_after)
    paused_until_ = now + kOutboxPolicy.pause_after(temporary_failures_, result);
  if (is_down() && !result.retry_after)
    paused_until_ = now + std::min(kLongestProbePause,
                                   kOutboxPolicy.pause_after(
                                       temporary_failures_ - kFailuresUntilDown + 1, result));
}

std::optional<DestinationState::Failing> DestinationState::failing() const {
  if (!has_failed() || (!is_refusing_ && !failing_.keeps_failing())) return std::nullopt;
  return failing_;
}

}  // namespace dkron::leader
