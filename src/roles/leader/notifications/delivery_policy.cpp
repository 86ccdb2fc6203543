#include "roles/leader/notifications/delivery_policy.h"

#include <algorithm>
#include <string_view>

#include "extensions/notify/messages/text.h"
#include "lib/base/assert.h"

namespace dkron::leader {
namespace {

constexpr std::size_t kStoredResponseBytes = 300;
// For a receiver that throttles without saying for how long.
constexpr Duration kLongestThrottledPause = minutes(1);

}  // namespace

Duration DeliveryPolicy::pause_after(std::uint32_t tries, const DeliveryResult& result) const {
  DK_ASSERT(tries > 0 && !pauses.empty());
  if (result.retry_after > Duration(0))
    return std::clamp<Duration>(*result.retry_after, seconds(1), kLongestDeliveryPause);
  const Duration pause = pauses[std::min<std::size_t>(tries, pauses.size()) - 1];
  return result.retry_after ? std::min(pause, kLongestThrottledPause) : pause;
}

bool DeliveryPolicy::allows_retry(std::uint32_t tries, const DeliveryResult& result) const {
  return result.kind == DeliveryResult::Kind::Temporary &&
         (tries < tries_limit || result.retry_after.has_value());
}

DeliveryResult failed_result(const notify::SendError& error) {
  using enum DeliveryResult::Kind;
  const std::string_view text = error.message;
  const std::size_t body_start = text.size() - error.body_bytes;
  // A colon and a blank precede the body.
  const std::string_view status = error.body_bytes == 0 ? text : text.substr(0, body_start - 2);
  const bool is_temporary = error.is_temporary() || error.code == ErrorCode::Canceled;
  return {is_temporary        ? Temporary
          : error.is_redirect ? Redirected
                              : Refused,
          notify::shortened(status, kStoredResponseBytes),
          notify::shortened(text.substr(body_start), kStoredResponseBytes),
          error.retry_after,
          {},
          {},
          error.is_revoked};
}

}  // namespace dkron::leader
