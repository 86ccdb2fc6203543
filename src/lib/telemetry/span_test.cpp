#include "lib/telemetry/span.h"

#include <gtest/gtest.h>

namespace dkron::telemetry {
namespace {

constexpr char kText[] = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";

TEST(SpanTest, reads_and_writes_traceparent) {
  const auto context = parse_traceparent(kText);
  ASSERT_TRUE(context);
  EXPECT_EQ(context->trace_high, 0x0af7651916cd43ddU);
  EXPECT_EQ(context->span, 0xb7ad6b7169203331U);
  EXPECT_EQ(to_traceparent(*context), kText);
  EXPECT_TRUE(parse_traceparent("cc-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01-more"));
}

TEST(SpanTest, refuses_what_is_no_traceparent) {
  for (const char* text : {"", "00", "00-0af7651916cd43dd8448eb211c80319c-0000000000000000-01",
                           "00-00000000000000000000000000000000-b7ad6b7169203331-01",
                           "ff-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01",
                           "00-0AF7651916CD43DD8448EB211C80319C-b7ad6b7169203331-01",
                           "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-011"}) {
    EXPECT_FALSE(parse_traceparent(text)) << text;
  }
}

}  // namespace
}  // namespace dkron::telemetry
