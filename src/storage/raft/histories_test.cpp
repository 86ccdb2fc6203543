#include "storage/raft/histories.h"

#include <gtest/gtest.h>

namespace dkron::raft {
namespace {

TEST(Histories, a_leader_with_another_one_at_a_known_index_is_told) {
  Histories histories;
  EXPECT_TRUE(histories.compare({0, 5, 50})) << "nothing is known yet";
  for (std::uint64_t i = 1; i <= 2 * Histories::kKept; ++i) histories.record(i, 10 * i);
  EXPECT_TRUE(histories.compare({0, 2'000, 20'000}));
  EXPECT_TRUE(histories.compare({0, 5, 1})) << "too old to be known";
  EXPECT_TRUE(histories.compare({0, 9'999, 1})) << "not reached yet";
  EXPECT_TRUE(histories.compare({0, 2'000, 0})) << "the leader does not say";
  EXPECT_EQ(histories.compare({0, 2'000, 20'001}).error().code, ErrorCode::Conflict);
}

TEST(Histories, a_state_that_was_replaced_begins_anew) {
  Histories histories;
  histories.record(10, 1);
  histories.record(20, 2);
  histories.record(15, 3);  // Of an installed snapshot.
  EXPECT_TRUE(histories.compare({0, 20, 9}));
  EXPECT_FALSE(histories.compare({0, 15, 9}));
  histories.record(16, 0);  // Not known.
  EXPECT_TRUE(histories.compare({0, 16, 9}));
}

}  // namespace
}  // namespace dkron::raft
