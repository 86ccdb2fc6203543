#include "lib/net/http/retry_after.h"

#include <gtest/gtest.h>

namespace dkron::net {
namespace {

TEST(RetryAfter, reads_seconds_and_dates) {
  const Instant now = Instant::from_unix(1'780'000'000);  // 2026-05-28T20:26:40Z
  EXPECT_EQ(retry_after({{"Retry-After", " 15 "}}, now), seconds(15));
  EXPECT_EQ(retry_after({{"Retry-After", "0"}}, now), seconds(0));
  EXPECT_EQ(retry_after({{"Retry-After", "99999999999999999999999"}}, now), kRetryAfterLimit);
  EXPECT_EQ(retry_after({{"Retry-After", "Thu, 28 May 2026 20:27:10 GMT"}}, now), seconds(30));
  EXPECT_EQ(retry_after({{"Retry-After", "Thu, 28 May 2026 20:00:00 GMT"}}, now), seconds(0));
  for (const char* text : {"", "soon", "-5", "-1.5", ".", "1.2.3", "1e3", "nan"})
    EXPECT_EQ(retry_after({{"Retry-After", text}}, now), std::nullopt) << text;
}

TEST(RetryAfter, reads_fractions) {
  const Instant now = Instant::from_unix(1'780'000'000);
  EXPECT_EQ(retry_after({{"Retry-After", "4.5"}}, now), milliseconds(4'500));
  EXPECT_EQ(retry_after({{"Retry-After", ".05000000000001"}}, now), milliseconds(50));
  EXPECT_EQ(retry_after({{"Retry-After", "86400.5"}}, now), kRetryAfterLimit);
}

TEST(RetryAfter, a_date_is_relative_to_the_clock_of_the_server) {
  const auto with_date = [](const char* date) {
    return retry_after({{"Retry-After", "Thu, 28 May 2026 20:27:10 GMT"}, {"date", date}},
                       Instant::from_unix(1'780'000'000));
  };
  EXPECT_EQ(with_date("Thu, 28 May 2026 20:20:10 GMT"), minutes(7));
  EXPECT_EQ(with_date("Thu, 28 May 2026 21:00:00 GMT"), seconds(0));
  EXPECT_EQ(with_date("today"), seconds(30));
}

}  // namespace
}  // namespace dkron::net
