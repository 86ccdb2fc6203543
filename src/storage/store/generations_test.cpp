// Several states in one store; that each of them behaves as a store does is shown by
// store_test.cpp.
#include "storage/store/generations.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "storage/store/memory_store.h"

namespace dkron::store {
namespace {

using Rows = std::vector<std::pair<std::string, std::string>>;

Rows rows_in(const Reader& reader, const std::string& from = "",
             const std::string& to = "\xff\xff") {
  Rows rows;
  EXPECT_TRUE(reader.scan(from, to, [&](std::string_view key, std::string_view value) {
    rows.emplace_back(key, value);
    return true;
  }));
  return rows;
}

class Generations : public testing::Test {
 protected:
  Generations() {
    auto memory = std::make_unique<MemoryStore>();
    memory_ = memory.get();
    store_ = *with_generations(std::move(memory));
    put({{"j/a", "1"}, {"m/cluster", "c"}, {"q/1", "q"}, {"s/1", "1"}});
  }
  void put(const Rows& rows) {
    for (const auto& [key, value] : rows) store_->batch().put(key, value);
    ASSERT_TRUE(store_->commit());
  }
  void turn_to(std::uint32_t generation) { put({{"\xff", generation_value(generation)}}); }

  MemoryStore* memory_ = nullptr;
  std::unique_ptr<Store> store_;
};

TEST_F(Generations, the_first_one_has_the_keys_that_there_always_were) {
  EXPECT_EQ(memory_->rows(),
            (MemoryStore::Rows{{"j/a", "1"}, {"m/cluster", "c"}, {"q/1", "q"}, {"s/1", "1"}}));
}

TEST_F(Generations, another_one_is_written_beside_it_and_counts_from_one_row_on) {
  {
    GenerationBatch beside(store_->batch(), 7);
    beside.put("j/b", "2");
    beside.put("s/2", "2");
    beside.put("m/more", "m");
    ASSERT_TRUE(store_->commit());
  }
  const Rows before = {
      {"j/a", "1"}, {"m/cluster", "c"}, {"m/more", "m"}, {"q/1", "q"}, {"s/1", "1"}};
  const Rows after = {
      {"j/b", "2"}, {"m/cluster", "c"}, {"m/more", "m"}, {"q/1", "q"}, {"s/2", "2"}};
  EXPECT_EQ(rows_in(store_->reader()), before);
  EXPECT_EQ(rows_in(GenerationReader(store_->reader(), 7)), after);
  const auto snapshot = store_->snapshot();

  store_->batch().put(kGenerationKey, generation_value(7));
  EXPECT_EQ(rows_in(store_->batch()), after) << "what follows in the same batch sees it";
  EXPECT_EQ(rows_in(store_->reader()), before);
  ASSERT_TRUE(store_->commit());
  EXPECT_EQ(rows_in(store_->reader()), after);
  EXPECT_EQ(rows_in(*snapshot), before);
  EXPECT_EQ(rows_in(GenerationReader(store_->reader(), 0)), before);
  EXPECT_EQ(rows_in(GenerationReader(*snapshot, 7)), after);
}

TEST_F(Generations, a_change_that_is_taken_back_or_discarded_leaves_the_old_one) {
  store_->batch().set_save_point();
  store_->batch().put(kGenerationKey, generation_value(7));
  store_->batch().roll_back_to_save_point();
  store_->batch().put("j/b", "2");
  ASSERT_TRUE(store_->commit());
  EXPECT_EQ(rows_in(store_->reader(), "j/", "j0"), (Rows{{"j/a", "1"}, {"j/b", "2"}}));
  store_->batch().put(kGenerationKey, generation_value(7));
  store_->discard();
  EXPECT_EQ(rows_in(store_->batch(), "j/", "j0"), (Rows{{"j/a", "1"}, {"j/b", "2"}}));
}

TEST_F(Generations, the_rows_of_any_one_are_found_by_their_address_and_can_be_erased) {
  turn_to(2);
  put({{"j/c", "3"}, {"s/3", "3"}});
  const auto rows_of = [this](std::uint32_t generation) {
    return rows_in(store_->reader(), in_generation(generation, ""),
                   in_generation(generation + 1, ""));
  };
  EXPECT_EQ(rows_of(0), (Rows{{in_generation(0, "j/a"), "1"}, {in_generation(0, "s/1"), "1"}}));
  EXPECT_EQ(rows_of(2), (Rows{{in_generation(2, "j/c"), "3"}, {in_generation(2, "s/3"), "3"}}));
  EXPECT_EQ(key_of_address(in_generation(2, "j/c")), "j/c");
  for (const auto& [address, value] : rows_of(0)) store_->batch().erase(address);
  ASSERT_TRUE(store_->commit());
  EXPECT_TRUE(rows_of(0).empty());
  EXPECT_EQ(rows_in(store_->reader()),
            (Rows{{"j/c", "3"}, {"m/cluster", "c"}, {"q/1", "q"}, {"s/3", "3"}}));
}

TEST_F(Generations, a_checkpoint_brings_back_the_one_that_counted) {
  const auto checkpoint = store_->make_checkpoint("1");
  ASSERT_TRUE(checkpoint);
  turn_to(2);
  put({{"j/c", "3"}});
  const auto later = store_->make_checkpoint("2");
  ASSERT_TRUE(later);
  ASSERT_TRUE(store_->restore_checkpoint(*checkpoint));
  EXPECT_EQ(rows_in(store_->reader(), "j/", "j0"), (Rows{{"j/a", "1"}}));
  ASSERT_TRUE(store_->restore_checkpoint(*later));
  EXPECT_EQ(rows_in(store_->reader(), "j/", "j0"), (Rows{{"j/c", "3"}}));
  EXPECT_EQ(rows_in(store_->batch(), "j/", "j0"), (Rows{{"j/c", "3"}}));
}

}  // namespace
}  // namespace dkron::store
