#include "coordination/cluster/alerts/heartbeat_schedule.h"

#include <algorithm>

#include "lib/base/assert.h"
#include "lib/net/http/retry_after.h"

namespace dkron::cluster {
namespace {

std::string heartbeat_error(const net::FetchResult& response) {
  std::string status = "status " + std::to_string(response.status);
  if (response.status / 100 == 3) return status + ", a redirect; use the final URL";
  if (response.status / 100 != 2) return status;
  // Healthchecks.io also responds with 200 to a call that it ignores.
  if (response.body.starts_with("OK (not found)")) return "the monitor does not know this check";
  if (response.body.starts_with("OK (rate limited)")) return "the monitor gets too many calls";
  return {};
}

}  // namespace

bool HeartbeatSchedule::try_start(Duration now, bool is_well) {
  if (!is_well) {
    well_since_.reset();
    return false;
  }
  if (!well_since_) well_since_ = now;
  const Duration due_at = due_at_.value_or(now);
  if (is_calling_ || now - *well_since_ < kSettlingTime || now < due_at) return false;
  // Small delays must not add up.
  due_at_ = (now - due_at < kSettlingTime ? due_at : now) + kInterval;
  is_calling_ = true;
  return true;
}

void HeartbeatSchedule::on_response(Duration now, Instant wall,
                                    const Result<net::FetchResult>& response) {
  DK_ASSERT(is_calling_);
  is_calling_ = false;
  error_ = response ? heartbeat_error(*response) : response.error().message;
  if (error_->empty()) return;
  const auto requested = response ? net::requested_pause(*response, wall) : std::nullopt;
  due_at_ = now + std::clamp(requested.value_or(Duration(0)), kRetryInterval, kThrottlingLimit);
}

}  // namespace dkron::cluster
