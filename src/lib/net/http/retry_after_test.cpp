#include "lib/net/http/retry_after.h"

#include <gtest/gtest.h>

namespace dkron::net {
namespace {

TEST(RetryAfter, reads_seconds_and_dates) {
  const Instant now = Instant::from_unix(1'780'000'000);  // 2026-05-28T20:26:40Z
  EXPECT_EQ(retry_after(" 15 ", now), seconds(15));
  EXPECT_EQ(retry_after("0", now), seconds(0));
  EXPECT_EQ(retry_after("99999999999999999999999", now), kRetryAfterLimit);
  EXPECT_EQ(retry_after("Thu, 28 May 2026 20:27:10 GMT", now), seconds(30));
  EXPECT_EQ(retry_after("Thu, 28 May 2026 20:00:00 GMT", now), seconds(0));
  for (const char* text : {"", "soon", "-5", "1.5"})
    EXPECT_EQ(retry_after(text, now), std::nullopt) << text;
}

}  // namespace
}  // namespace dkron::net
