#include "lib/base/bounded_cache.h"

#include <gtest/gtest.h>

namespace dkron {
namespace {

using NumberCache = BoundedCache<int, int>;

// Returns whether the key was cached.
bool use_key(NumberCache& cache, int key) {
  if (cache.find(key) != nullptr) return true;
  cache.put(key, key, 1);
  return false;
}

int count_hits_of_last_cycle(NumberCache& cache, int from, int to, int cycles) {
  int hits = 0;
  for (int cycle = 0; cycle < cycles; ++cycle) {
    hits = 0;
    for (int key = from; key < to; ++key) hits += use_key(cache, key) ? 1 : 0;
  }
  return hits;
}

TEST(BoundedCache, keeps_a_new_entry_for_its_second_use) {
  NumberCache cache(1'000);
  int misses = 0;
  for (int step = 0; step < 20'000; ++step) {
    use_key(cache, step % 5'000);
    if (step >= 400 && !use_key(cache, (step - 400) % 5'000)) ++misses;
    ASSERT_LE(cache.size_bytes(), 1'000U);
  }
  EXPECT_LT(misses, 400);
}

TEST(BoundedCache, keeps_part_of_a_long_cycle_and_follows_a_new_workload) {
  NumberCache cache(1'000);
  EXPECT_GT(count_hits_of_last_cycle(cache, 0, 2'000, 5), 400);
  EXPECT_EQ(count_hits_of_last_cycle(cache, 5'000, 5'700, 100), 700);
}

TEST(BoundedCache, accounts_for_replaced_erased_and_oversized_entries) {
  NumberCache cache(100);
  cache.put(1, 10, 60);
  cache.put(1, 11, 20);
  EXPECT_EQ(*cache.find(1), 11);
  EXPECT_EQ(cache.size_bytes(), 20U);
  cache.erase(1);
  cache.put(2, 20, 101);
  EXPECT_EQ(cache.find(1), nullptr);
  EXPECT_EQ(cache.size_bytes(), 0U);
}

}  // namespace
}  // namespace dkron
