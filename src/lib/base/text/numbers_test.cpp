#include "lib/base/text/numbers.h"

#include <gtest/gtest.h>

namespace dkron {
namespace {

TEST(Numbers, a_whole_number_is_the_whole_text_and_fits_its_type) {
  EXPECT_EQ(whole_number<std::uint8_t>("255"), 255);
  for (const char* text : {"", "256", "-1", "1 ", "+1"})
    EXPECT_FALSE(whole_number<std::uint8_t>(text)) << text;
}

TEST(Numbers, trailing_text_and_bytes_are_ignored) {
  EXPECT_EQ(leading_number("12 kB"), 12U);
  EXPECT_EQ(leading_number("kB"), 0U);
  EXPECT_EQ(big_endian("\xff\x02\x03\x04\x05"), 0xff020304U);
}

}  // namespace
}  // namespace dkron
