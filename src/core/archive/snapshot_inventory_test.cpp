#include "core/archive/snapshot_inventory.h"

#include <gmock/gmock.h>

namespace dkron::archive {
namespace {

// The tenure 1 ended at index 30, when the tenure 2 began. Index N is saved N seconds after the
// start.
class SharedSnapshots : public testing::Test {
 protected:
  SharedSnapshots() {
    for (const std::uint64_t id : {1U, 2U}) {
      store::Tenure& tenure = *tenures_.add_list();
      tenure.set_id(id);
      tenure.set_first_index(30 * id - 29);
      tenure.set_last_index(30 * id);
      tenure.set_began_at_ns((start_ + seconds(30 * id - 30)).unix_nanos());
    }
    for (const std::uint64_t index : {10U, 20U, 40U, 50U}) add(index, index < 30 ? 1 : 2);
  }
  void add(std::uint64_t index, std::uint64_t tenure) {
    Meta meta;
    meta.index = index;
    meta.tenure = tenure;
    meta.time = start_ + seconds(index);
    files_.push_back({{std::to_string(index), meta.time}, meta});
  }
  SnapshotInventory inventory() const { return {files_, 0, state::Lineage(tenures_)}; }
  std::string expired(Duration after) const {
    std::string names;
    for (const SnapshotFile& file : inventory().expired(1, "50", start_ + after))
      names += file.path.string() + " ";
    return names;
  }

  const Instant start_ = Instant::from_unix(1'780'000'000);
  store::Tenures tenures_;
  std::vector<StoredSnapshot> files_;
};

TEST_F(SharedSnapshots, a_new_leader_waits_and_a_copy_waits_a_day) {
  EXPECT_EQ(expired(seconds(45)), "40 ");
  EXPECT_EQ(expired(minutes(1)), "10 20 40 ");
  tenures_.mutable_list(1)->set_is_copy(true);
  EXPECT_EQ(expired(hours(23)), "40 ");
  EXPECT_EQ(expired(hours(25)), "10 20 40 ");
}

TEST_F(SharedSnapshots, a_late_first_snapshot_gives_production_time_to_show_itself) {
  files_.erase(files_.begin() + 2);
  files_.back().meta->time = start_ + minutes(10);
  EXPECT_EQ(expired(minutes(10)), "");
  EXPECT_EQ(expired(minutes(10) + kWriterSilence), "10 20 ");
}

TEST_F(SharedSnapshots, a_server_at_another_address_waits_a_day) {
  tenures_.mutable_list(0)->set_address("10.0.0.1:6868");
  tenures_.mutable_list(1)->set_address("10.0.0.1:7000");
  EXPECT_EQ(expired(minutes(1)), "10 20 40 ");
  tenures_.mutable_list(1)->set_address("10.9.0.7:6868");
  EXPECT_EQ(expired(hours(23)), "40 ");
  EXPECT_EQ(expired(hours(25)), "10 20 40 ");
  tenures_.mutable_list(1)->set_node("another");
  EXPECT_EQ(expired(minutes(1)), "10 20 40 ");
}

TEST_F(SharedSnapshots, a_copy_waits_a_day_even_if_production_has_moved_before) {
  tenures_.mutable_list(1)->set_address("10.0.0.2:6868");
  store::Tenure& copy = *tenures_.add_list() = tenures_.list(1);
  copy.set_id(3);
  copy.set_is_copy(true);
  copy.set_first_index(61);
  copy.set_began_at_ns((start_ + hours(72)).unix_nanos());
  add(70, 3);
  const auto count_expired = [this](Duration after) {
    return inventory().expired(1, "70", start_ + after).size();
  };
  EXPECT_EQ(count_expired(hours(73)), 0U);
  EXPECT_EQ(count_expired(hours(97)), 4U);
}

TEST_F(SharedSnapshots, a_copy_never_deletes_those_of_a_production_that_has_continued) {
  add(55, 1);
  EXPECT_EQ(expired(hours(24 * 30)), "40 ");
  EXPECT_EQ(inventory().other_writers(start_ + minutes(1), hours(1)).at(0).name, "55");
}

TEST_F(SharedSnapshots, an_unreadable_one_is_kept_and_reported) {
  files_.front().meta.reset();
  EXPECT_EQ(expired(minutes(1)), "20 40 ");
  EXPECT_TRUE(inventory().check_readable(4));
  EXPECT_FALSE(inventory().check_readable(3));
}

}  // namespace
}  // namespace dkron::archive
