#include "lib/base/text/lists.h"

#include <gtest/gtest.h>

namespace dkron {
namespace {

TEST(Lists, the_ways_to_split_differ_in_empty_parts_and_white_space) {
  EXPECT_EQ(split_at("", ',').size(), 1U);
  EXPECT_EQ(joined(split_at("a,, b,", ','), "|"), "a|| b|");
  EXPECT_EQ(joined(split_nonempty("a,, b, ", ','), "|"), "a| b| ");
  EXPECT_EQ(joined(split_trimmed("a,, b, ", ','), "|"), "a|b");
}

}  // namespace
}  // namespace dkron
