// Heartbeat: calls heartbeat-url when cluster::HeartbeatSchedule says so.
//
// It has its own threads, so notifications cannot delay it. Main loop's thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "coordination/cluster/alerts/heartbeat_schedule.h"
#include "coordination/cluster/health/finding.h"
#include "domain/config/config.h"
#include "lib/net/lanes.h"

namespace dkron::agent {

class Heartbeat {
 public:
  static constexpr Duration kTimeout = seconds(10);

  explicit Heartbeat(Post post) : post_(std::move(post)) {}
  ~Heartbeat() { is_canceled_ = true; }

  // To be called about once a second. `url` is empty unless this server is the leader.
  void tick(const std::string& url, bool is_well, const config::Notifications& settings);
  bool has_result() const { return schedule_.error().has_value(); }
  cluster::Findings findings() const;

 private:
  void call(const config::Notifications& settings);
  void on_response(const Result<net::FetchResult>& response);

  const Post post_;
  std::string url_;
  std::uint64_t url_revision_ = 0;
  cluster::HeartbeatSchedule schedule_;
  std::atomic<bool> is_canceled_ = false;
  std::optional<net::Lanes> lanes_;  // Ends first.
};

}  // namespace dkron::agent
