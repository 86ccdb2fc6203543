#include <gtest/gtest.h>
#include <rocksdb/env.h>
#include <rocksdb/sst_partitioner.h>
#include <sys/resource.h>

#include <fstream>
#include <future>

#include "lib/base/test_directory.h"
#include "storage/store/generations.h"
#include "storage/store/keys.h"
#include "storage/store/kind_partitioner.h"
#include "storage/store/store.h"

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

TEST(LargeStore, the_block_cache_holds_the_rows_of_as_many_jobs_as_it_is_sized_for) {
  constexpr std::uint64_t kJobs = 150'000;
  const testing_support::TemporaryDirectory directory;
  const auto store = Store::open(directory.path()).value();
  for (std::uint64_t uid = 0; uid < kJobs; ++uid)
    store->batch().put(keys::state(uid), std::string(250, 's'));
  ASSERT_TRUE(store->commit());
  ASSERT_TRUE(store->flush());
  const auto bytes_read_by_second_pass = [&] {
    std::uint64_t before = 0;
    for (int pass = 0; pass < 2; ++pass) {
      before = bytes_read_by_this_thread();
      for (std::uint64_t uid = 0; uid < kJobs; uid += 10)
        EXPECT_TRUE(store->reader().get(keys::state(uid)).value());
    }
    return bytes_read_by_this_thread() - before;
  };

  EXPECT_GT(bytes_read_by_second_pass(), 500'000U);
  store->size_cache_for(kJobs);
  EXPECT_LT(bytes_read_by_second_pass(), 4'096U);
  store->size_cache_for(0);
  EXPECT_LT(store->memory_bytes(), 20'000'000U);
}

TEST(LargeStore, the_row_cache_grows_with_the_jobs) {
  constexpr std::uint64_t kRows = 30'000;
  const testing_support::TemporaryDirectory directory;
  const auto store = Store::open(directory.path()).value();
  store->size_cache_for(200'000);
  for (std::uint64_t uid = 0; uid < kRows; ++uid) {
    store->batch().put(keys::state(uid), std::string(2'000, 's'));
    store->batch().expect_read(keys::state(uid));
  }
  ASSERT_TRUE(store->commit());
  ASSERT_TRUE(store->flush());
  const std::uint64_t before = bytes_read_by_this_thread();
  for (std::uint64_t uid = 0; uid < kRows; ++uid)
    ASSERT_TRUE(store->reader().get(keys::state(uid)).value());
  EXPECT_LT(bytes_read_by_this_thread() - before, 4'096U);
}

TEST(LargeStore, the_write_buffer_grows_with_the_jobs) {
  const testing_support::TemporaryDirectory directory;
  const auto store = Store::open(directory.path()).value();
  store->size_cache_for(1'000'000);
  for (std::uint64_t uid = 0; uid < 250; ++uid) {
    store->batch().put(keys::state(uid), std::string(100'000, 's'));
    ASSERT_TRUE(store->commit());
    if (uid > 0) continue;
    ASSERT_TRUE(store->flush());  // The size applies from the next buffer on.
  }
  EXPECT_GT(store->memory_bytes(), 24'000'000U);
}

TEST(LargeStore, only_the_compaction_thread_gets_a_lower_priority) {
  const int normal = ::getpriority(PRIO_PROCESS, 0);
  const testing_support::TemporaryDirectory directory;
  const auto store = Store::open(directory.path()).value();
  for (int flush = 0; flush < 6; ++flush) {
    store->batch().put(keys::state(1), "row");
    ASSERT_TRUE(store->commit());
    ASSERT_TRUE(store->flush());
  }
  // Each pool has one thread, which takes its tasks in order.
  const auto niceness_of = [](rocksdb::Env::Priority pool) {
    std::promise<int> niceness;
    std::future<int> result = niceness.get_future();
    const auto task = [](void* promise) {
      std::promise own(std::move(*static_cast<std::promise<int>*>(promise)));
      own.set_value(::getpriority(PRIO_PROCESS, 0));
    };
    rocksdb::Env::Default()->Schedule(task, &niceness, pool);
    return result.get();
  };
  EXPECT_EQ(niceness_of(rocksdb::Env::LOW), std::min(normal + 5, 19));
  EXPECT_EQ(niceness_of(rocksdb::Env::HIGH), normal);
  EXPECT_EQ(::getpriority(PRIO_PROCESS, 0), normal);
}

TEST(LargeStore, compactions_split_files_between_kinds_of_rows_in_every_generation) {
  const auto partitioner = make_kind_partitioner()->CreatePartitioner({});
  const auto splits = [&partitioner](const std::string& before, const std::string& after) {
    const bool is_split = partitioner->ShouldPartition({before, after, 0}) == rocksdb::kRequired;
    EXPECT_EQ(partitioner->CanDoTrivialMove(before, after), !is_split);
    return is_split;
  };
  EXPECT_FALSE(splits("j/a", "j/b"));
  EXPECT_TRUE(splits("j/b", "k/a"));
  EXPECT_FALSE(splits(in_generation(1, "j/a"), in_generation(1, "j/b")));
  EXPECT_TRUE(splits(in_generation(1, "j/b"), in_generation(1, "k/a")));
  EXPECT_TRUE(splits(in_generation(1, "j/a"), in_generation(2, "j/a")));
  EXPECT_TRUE(splits("", "\xff"));
}

}  // namespace
}  // namespace dkron::store
