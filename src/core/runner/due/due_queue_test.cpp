#include "core/runner/due/due_queue.h"

#include <gmock/gmock.h>

namespace dkron::runner {
namespace {

using testing::ElementsAre;

TEST(DueQueue, LanesTakeTurns) {
  DueQueue queue(10);
  for (std::uint64_t uid = 1; uid <= 6; ++uid) queue.push(uid, uid <= 4 ? 1 : 2);
  EXPECT_THAT(queue.take(3), ElementsAre(1, 2, 5));
  EXPECT_THAT(queue.take(1), ElementsAre(6));
  EXPECT_EQ(queue.waiting(), 2U);
}

TEST(DueQueue, AFullLaneWaitsUntilATakenJobIsRemoved) {
  DueQueue queue(2);
  for (const std::uint64_t uid : {1U, 2U, 1U, 3U, 4U}) queue.push(uid, 1);
  EXPECT_THAT(queue.take(9), ElementsAre(1, 2));
  queue.push(5, 2);
  EXPECT_THAT(queue.take(9), ElementsAre(5));
  queue.remove(1);
  EXPECT_THAT(queue.take(9), ElementsAre(3));
}

TEST(DueQueue, ARemovedJobLosesItsPlace) {
  DueQueue queue(10);
  for (std::uint64_t uid = 1; uid <= 3; ++uid) queue.push(uid, 1);
  queue.remove(1);
  queue.push(1, 1);
  EXPECT_THAT(queue.take(9), ElementsAre(2, 3, 1));
  for (std::uint64_t uid = 1; uid <= 3; ++uid) queue.remove(uid);
  EXPECT_TRUE(queue.empty());
}

TEST(DueQueue, ManyStuckLanesLeaveAShareForAnother) {
  DueQueue queue(1'000);
  for (std::uint64_t uid = 100; uid < 20'100; ++uid) queue.push(uid, uid % 20);
  EXPECT_LE(queue.take(SIZE_MAX).size(), DueQueue::kTakenLimit + 20);
  for (std::uint64_t uid = 1; uid < 100; ++uid) queue.push(uid, 77);
  EXPECT_EQ(queue.take(SIZE_MAX).size(), DueQueue::kSmallestShare);
}

}  // namespace
}  // namespace dkron::runner
