#include "extensions/executor/shell/memory_limit.h"

#include <gtest/gtest.h>

#include <string>

namespace dkron::executor {
namespace {

std::string parsed(std::string_view text) {
  const auto limit = parse_memory_limit(text);
  return limit ? std::to_string(*limit) : limit.error().message;
}

TEST(MemoryLimit, takes_bytes_and_units_of_1024) {
  EXPECT_EQ(parsed("1024"), "1024");
  EXPECT_EQ(parsed("1.5"), "1");
  EXPECT_EQ(parsed("+1024"), "1024");
  EXPECT_EQ(parsed("\u00a0.5K"), "512");
  EXPECT_EQ(parsed(" 10bytes "), "10");
  EXPECT_EQ(parsed("2k"), "2048");
  EXPECT_EQ(parsed("1.5MB"), "1572864");
  EXPECT_EQ(parsed("0.5G"), "536870912");
  EXPECT_EQ(parsed("2Tb"), "2199023255552");
}

TEST(MemoryLimit, refuses_with_the_texts_of_the_original) {
  EXPECT_EQ(parsed("0"), "memory limit must be greater than 0");
  EXPECT_EQ(parsed("-1"), "memory limit must be greater than 0");
  EXPECT_EQ(parsed("-1MB"), "invalid memory limit format: -1MB");
  EXPECT_EQ(parsed("x"), "invalid memory limit format: X");
  EXPECT_EQ(parsed(" "), "invalid memory limit format: ");
  EXPECT_EQ(parsed("1..5MB"), "invalid numeric value in memory limit: 1..5");
  EXPECT_EQ(parsed("1 MB"), "unsupported memory unit:  MB (supported: B, KB, MB, GB, TB)");
  EXPECT_EQ(parsed("1e3"), "unsupported memory unit: E3 (supported: B, KB, MB, GB, TB)");
  EXPECT_EQ(parsed("0.0001B"), "memory limit must be at least 1 byte");
  for (const char* zero : {"0B", "0.0MB", "+0", "00.g"})
    EXPECT_EQ(parsed(zero), "memory limit must be greater than 0");
  EXPECT_EQ(parsed("99999999999999999999"), "memory limit too large or causes overflow");
  EXPECT_EQ(parsed("9000000TB"), "memory limit too large or causes overflow");
}

}  // namespace
}  // namespace dkron::executor
