#include <gtest/gtest.h>

#include <fstream>

#include "base/test_directory.h"
#include "store/keys.h"
#include "store/store.h"

namespace dkron::store {
namespace {

std::uint64_t bytes_read_by_this_thread() {
  std::ifstream file("/proc/thread-self/io");
  std::string name;
  std::uint64_t bytes = 0;
  file >> name >> bytes;
  EXPECT_EQ(name, "rchar:");
  return bytes;
}

TEST(LargeStore, a_look_up_reads_a_few_blocks_however_many_rows_its_file_has) {
  constexpr std::uint64_t kRows = 500'000;
  constexpr std::uint64_t kLooks = 1'000;
  const testing_support::TemporaryDirectory directory;
  const auto store = Store::open(directory.path()).value();
  for (std::uint64_t uid = 0; uid < kRows; ++uid) store->batch().put(keys::state(uid), "row");
  ASSERT_TRUE(store->commit());
  ASSERT_TRUE(store->flush());

  const std::uint64_t before = bytes_read_by_this_thread();
  for (std::uint64_t uid = 0; uid < kRows; uid += kRows / kLooks)
    ASSERT_EQ(store->reader().get(keys::state(uid)).value(), "row");
  EXPECT_LT((bytes_read_by_this_thread() - before) / kLooks, 16'384U);
}

}  // namespace
}  // namespace dkron::store
