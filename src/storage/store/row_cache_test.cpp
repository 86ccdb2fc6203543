#include "storage/store/row_cache.h"

#include <gtest/gtest.h>

#include <atomic>
#include <random>
#include <string>
#include <thread>

#include "lib/base/test_directory.h"
#include "lib/base/test_seed.h"
#include "storage/store/generations.h"
#include "storage/store/memory_store.h"

namespace dkron::store {
namespace {

class RowCacheTest : public testing::Test {
 protected:
  static constexpr std::size_t kJobBytes = 32'000;
  static constexpr std::size_t kOtherBytes = 8'000;

  Overlay::Change get(const std::string& key) {
    Overlay::Change value;
    if (cache_.find(key, &value)) return value;
    ++reads_;
    value = store_.reader().get(key).value();
    cache_.add(key, value);
    return value;
  }
  // Calls `meanwhile` when the database has the batch and the cache does not.
  void commit(const std::function<void()>& meanwhile = [] {}) {
    cache_.write_through(batch_, [&] {
      for (const auto& [key, value] : batch_.changes())
        value ? store_.batch().put(key, *value) : store_.batch().erase(key);
      EXPECT_TRUE(store_.commit());
      meanwhile();
      return true;
    });
    batch_.clear();
  }

  MemoryStore store_;
  Overlay batch_{store_.reader()};
  RowCache cache_{kJobBytes, kOtherBytes};
  int reads_ = 0;
};

TEST_F(RowCacheTest, reads_what_the_store_holds_and_stays_within_its_capacity) {
  std::mt19937_64 random(test_seed());
  const auto any_key = [&random] {
    const std::string key =
        std::string(1, "sjgx"[random() % 4]) + "/" + std::to_string(random() % 150);
    return random() % 2 == 0 ? key : in_generation(1, key);
  };
  for (int step = 0; step < 8'000; ++step) {
    const std::size_t size = random() % 50 == 0 ? RowCache::kRowLimitBytes : random() % 100;
    const std::string written = any_key();
    batch_.put(written, std::string(size, static_cast<char>(step)));
    batch_.expect_read(random() % 2 == 0 ? written : any_key());
    batch_.erase(any_key());
    commit();
    const std::string key = any_key();
    ASSERT_EQ(get(key), store_.reader().get(key).value()) << step;
    ASSERT_LE(cache_.size_bytes(), kJobBytes + kOtherBytes);
  }
  EXPECT_GT(cache_.size_bytes(), (kJobBytes + kOtherBytes) / 2);
}

TEST_F(RowCacheTest, a_new_job_takes_space_only_if_it_will_be_read) {
  EXPECT_EQ(get("j/distant"), std::nullopt);
  batch_.put("j/distant", "1");
  commit();
  EXPECT_EQ(cache_.size_bytes(), 0U);

  reads_ = 0;
  batch_.put("j/soon", "1");
  batch_.expect_read("j/soon");
  commit();
  batch_.put("j/soon", "2");
  commit();
  EXPECT_EQ(get("j/soon"), "2");
  EXPECT_EQ(reads_, 0);
}

TEST_F(RowCacheTest, a_write_in_progress_bypasses_only_the_kinds_that_it_changes) {
  for (const std::string& key : {std::string("s/1"), in_generation(1, "s/1")}) {
    batch_.put(key, "old");
    batch_.put("j/a", "job");
    commit();
    ASSERT_EQ(get(key), "old");
    ASSERT_EQ(get("j/a"), "job");
    reads_ = 0;
    batch_.put(key, "new");
    commit([&] {
      EXPECT_EQ(get(key), "new");
      EXPECT_EQ(get("j/a"), "job");
    });
    EXPECT_EQ(reads_, 1);
  }
}

TEST_F(RowCacheTest, ignores_a_failed_write) {
  batch_.put("j/a", "new");
  commit();
  EXPECT_EQ(get("j/a"), "new");

  batch_.put("j/a", "refused");
  cache_.write_through(batch_, [] { return false; });
  EXPECT_EQ(get("j/a"), "new");
}

TEST(RowCache, another_thread_never_sees_part_of_a_batch) {
  const testing_support::TemporaryDirectory directory;
  const auto store = Store::open(directory.path()).value();
  const std::array keys{"x/uncached", "s/1", "j/a", "m/cluster"};
  std::atomic<bool> is_done = false;
  const std::jthread writer([&] {
    for (int number = 1; number <= 5'000; ++number) {
      for (const char* key : keys) {
        store->batch().put(key, std::to_string(number));
        store->batch().expect_read(key);
      }
      EXPECT_TRUE(store->commit());
    }
    is_done = true;
  });
  for (int newest = 0; !is_done;) {
    for (const char* key : keys) {
      const int number = std::stoi(store->reader().get(key).value().value_or("0"));
      ASSERT_GE(number, std::exchange(newest, number)) << key;
    }
  }
}

TEST(RowCache, a_restored_checkpoint_replaces_the_cached_rows) {
  const testing_support::TemporaryDirectory directory;
  const auto store = Store::open(directory.path()).value();
  store->batch().put("j/a", "saved");
  ASSERT_TRUE(store->commit());
  const Checkpoint checkpoint = store->make_checkpoint("1").value();
  store->batch().put("j/a", "later");
  ASSERT_TRUE(store->commit());
  ASSERT_EQ(store->batch().get("j/a").value(), "later");
  ASSERT_TRUE(store->restore_checkpoint(checkpoint));
  EXPECT_EQ(store->reader().get("j/a").value(), "saved");
}

}  // namespace
}  // namespace dkron::store
