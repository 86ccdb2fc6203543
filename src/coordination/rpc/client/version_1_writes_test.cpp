#include "coordination/rpc/client/version_1_writes.h"

#include <gtest/gtest.h>

#include "core/state/calendars/calendars.h"

namespace dkron::rpc {
namespace {

template <class Request>
void expect_round_trip(const state::Write& write, const std::string& method) {
  const auto request = to_version_1_request(write);
  ASSERT_TRUE(request);
  EXPECT_EQ(request->method, method);
  const state::Write received = to_write(dynamic_cast<const Request&>(*request->message));
  EXPECT_EQ(received.kind, write.kind);
  EXPECT_EQ(received.payload, write.payload);
  EXPECT_EQ(received.options.by, write.options.by);
}

TEST(Version1Writes, arrive_unchanged_over_the_old_methods) {
  store::SetPauseCommand pause;
  pause.set_paused(true);
  expect_round_trip<::dkron::v1::SetPausedRequest>(state::make_write(state::Kind::SetPause, pause),
                                                   "SetPaused");
  expect_round_trip<::dkron::v1::ChangeCalendarRequest>(
      state::to_write({"days", cron::Days({{1, 2}, {-5, -4}}), "me"}), "ChangeCalendar");
  expect_round_trip<::dkron::v1::ChangeCalendarRequest>(
      state::to_write({"days", std::nullopt, "me"}), "ChangeCalendar");
}

TEST(Version1Writes, other_writes_have_no_old_method) {
  EXPECT_FALSE(to_version_1_request({state::Kind::Launch}));
}

}  // namespace
}  // namespace dkron::rpc
