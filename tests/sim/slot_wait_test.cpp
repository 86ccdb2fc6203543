#include "slot_wait.h"

#include <gtest/gtest.h>

namespace dkron::sim {
namespace {

// The run has waited for four minutes, and its job's window is five.
class LongSlotWait : public testing::Test {
 protected:
  LongSlotWait() {
    job_.on_no_node = "wait";
    job_.missed_runs = {model::MissedPolicy::Latest, minutes(5)};
  }
  bool is_fault() const { return waits_too_long(wait_, job_, seconds(5)); }

  model::Job job_;
  SlotWait wait_{minutes(4), hours(1), seconds(20), false};
};

TEST_F(LongSlotWait, is_allowed_without_a_node_until_the_window_ends) {
  EXPECT_FALSE(is_fault());
  wait_.length = minutes(6);
  EXPECT_TRUE(is_fault());
  wait_.leader_age = minutes(3);
  EXPECT_FALSE(is_fault());
}

TEST_F(LongSlotWait, is_a_fault_if_the_run_has_a_node) {
  wait_.has_node = true;
  EXPECT_TRUE(is_fault());
}

TEST_F(LongSlotWait, is_a_fault_if_the_job_does_not_wait_for_a_node) {
  job_.on_no_node = "";
  EXPECT_FALSE(is_fault());
  job_.on_no_node = "fail";
  EXPECT_TRUE(is_fault());
}

}  // namespace
}  // namespace dkron::sim
