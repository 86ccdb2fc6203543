// HeartbeatSchedule: decides when the leader calls heartbeat-url, and judges the response.
//
// It has no clock and does no I/O. Times are steady. Not thread-safe.
#pragma once

#include <optional>
#include <string>

#include "lib/net/http/http_client.h"

namespace dkron::cluster {

class HeartbeatSchedule {
 public:
  static constexpr Duration kInterval = minutes(1);
  // Healthchecks.io ignores more than five calls a minute.
  static constexpr Duration kRetryInterval = seconds(15);
  static constexpr Duration kThrottlingLimit = minutes(10);
  // The cluster must have been well for this long, because a new leader knows no findings yet.
  static constexpr Duration kSettlingTime = seconds(5);

  // True if a call is to start now. No other starts until on_response().
  bool try_start(Duration now, bool is_well);
  void on_response(Duration now, Instant wall, const Result<net::FetchResult>& response);

  // Of the last call: empty if it succeeded, and nullopt if there was none. It quotes no response
  // body, which could repeat the URL.
  const std::optional<std::string>& error() const { return error_; }

 private:
  std::optional<Duration> well_since_;
  std::optional<Duration> due_at_;
  bool is_calling_ = false;
  std::optional<std::string> error_;
};

}  // namespace dkron::cluster
