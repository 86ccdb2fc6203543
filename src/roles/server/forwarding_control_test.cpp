#include "roles/server/forwarding_control.h"

#include "coordination/cluster/test_support.h"
#include "coordination/rpc/test_support.h"
#include "core/state/calendars/calendars.h"

namespace dkron::server {
namespace {

using namespace cluster::testing_support;
using cluster::testing_support::ManualClock;

class ForwardingTest : public testing::Test {
 protected:
  ForwardingTest() { local_.leads = false; }
  auto note() {
    return [this](const auto& result) { answer_ = result ? ErrorCode::Ok : result.error().code; };
  }
  void stay_without_leader() {
    leader_.clear();
    loop_.pass(ForwardingControl::kFailOverLimit);
  }

  ManualClock clock_;
  ManualLoop loop_{clock_};
  rpc::test::FakeControl local_;
  FakeClient client_;
  std::uint64_t applied_index_ = 0;
  AppliedLog log_{loop_, clock_, [this] { return applied_index_; }};
  Result<void> may_wait_;
  std::vector<state::OnRun> waiting_;
  std::string leader_ = "a";
  std::optional<ErrorCode> answer_;
  ForwardingControl control_{
      {loop_, clock_, local_, client_, [this] { return leader_; }, [] { return true; },
       [] { return "no leader"; }, log_, [this] { return may_wait_; },
       [this](const state::StartedRun&, auto done) { waiting_.push_back(std::move(done)); },
       [this] { return !leader_.empty(); }}};
};

TEST_F(ForwardingTest, asks_the_next_leader_when_the_first_one_hangs) {
  control_.submit(state::DeleteJob{"job"}, note());
  leader_ = "b";
  loop_.pass(ForwardingControl::kWatchPause);
  EXPECT_EQ(client_.deletions.at(1).first, "b");
  client_.deletions[0].second(fail(ErrorCode::Internal, "too late"));
  client_.deletions[1].second({});
  loop_.pass(AppliedLog::kLookEvery);
  EXPECT_EQ(answer_, ErrorCode::Ok);
}

TEST_F(ForwardingTest, says_that_nothing_was_done_only_when_that_is_certain) {
  for (const ErrorCode first : {ErrorCode::Unavailable, ErrorCode::OutcomeUnknown}) {
    leader_ = "a";
    control_.submit(state::DeleteJob{"job"}, note());
    client_.deletions.back().second(fail(first, "the connection ended"));
    stay_without_leader();
    EXPECT_EQ(answer_, first);
  }
}

TEST_F(ForwardingTest, an_unknown_outcome_stays_unknown_when_the_resend_fails) {
  for (const ErrorCode second :
       {ErrorCode::OutcomeUnknown, ErrorCode::Forbidden, ErrorCode::NotFound}) {
    Error error;
    control_.submit(state::DeleteJob{"job"}, [&](const auto& result) { error = result.error(); });
    client_.deletions.back().second(fail(ErrorCode::OutcomeUnknown, "Connection reset by peer"));
    loop_.pass(ForwardingControl::kResendLimit);
    client_.deletions.back().second(fail(second, "the cause"));
    EXPECT_EQ(error.code, second);
    EXPECT_TRUE(error.message.starts_with("the outcome is unknown")) << error.message;
    EXPECT_TRUE(error.message.ends_with("the cause")) << error.message;
  }
}

TEST_F(ForwardingTest, an_answer_that_waits_for_this_server_s_log_outlasts_its_leader) {
  control_.submit(state::CancelRuns(), note());
  client_.leader_index = 1;
  client_.cancels.at(0)(1U);
  leader_ = "b";
  loop_.pass(ForwardingControl::kWatchPause);
  loop_.pass(ForwardingControl::kCatchUpLimit);
  EXPECT_EQ(answer_, ErrorCode::Ok);
}

TEST_F(ForwardingTest, gives_each_failover_the_whole_time_limit) {
  control_.submit(state::DeleteJob{"job"}, note());
  client_.deletions.back().second(fail(ErrorCode::Unavailable, "not established yet"));
  loop_.pass(ForwardingControl::kFailOverLimit + seconds(1));
  leader_ = "b";
  loop_.pass(ForwardingControl::kWatchPause);
  client_.deletions.back().second(fail(ErrorCode::Unavailable, "not established yet"));
  loop_.pass(ForwardingControl::kAgainPause);
  ASSERT_FALSE(answer_);
  client_.deletions.back().second({});
  loop_.pass(AppliedLog::kLookEvery);
  EXPECT_EQ(answer_, ErrorCode::Ok);
}

TEST_F(ForwardingTest, waits_for_a_run_on_its_own_log_whenever_the_leader_changes) {
  control_.submit(state::RunJob{.name = "job", .wait = true}, note());
  EXPECT_FALSE(client_.manual_runs.at(0).first.wait);
  client_.leader_index = 7;
  client_.manual_runs[0].second(state::StartedRun());
  loop_.pass(ForwardingControl::kCatchUpLimit + seconds(1));
  EXPECT_TRUE(waiting_.empty()) << "the run would look finished before its start is applied";
  applied_index_ = 7;
  loop_.pass(ForwardingControl::kResendLimit);
  leader_ = "b";
  loop_.pass(ForwardingControl::kFailOverLimit);
  EXPECT_FALSE(answer_);
  EXPECT_EQ(client_.manual_runs.size(), 1U);
  waiting_.at(0)(state::StartedRun());
  EXPECT_EQ(answer_, ErrorCode::Ok);
}

TEST_F(ForwardingTest, stops_waiting_for_a_run_when_it_is_cut_off_from_the_log) {
  control_.submit(state::RunJob{.name = "job", .wait = true}, note());
  client_.manual_runs.at(0).second(state::StartedRun());
  loop_.pass(seconds(1));
  stay_without_leader();
  EXPECT_EQ(answer_, ErrorCode::OutcomeUnknown);
  waiting_.at(0)(state::StartedRun());
  EXPECT_EQ(answer_, ErrorCode::OutcomeUnknown) << "it responded twice";
}

TEST_F(ForwardingTest, starts_no_run_that_it_could_not_wait_for) {
  may_wait_ = fail(ErrorCode::Overloaded, "too many");
  control_.submit(state::RunJob{.name = "job", .wait = true}, note());
  EXPECT_TRUE(client_.manual_runs.empty());
  EXPECT_EQ(answer_, ErrorCode::Overloaded);
}

// The second time would say that there is no such calendar.
TEST_F(ForwardingTest, does_not_delete_a_calendar_twice) {
  control_.submit(state::to_write({}), note());
  leader_ = "b";
  loop_.pass(ForwardingControl::kWatchPause);
  EXPECT_EQ(client_.writes.size(), 1U);
  EXPECT_EQ(answer_, ErrorCode::OutcomeUnknown);
}

TEST_F(ForwardingTest, does_not_cancel_twice) {
  control_.submit(state::CancelRuns(), note());
  leader_ = "b";
  loop_.pass(ForwardingControl::kWatchPause);
  EXPECT_EQ(client_.cancels.size(), 1U);
  EXPECT_EQ(answer_, ErrorCode::OutcomeUnknown);
}

}  // namespace
}  // namespace dkron::server
