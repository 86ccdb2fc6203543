#include "coordination/recover/online/epoch_watch.h"

#include <gtest/gtest.h>

#include "coordination/recover/online/epoch_guard.h"
#include "coordination/recover/recovery.h"
#include "coordination/rpc/client/fake_client.h"
#include "core/runner/test_support.h"

namespace dkron::recover {
namespace {

class EpochWatchTest : public testing::Test {
 protected:
  static rpc::Standing server(const std::string& name, std::uint64_t epoch) {
    rpc::Standing standing;
    standing.node_name = standing.address = name;
    standing.cluster_id = 7;
    standing.recovery_epoch = epoch;
    return standing;
  }
  void start(const std::vector<std::string>& known) {
    watch_.start([known] { return known; });
  }
  // The process does not run for that long, and then the leader wants to propose something.
  void propose_after_stall() {
    clock_.advance(EpochWatch::kLongStall + seconds(1));
    ASSERT_TRUE(watch_.is_checking_again());
    watch_.after_check([this] { ++proposals_; });
  }
  void respond(const Result<rpc::Standing>& response) {
    ASSERT_FALSE(client_.probes.empty());
    const auto done = std::move(client_.probes.front().second);
    client_.probes.pop_front();
    done(response);
  }

  rpc::test::FakeRecoveryClient client_;
  runner::testing_support::ManualClock clock_;
  runner::testing_support::ManualLoop loop_{clock_};
  rpc::Standing own_ = server("s1", 5);
  std::vector<std::uint64_t> superseded_by_;
  bool is_reset_ = false;
  int proposals_ = 0;
  EpochWatch watch_{{loop_, clock_, client_, [this] { return own_; },
                     [] { return std::vector<std::string>(); },
                     [this](const rpc::Standing& later) {
                       superseded_by_.push_back(later.latest_epoch());
                       is_reset_ = later.resets_asker;
                     }}};
};

TEST_F(EpochWatchTest, has_checked_once_every_known_server_was_tried) {
  EXPECT_FALSE(watch_.has_checked());
  start({"s1", "s2", "s3"});
  ASSERT_EQ(client_.probes.size(), 2U);
  respond(server("s2", 5));
  EXPECT_FALSE(watch_.has_checked());
  respond(fail(ErrorCode::Unavailable, "connection refused"));
  EXPECT_TRUE(watch_.has_checked());
  EXPECT_TRUE(superseded_by_.empty());
}

TEST_F(EpochWatchTest, a_later_epoch_wins_with_less_data_and_without_a_leader) {
  own_.last_index = 1'000'000;
  own_.has_leader = true;
  start({"s2"});
  respond(server("s2", 6));
  EXPECT_EQ(superseded_by_, std::vector<std::uint64_t>{6});
  EXPECT_FALSE(watch_.has_checked());
}

TEST_F(EpochWatchTest, a_fenced_server_passes_the_later_epoch_on) {
  rpc::Standing fenced = server("s2", 5);
  fenced.fenced_by = 9;
  start({"s2"});
  respond(fenced);
  EXPECT_EQ(superseded_by_, std::vector<std::uint64_t>{9});
}

TEST_F(EpochWatchTest, a_request_alone_fences_nobody) {
  start({});
  watch_.on_request(server("rehearsal", 6));
  respond(fail(ErrorCode::Unavailable, "it was refused and has exited"));
  EXPECT_TRUE(superseded_by_.empty());
  EXPECT_TRUE(watch_.has_checked());
}

TEST_F(EpochWatchTest, other_clusters_and_waiting_survivors_fence_nobody) {
  rpc::Standing foreign = server("s2", 6);
  foreign.cluster_id = 8;
  rpc::Standing waiting = server("s3", 6);
  waiting.is_waiting = true;
  start({"s2", "s3"});
  respond(foreign);
  respond(waiting);
  EXPECT_TRUE(superseded_by_.empty());
}

TEST_F(EpochWatchTest, a_server_whose_log_grew_during_the_request_is_not_reset) {
  rpc::Standing recovered = server("s2", 6);
  recovered.resets_asker = true;
  start({"s2"});
  ++own_.last_index;
  respond(recovered);
  EXPECT_FALSE(is_reset_);
  watch_.on_hint("s2");
  respond(recovered);
  EXPECT_TRUE(is_reset_);
}

TEST_F(EpochWatchTest, proposals_wait_for_every_known_server_after_a_stall) {
  start({"s2", "s3"});
  respond(server("s2", 5));
  respond(server("s3", 5));
  EXPECT_FALSE(watch_.is_checking_again());
  propose_after_stall();
  respond(server("s2", 5));
  EXPECT_EQ(proposals_, 0);
  respond(server("s3", 5));
  EXPECT_EQ(proposals_, 1);
  EXPECT_FALSE(watch_.is_checking_again());
}

TEST_F(EpochWatchTest, a_server_that_was_replaced_during_a_stall_proposes_nothing) {
  start({"s2"});
  respond(server("s2", 5));
  propose_after_stall();
  respond(fail(ErrorCode::Unavailable, "the connection was reset"));
  respond(server("s2", 6));
  EXPECT_EQ(proposals_, 0);
  EXPECT_TRUE(watch_.is_checking_again());
}

TEST_F(EpochWatchTest, a_response_from_before_a_stall_does_not_end_the_check) {
  start({"s2"});
  propose_after_stall();
  respond(server("s2", 5));
  EXPECT_EQ(proposals_, 0);
  respond(server("s2", 6));
  EXPECT_EQ(proposals_, 0);
}

TEST_F(EpochWatchTest, unreachable_servers_do_not_hold_proposals_for_ever) {
  start({"s2"});
  respond(server("s2", 5));
  propose_after_stall();
  for (int i = 0; i < 3; ++i) respond(fail(ErrorCode::Unavailable, "connection refused"));
  EXPECT_EQ(proposals_, 1);
}

TEST_F(EpochWatchTest, a_second_stall_keeps_the_waiting_proposals) {
  start({"s2"});
  respond(server("s2", 5));
  propose_after_stall();
  propose_after_stall();
  respond(server("s2", 5));
  respond(server("s2", 5));
  EXPECT_EQ(proposals_, 2);
}

TEST_F(EpochWatchTest, a_single_server_does_not_wait_after_a_stall) {
  start({"s1"});
  clock_.advance(EpochWatch::kLongStall + seconds(1));
  EXPECT_FALSE(watch_.is_checking_again());
}

TEST_F(EpochWatchTest, hints_are_limited) {
  for (std::size_t i = 0; i < 2 * EpochWatch::kOpenProbesLimit; ++i)
    watch_.on_hint("address" + std::to_string(i));
  EXPECT_EQ(client_.probes.size(), EpochWatch::kOpenProbesLimit);
}

TEST_F(EpochWatchTest, only_a_planned_follower_with_an_unchanged_log_is_reset) {
  store::Recovery recovery;
  recovery.set_old_epoch(5);
  auto& follower = *recovery.add_followers();
  follower.set_name("s1");
  follower.set_last_index(40);
  own_.last_index = 40;
  EXPECT_TRUE(is_follower_of(recovery, own_));
  follower.set_last_term(2);
  own_.log_term = 3;
  EXPECT_FALSE(is_follower_of(recovery, own_));
  own_.log_term = 2;
  EXPECT_TRUE(is_follower_of(recovery, own_));
  own_.last_index = 41;
  EXPECT_FALSE(is_follower_of(recovery, own_));
  rpc::Standing other = server("s2", 5);
  other.last_index = 40;
  EXPECT_FALSE(is_follower_of(recovery, other));
}

TEST(EpochOrder, is_by_count_then_by_data_then_random) {
  constexpr std::uint64_t kHighest = ~std::uint64_t{0};
  const std::uint64_t first = epoch_after(0, 1'000'000, kHighest);
  EXPECT_GT(epoch_after(first, 1, 0), first);
  EXPECT_GT(epoch_after(0, 101, 0), epoch_after(0, 100, kHighest));
  EXPECT_GT(epoch_after(0, 100, kHighest), epoch_after(0, 100, 0));
}

}  // namespace
}  // namespace dkron::recover
