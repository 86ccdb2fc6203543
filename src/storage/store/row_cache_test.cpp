#include "storage/store/row_cache.h"

#include <gtest/gtest.h>

#include <random>
#include <string>

#include "lib/base/test_seed.h"
#include "storage/store/generations.h"
#include "storage/store/memory_store.h"

namespace dkron::store {
namespace {

TEST(RowCache, reads_what_the_store_holds_and_stays_within_its_capacity) {
  constexpr std::size_t kCapacity = 8'000;
  std::mt19937_64 random(test_seed());
  const auto any_key = [&random] {
    const std::string key =
        std::string(1, "sjgx"[random() % 4]) + "/" + std::to_string(random() % 20);
    return random() % 2 == 0 ? key : in_generation(1, key);
  };
  MemoryStore store;
  RowCache cache(store.reader(), kCapacity);
  for (int step = 0; step < 3'000; ++step) {
    const std::size_t size = random() % 50 == 0 ? RowCache::kRowLimitBytes : random() % 100;
    store.batch().put(any_key(), std::to_string(step) + std::string(size, '.'));
    store.batch().erase(any_key());
    cache.apply(store.batch().changes());
    ASSERT_TRUE(store.commit());
    const std::string key = any_key();
    ASSERT_EQ(cache.get(key).value(), store.reader().get(key).value()) << step;
    ASSERT_LE(cache.size_bytes(), kCapacity);
  }
  EXPECT_GT(cache.size_bytes(), kCapacity / 2);
}

}  // namespace
}  // namespace dkron::store
