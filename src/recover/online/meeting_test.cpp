#include "recover/online/meeting.h"

#include <gtest/gtest.h>

#include "raft/identity.h"
#include "recover/recovery.h"

namespace dkron::recover {
namespace {

constexpr std::uint64_t kOnce = std::uint64_t{1} << raft::kRecoveryCountShift;
constexpr std::uint64_t kTaken = 100;  // Both had the log up to here.
constexpr std::uint64_t kFirst = kTaken + recover::kIndexStep;

struct Past {
  std::uint64_t own = 0;     // Entries since the recovery, at 1000.
  std::uint64_t others = 0;  // Those of the other group since.
  std::vector<rpc::LedPeriod> led{};
  bool has_leader = true;
};

bool goes_to_others(const Past& past) {
  const RecoveredGroup own{
      7, kOnce, {{Instant::from_unix(1000), kTaken}}, kFirst + past.own, past.has_leader};
  rpc::Standing other;
  other.cluster_id = 7;
  other.last_index = kTaken + past.others;
  other.led = past.led;
  EXPECT_TRUE(is_for_us(own, other));
  return gives_way(own, other);
}

TEST(Meeting, the_group_goes_on_that_has_done_much_more) {
  const std::vector<rpc::LedPeriod> was_hidden{{500, 0}};
  EXPECT_FALSE(goes_to_others({.own = 60, .others = 3, .led = was_hidden}));
  EXPECT_TRUE(goes_to_others({.own = 3, .others = 60, .led = {{5000, 0}}}));
  EXPECT_FALSE(goes_to_others({.own = 60, .others = 3, .has_leader = false}));
}

TEST(Meeting, of_two_that_have_done_as_much_the_one_that_was_at_work_all_the_time) {
  EXPECT_TRUE(goes_to_others({.own = 30, .others = 20, .led = {{500, 0}}}));
  EXPECT_TRUE(goes_to_others({.own = 100'000, .others = 95'000, .led = {{500, 2000}, {2100, 0}}}));
  EXPECT_FALSE(goes_to_others({.own = 3, .others = 10, .led = {{500, 990}, {1005, 0}}}));
  EXPECT_TRUE(goes_to_others({.own = 3, .others = 1, .has_leader = false})) << "who leads stays";
}

TEST(Meeting, of_two_recovered_apart_the_larger_one_goes_on) {
  const RecoveredGroup own{7, kOnce + 9, {{Instant::from_unix(1000), kTaken}}, kFirst + 5, true};
  rpc::Standing other;
  other.cluster_id = 7;
  other.recovery_epoch = kOnce + 4;
  other.led = {{500, 0}};
  other.last_index = kFirst + 60;
  EXPECT_TRUE(gives_way(own, other));
  other.last_index = kFirst + 4;
  EXPECT_FALSE(gives_way(own, other));
}

TEST(Meeting, goes_by_the_recovery_at_which_they_parted) {
  // Both did 10,000 entries since the first one; the second was made yesterday.
  const std::uint64_t last = kTaken + 10'130 + 2 * recover::kIndexStep;
  const RecoveredGroup own{
      7,
      2 * kOnce,
      {{Instant::from_unix(1000), kTaken}, {Instant::from_unix(9000), kTaken + 10'100}},
      last,
      true};
  rpc::Standing other;
  other.cluster_id = 7;
  other.last_index = kTaken + 10'000;
  other.led = {{500, 2000}};
  EXPECT_TRUE(gives_way(own, other));
  other.led = {{2000, 0}};
  EXPECT_FALSE(gives_way(own, other));
}

TEST(Meeting, others_are_none_of_our_business) {
  const RecoveredGroup own{7, kOnce, {{}}, 0, true};
  rpc::Standing other;
  EXPECT_FALSE(is_for_us(own, other)) << "of no cluster";
  other.cluster_id = 7;
  EXPECT_TRUE(is_for_us(own, other));
  other.recovery_epoch = kOnce;
  EXPECT_FALSE(is_for_us(own, other)) << "one of ours";
  other.recovery_epoch = 2 * kOnce;
  EXPECT_FALSE(is_for_us(own, other)) << "it judges";
}

}  // namespace
}  // namespace dkron::recover
