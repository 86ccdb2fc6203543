#include "coordination/cluster/hand_over.h"

#include <gtest/gtest.h>

#include <vector>

#include "coordination/cluster/test_support.h"

namespace dkron::cluster {
namespace {

using namespace testing_support;

class HandOverTest : public testing::Test {
 protected:
  void start() {
    hand_over_.start("s2",
                     [this](const Result<void>& result) { ends_.push_back(result.has_value()); });
  }
  ManualClock clock_;
  ManualLoop loop_{clock_};
  std::optional<Instant> due_;
  PeerTable peers_{clock_, "global"};
  std::vector<raft::Successor> transfers_;
  std::vector<bool> ends_;
  HandOver hand_over_{{loop_, clock_, peers_, [this] { return due_; },
                       [this](raft::Successor successor, const HandOver::OnDone& done) {
                         transfers_.push_back(std::move(successor));
                         done({});
                       }}};
};

TEST_F(HandOverTest, transfers_at_once_when_nothing_is_due_soon) {
  start();
  due_ = clock_.wall() + HandOver::kGap;
  start();
  ASSERT_EQ(transfers_.size(), 2U);
  EXPECT_EQ(transfers_[0].node_name, "s2");
  EXPECT_EQ(transfers_[0].except, (std::vector<std::string>{}));
  EXPECT_EQ(ends_, (std::vector<bool>{true, true}));
}

TEST_F(HandOverTest, waits_until_what_is_due_has_been_launched) {
  due_ = clock_.wall() + milliseconds(100);
  start();
  loop_.pass(milliseconds(300));  // It passed, and its launch is under way.
  EXPECT_TRUE(transfers_.empty());
  due_ = clock_.wall() + milliseconds(700);
  loop_.pass(HandOver::kLookEvery);
  EXPECT_EQ(transfers_.size(), 1U);
}

TEST_F(HandOverTest, does_not_wait_for_ever) {
  for (int i = 0; i < 2; ++i) {
    due_ = clock_.wall();
    start();
  }
  for (Duration waited{0}; waited < HandOver::kWaitLimit; waited += milliseconds(50)) {
    EXPECT_TRUE(transfers_.empty());
    due_ = clock_.wall() + milliseconds(60);
    loop_.pass(milliseconds(50));
  }
  EXPECT_EQ(transfers_.size(), 2U);
}

TEST_F(HandOverTest, never_goes_to_a_server_that_goes_down) {
  peers_.apply(member("s2", {{std::string(kDrainingTag), "true"}}));
  peers_.apply(member("s3"));
  start();
  EXPECT_EQ(ends_, (std::vector<bool>{false}));
  EXPECT_TRUE(transfers_.empty());
  hand_over_.start("", [](const Result<void>&) {});
  ASSERT_EQ(transfers_.size(), 1U);
  EXPECT_EQ(transfers_[0].except, (std::vector<std::string>{"s2"}));
}

}  // namespace
}  // namespace dkron::cluster
