#include "storage/raft/consensus/progress_watch.h"

#include <gtest/gtest.h>

namespace dkron::raft {
namespace {

class ProgressWatchTest : public ::testing::Test {
 protected:
  // Whether the follower is stuck after 10 s, with `change` applied every second.
  bool is_stuck_despite(const Task& change) {
    for (int i = 0; i < 10; ++i) {
      change();
      watch_.update({now_ += seconds(1)}, &status_);
    }
    return status_.followers[0].is_stuck;
  }
  void SetUp() override {
    status_.role = Status::Role::Leader;
    status_.has_leader = true;
    status_.commit_index = status_.last_log_index = 100;
    status_.followers.emplace_back();
  }

  Status status_;
  Duration now_{0};
  std::uint64_t sent_bytes_ = 0;
  ProgressWatch watch_{[this](std::uint64_t) { return sent_bytes_; }};
};

TEST_F(ProgressWatchTest, a_follower_that_lags_is_stuck_only_while_it_does_not_advance) {
  EXPECT_TRUE(is_stuck_despite([] {}));
  EXPECT_FALSE(is_stuck_despite([this] { ++status_.followers[0].match_index; }));
}

TEST_F(ProgressWatchTest, a_follower_is_behind_while_it_catches_up_but_not_under_steady_load) {
  status_.role = Status::Role::Follower;
  const auto is_behind = [this](std::uint64_t applied, std::uint64_t committed) {
    status_.applied_index = applied;
    watch_.update({now_ += milliseconds(500), applied, committed}, &status_);
    return status_.is_behind;
  };
  for (std::uint64_t applied = 0; applied < 100; applied += 10)
    EXPECT_TRUE(is_behind(applied, 100));
  EXPECT_FALSE(is_behind(100, 100));
  for (std::uint64_t applied = 100; applied < 120; ++applied)
    EXPECT_FALSE(is_behind(applied, applied + 1));
  now_ += ProgressWatch::kLagLimit;
  EXPECT_TRUE(is_behind(119, 130));
  status_.has_leader = false;
  EXPECT_FALSE(is_behind(119, 130)) << "jobs are late in an outage";
}

TEST_F(ProgressWatchTest, idle_time_does_not_count) {
  EXPECT_FALSE(is_stuck_despite([this] { status_.followers[0].match_index = 100; }));
  ++status_.last_log_index;
  watch_.update({now_ + minutes(1)}, &status_);
  EXPECT_FALSE(status_.followers[0].is_stuck);
  EXPECT_FALSE(status_.cannot_commit);
}

TEST_F(ProgressWatchTest, a_snapshot_transfer_is_progress_unless_it_hangs_or_keeps_failing) {
  EXPECT_FALSE(is_stuck_despite([this] { ++sent_bytes_; }));
  EXPECT_TRUE(is_stuck_despite([] {}));
  EXPECT_TRUE(is_stuck_despite([this] { sent_bytes_ = sent_bytes_ == 0 ? 500 : 0; }));
}

}  // namespace
}  // namespace dkron::raft
