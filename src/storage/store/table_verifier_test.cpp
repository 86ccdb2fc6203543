#include "storage/store/table_verifier.h"

#include <gtest/gtest.h>

#include <fstream>

#include "lib/base/test_directory.h"
#include "storage/store/keys.h"
#include "storage/store/store.h"

namespace dkron::store {
namespace {

class VerifiedTables : public testing::Test {
 protected:
  void SetUp() override {
    const auto store = Store::open(directory_.path()).value();
    for (std::uint64_t uid = 0; uid < 1'000; ++uid) store->batch().put(keys::state(uid), "row");
    ASSERT_TRUE(store->commit());
    ASSERT_TRUE(store->flush());
    for (const auto& file : std::filesystem::directory_iterator(directory_.path() / "db")) {
      if (file.path().extension() == ".sst") table_ = file.path();
    }
  }

  // A failing disk does not change the time of the file.
  void damage(Duration written_later) const {
    const auto written_at = std::filesystem::last_write_time(table_);
    std::fstream(table_, std::ios::in | std::ios::out | std::ios::binary).seekp(40) << "damage";
    std::filesystem::last_write_time(table_, written_at + written_later);
  }

  const testing_support::TemporaryDirectory directory_;
  Path table_;
  ManualClock clock_{system_clock().wall()};
  TableVerifier verifier_{clock_};
};

TEST_F(VerifiedTables, a_table_is_not_read_again_under_any_name_for_some_minutes) {
  clock_.advance(minutes(1));
  ASSERT_TRUE(verifier_.verify(table_));
  damage(Duration(0));
  const Path link = directory_.path() / "link.sst";
  std::filesystem::create_hard_link(table_, link);
  EXPECT_TRUE(verifier_.verify(link));
  clock_.advance(TableVerifier::kMemory);
  EXPECT_EQ(verifier_.verify(link).error().code, ErrorCode::Corrupt);
}

TEST_F(VerifiedTables, one_that_was_written_since_is_read_again) {
  clock_.advance(minutes(1));
  ASSERT_TRUE(verifier_.verify(table_));
  damage(seconds(1));
  EXPECT_EQ(verifier_.verify(table_).error().code, ErrorCode::Corrupt);
}

TEST_F(VerifiedTables, so_is_one_whose_time_may_not_show_a_second_write) {
  ASSERT_TRUE(verifier_.verify(table_));
  damage(Duration(0));
  EXPECT_EQ(verifier_.verify(table_).error().code, ErrorCode::Corrupt);
}

}  // namespace
}  // namespace dkron::store
