#include "coordination/cluster/alerts/heartbeat_schedule.h"

#include <gtest/gtest.h>

#include <vector>

namespace dkron::cluster {
namespace {

class Heartbeats : public testing::Test {
 protected:
  using Seconds = std::vector<int>;

  Seconds calls_until(int end_s, bool is_well = true) {
    Seconds calls;
    for (; now_s < end_s; ++now_s) {
      if (!schedule.try_start(seconds(now_s), is_well)) continue;
      calls.push_back(now_s);
      schedule.on_response(seconds(now_s), Instant::from_unix(now_s), response);
    }
    return calls;
  }

  HeartbeatSchedule schedule;
  net::FetchResult response{200, {}, "OK"};
  int now_s = 0;
};

TEST_F(Heartbeats, come_every_minute_while_the_cluster_is_well) {
  EXPECT_EQ(calls_until(130), (Seconds{5, 65, 125}));
  EXPECT_EQ(calls_until(400, false), Seconds());
  EXPECT_EQ(calls_until(403), Seconds());
  EXPECT_EQ(calls_until(500, false), Seconds());
  EXPECT_EQ(calls_until(600), (Seconds{505, 565}));
  EXPECT_EQ(schedule.error(), "");
}

TEST_F(Heartbeats, are_retried_sooner_unless_the_monitor_throttles) {
  response = {404, {}, "no check with the key secret"};
  EXPECT_EQ(calls_until(30), (Seconds{5, 20}));
  EXPECT_EQ(schedule.error(), "status 404");
  response = {429, {{"Retry-After", "89.5"}}, ""};
  EXPECT_EQ(calls_until(130), (Seconds{35, 125}));
}

TEST_F(Heartbeats, fail_if_they_are_redirected_or_ignored) {
  for (const auto& ignored : {net::FetchResult{302, {}, ""}, {200, {}, "OK (not found)"}}) {
    response = ignored;
    calls_until(now_s + 60);
    EXPECT_NE(schedule.error().value_or(""), "");
  }
}

}  // namespace
}  // namespace dkron::cluster
