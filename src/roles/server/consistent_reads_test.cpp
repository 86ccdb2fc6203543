#include "roles/server/consistent_reads.h"

#include "coordination/cluster/test_support.h"

namespace dkron::server {
namespace {

using namespace cluster::testing_support;
using cluster::testing_support::ManualClock;

class ConsistentReadsTest : public testing::Test {
 protected:
  void read() {
    reads_.wait(
        [this](const Result<void>& r) { answers_.push_back(r ? ErrorCode::Ok : r.error().code); });
  }

  ManualClock clock_;
  ManualLoop loop_{clock_};
  std::uint64_t applied_ = 5;
  AppliedLog log_{loop_, clock_, [this] { return applied_; }};
  std::deque<rpc::ServerService::OnIndex> questions_;
  std::vector<ErrorCode> answers_;
  ConsistentReads reads_{
      {loop_, log_, [this](auto answer) { questions_.push_back(std::move(answer)); }}};
};

TEST_F(ConsistentReadsTest, those_who_come_during_a_question_share_the_next_one) {
  for (int i = 0; i < 10; ++i) read();
  questions_.at(0)(5);
  loop_.pass(AppliedLog::kLookEvery);
  EXPECT_EQ(answers_.size(), 1U);  // That index may be older than the other reads.
  questions_.at(1)(6);
  loop_.pass(AppliedLog::kLookEvery);
  EXPECT_EQ(answers_.size(), 1U);
  applied_ = 6;
  loop_.pass(AppliedLog::kLookEvery);
  EXPECT_EQ(answers_, std::vector(10, ErrorCode::Ok));
  EXPECT_EQ(questions_.size(), 2U);
}

TEST_F(ConsistentReadsTest, a_leader_that_is_not_ready_is_asked_again_for_a_second) {
  const auto refuse = [this] {
    const auto answer = questions_.back();
    answer(fail(rpc::not_leader_error()));
    loop_.pass(ConsistentReads::kRetryPause + AppliedLog::kLookEvery);
  };
  read();
  refuse();
  questions_.at(1)(5);
  loop_.pass(AppliedLog::kLookEvery);
  EXPECT_EQ(answers_, std::vector{ErrorCode::Ok});

  read();
  for (int i = 0; i <= ConsistentReads::kRetries; ++i) refuse();
  EXPECT_EQ(answers_, (std::vector{ErrorCode::Ok, rpc::not_leader_error().code}));
}

TEST_F(ConsistentReadsTest, a_server_that_stays_behind_does_not_answer_from_what_it_has) {
  read();
  questions_.at(0)(6);
  loop_.pass(ConsistentReads::kLimit);
  EXPECT_EQ(answers_, std::vector{ErrorCode::Timeout});
}

}  // namespace
}  // namespace dkron::server
