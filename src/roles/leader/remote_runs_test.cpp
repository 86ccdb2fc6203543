#include "roles/leader/remote_runs.h"

#include "coordination/cluster/test_support.h"
#include "core/runner/admission.h"
#include "roles/leader/remote_runs_test_support.h"

namespace dkron::leader {
namespace {

using namespace cluster::testing_support;
using cluster::testing_support::ManualClock;

using RemoteRunsTest = RemoteRunsFixture;

TEST_F(RemoteRunsTest, orders_a_run_once_and_forgets_it_when_its_end_is_committed) {
  runs_.dispatch(attempt());
  runs_.dispatch(attempt());
  ASSERT_EQ(client_.runs.size(), 1U);
  EXPECT_EQ(last_run().address, "n1:6868");
  EXPECT_EQ(last_run().request.launch->uid, 5U);
  EXPECT_EQ(last_run().request.launch->fence, 9U);
  EXPECT_EQ(last_run().request.launch->cluster_id, 7U);
  EXPECT_EQ(runs_.waiting(), 1U);
  last_run().handlers.on_message(told(clock_.wall()));
  EXPECT_EQ(runs_.waiting(), 0U);
  EXPECT_EQ(begun_, 1);
  EXPECT_EQ(runs_.running().size(), 1U);
  commit();
  EXPECT_EQ(runs_.size(), 0U);
  EXPECT_FALSE(last_run().is_open);
  EXPECT_TRUE(results_.empty());  // The node delivered it.
}

TEST_F(RemoteRunsTest, binds_results_to_their_run) {
  runs_.dispatch(first_order(101));
  model::Execution forged = told(clock_.wall(), true);
  forged.node_name = "n2";
  forged.group = 100;
  last_run().handlers.on_result(forged, [](const auto&) {});
  ASSERT_EQ(results_.size(), 1U);
  EXPECT_EQ(results_[0].execution.node_name, "n1");
  EXPECT_EQ(results_[0].execution.group, 101);
}

TEST_F(RemoteRunsTest, orders_many_runs_in_several_turns_of_the_loop) {
  constexpr std::size_t kRuns = 3 * RemoteRuns::kOrdersPerTurn;
  for (std::size_t i = 0; i < kRuns; ++i) runs_.dispatch(attempt(100 + std::int64_t(i)));
  EXPECT_EQ(client_.runs.size(), RemoteRuns::kOrdersPerTurn);
  EXPECT_EQ(runs_.waiting(), kRuns);
  loop_.pass(milliseconds(10));
  EXPECT_EQ(client_.runs.size(), kRuns);
}

TEST_F(RemoteRunsTest, a_node_is_unresponsive_until_it_begins_something) {
  runs_.dispatch(first_order(100));
  loop_.pass(RemoteRuns::kUnresponsiveAfter - seconds(1));
  runs_.dispatch(first_order(101));
  EXPECT_FALSE(runs_.backlog("n1").is_unresponsive);
  loop_.pass(seconds(1));
  EXPECT_TRUE(runs_.backlog("n1").is_unresponsive);
  last_run().handlers.on_message(told(clock_.wall()));
  EXPECT_FALSE(runs_.backlog("n1").is_unresponsive);
  EXPECT_EQ(runs_.backlog("n1").waiting, 1U);
}

TEST_F(RemoteRunsTest, fails_at_once_what_an_unresponsive_node_has_no_room_for) {
  constexpr std::size_t kShare = runner::Admission::kUnstartedPerNode;
  for (std::size_t i = 1; i < kShare; ++i) runs_.dispatch(first_order(100 + std::int64_t(i)));
  loop_.pass(RemoteRuns::kUnresponsiveAfter);
  runs_.dispatch(first_order(1));
  EXPECT_TRUE(results_.empty());
  runs_.dispatch(first_order(2));
  runs_.dispatch(attempt(3));  // Of an earlier leader: it may run there.
  loop_.run();
  ASSERT_EQ(results_.size(), 1U);
  EXPECT_EQ(results_[0].execution.group, 2);
  EXPECT_FALSE(results_[0].execution.success);
  EXPECT_EQ(results_[0].execution.output,
            "not started: node n1 is unresponsive and already has 1024 runs waiting");
  EXPECT_EQ(client_.runs.size(), kShare + 1);
  EXPECT_EQ(runs_.waiting(), kShare + 1);
}

TEST_F(RemoteRunsTest, tells_the_start_of_long_runs_only) {
  runs_.dispatch(attempt(100));
  last_run().handlers.on_message(told(clock_.wall()));
  commit(100);
  runs_.dispatch(attempt(200));
  last_run().handlers.on_message(told(clock_.wall()));
  loop_.pass(milliseconds(250));
  ASSERT_EQ(started_.size(), 1U);
  EXPECT_EQ(started_[0].execution.group, 200);
  EXPECT_EQ(started_[0].execution.node_name, "n1");
}

TEST_F(RemoteRunsTest, joins_the_chunks_that_a_dkron4_agent_streams) {
  peers_.apply(without_tag(member("n1"), cluster::kLedgerTag));
  runs_.dispatch(first_order());
  model::Execution chunk = told(clock_.wall());
  for (const std::string& text : {std::string(RemoteRuns::kTailBytes, 'a'), std::string("bc")}) {
    chunk.output = text;
    last_run().handlers.on_message(chunk);
  }
  const model::Execution running = runs_.running().at(0);
  EXPECT_EQ(running.output, std::string(RemoteRuns::kTailBytes - 2, 'a') + "bc");
  EXPECT_EQ(running.output_bytes, RemoteRuns::kTailBytes + 2);
}

TEST_F(RemoteRunsTest, takes_the_last_message_of_a_node_of_the_original_as_the_result) {
  runs_.dispatch(attempt());
  last_run().handlers.on_message(told(clock_.wall()));
  last_run().handlers.on_message(told(clock_.wall(), true));
  last_run().handlers.on_end({});
  ASSERT_EQ(results_.size(), 1U);
  EXPECT_TRUE(results_[0].execution.success);
  EXPECT_EQ(results_[0].execution.output, "done");
  EXPECT_EQ(results_[0].execution.group, 100);
}

TEST_F(RemoteRunsTest, proposes_an_end_again_when_the_last_time_was_in_vain) {
  peers_.apply(without_tag(member("n1"), cluster::kLedgerTag));
  runs_.dispatch(first_order());
  last_run().handlers.on_end(fail(ErrorCode::Internal, "no executor"));
  for (int i = 0; i < 10; ++i) loop_.pass(seconds(1));
  ASSERT_EQ(results_.size(), 1U);  // It may be on its way for long.
  results_[0].answered({});
  loop_.pass(seconds(1));
  ASSERT_EQ(results_.size(), 2U);
  EXPECT_EQ(results_[1].execution.output, "no executor");
  commit();
  results_[1].answered({});
  loop_.pass(seconds(5));
  EXPECT_EQ(results_.size(), 2U);
}

TEST_F(RemoteRunsTest, a_broken_stream_says_nothing_and_is_opened_again) {
  runs_.dispatch(attempt());
  last_run().handlers.on_message(told(clock_.wall()));
  last_run().handlers.on_end(fail(ErrorCode::OutcomeUnknown, "connection reset"));
  EXPECT_TRUE(results_.empty());
  loop_.pass(seconds(1));
  ASSERT_EQ(client_.runs.size(), 2U);
  last_run().handlers.on_message(told(clock_.wall()));
  loop_.pass(minutes(10));
  EXPECT_TRUE(results_.empty());  // It answers, so it runs.
}

TEST_F(RemoteRunsTest, never_orders_twice_from_a_node_without_a_journal) {
  peers_.apply(without_tag(member("n1"), cluster::kLedgerTag));
  runs_.dispatch(first_order());
  last_run().handlers.on_message(told(clock_.wall()));
  last_run().handlers.on_end(fail(ErrorCode::OutcomeUnknown, "connection reset"));
  loop_.pass(seconds(30));
  EXPECT_EQ(client_.runs.size(), 1U);
  EXPECT_TRUE(results_.empty());
  for (int i = 0; i < 40; ++i) loop_.pass(seconds(1));
  ASSERT_FALSE(results_.empty());
  EXPECT_TRUE(results_[0].execution.lost);
  EXPECT_NE(results_[0].execution.output.find("abruptly terminated"), std::string::npos);
}

TEST_F(RemoteRunsTest,
       a_node_without_a_journal_gets_no_order_that_an_earlier_leader_may_have_sent) {
  peers_.apply(without_tag(member("n1"), cluster::kLedgerTag));
  runs_.dispatch(attempt());
  for (int i = 0; i < 59; ++i) loop_.pass(seconds(1));
  EXPECT_TRUE(client_.runs.empty());
  EXPECT_TRUE(results_.empty());  // It may bring it yet.
  for (int i = 0; i < 3; ++i) loop_.pass(seconds(1));
  ASSERT_EQ(results_.size(), 1U);
  EXPECT_TRUE(results_[0].execution.lost);
  EXPECT_TRUE(results_[0].execution.output.starts_with("the leader changed, and a Dkron 4 agent"));
}

TEST_F(RemoteRunsTest, what_a_node_without_a_journal_cannot_do_ends_the_run_and_says_so) {
  peers_.apply(without_tag(member("n1"), cluster::kLedgerTag));
  state::AttemptOpened opened = first_order(1);
  opened.inputs = std::make_shared<const model::RunInputs>();
  runs_.dispatch(opened);
  stays_();
  EXPECT_TRUE(client_.runs.empty());
  ASSERT_EQ(results_.size(), 1U);
  EXPECT_NE(results_[0].execution.output.find("inputs"), std::string::npos);

  opened.group = 2;
  opened.inputs = nullptr;
  runs_.dispatch(opened);
  last_run().handlers.on_message(told(clock_.wall()));
  runs_.cancel("n1", {5, 2, 1}, "by me");
  loop_.pass(seconds(1));
  ASSERT_EQ(results_.size(), 2U);
  EXPECT_TRUE(results_[1].execution.lost);
  EXPECT_NE(results_[1].execution.output.find("may still be running"), std::string::npos);
  EXPECT_TRUE(client_.stops.empty());
}

TEST_F(RemoteRunsTest, a_node_that_lost_its_journal_is_not_ordered_again) {
  state::AttemptOpened opened = attempt();
  opened.journal = 4711;
  runs_.dispatch(opened);
  EXPECT_EQ(last_run().request.launch->journal, 4711U);
  last_run().handlers.on_message(told(clock_.wall()));
  last_run().handlers.on_end(fail(ErrorCode::OutcomeUnknown, "connection reset"));
  peers_.apply(failed(member("n1")));
  runs_.on_peer_change("n1");
  peers_.apply(member("n1", {{std::string(cluster::kLedgerTag), "4712"}}));
  runs_.on_peer_change("n1");
  EXPECT_EQ(client_.runs.size(), 1U);
  ASSERT_EQ(results_.size(), 1U);
  EXPECT_TRUE(results_[0].execution.lost);
  EXPECT_EQ(results_[0].execution.output, node::kJournalLost);
}

TEST_F(RemoteRunsTest, a_node_that_is_gone_for_too_long_loses_its_runs) {
  runs_.dispatch(attempt());
  last_run().handlers.on_message(told(clock_.wall()));
  peers_.apply(failed(member("n1")));
  for (int i = 0; i < 59; ++i) loop_.pass(seconds(1));
  EXPECT_TRUE(results_.empty());
  for (int i = 0; i < 3; ++i) loop_.pass(seconds(1));
  ASSERT_FALSE(results_.empty());
  EXPECT_TRUE(results_[0].execution.lost);
  EXPECT_FALSE(results_[0].execution.started_at.is_zero());  // As the node had told.
}

TEST_F(RemoteRunsTest, a_retry_waits_for_its_node_however_long_that_is_gone) {
  peers_.apply(failed(member("n1")));
  for (int i = 0; i < 100; ++i) loop_.pass(seconds(1));
  state::AttemptOpened retry = attempt();
  retry.is_first_order = false;
  runs_.dispatch(retry);
  for (int i = 0; i < 59; ++i) loop_.pass(seconds(1));
  EXPECT_TRUE(results_.empty());
  for (int i = 0; i < 3; ++i) loop_.pass(seconds(1));
  EXPECT_FALSE(results_.empty());
}

TEST_F(RemoteRunsTest, what_a_node_that_is_gone_never_got_is_for_another_one) {
  const auto lose = [this](std::int64_t group, bool is_first_order, ErrorCode end) {
    unbegun_.clear();
    peers_.apply(member("n1"));
    state::AttemptOpened opened = attempt(group);
    opened.is_first_order = is_first_order;
    runs_.dispatch(opened);
    if (end != ErrorCode::Ok) last_run().handlers.on_end(fail(end, "gone"));
    peers_.apply(failed(member("n1")));
    runs_.on_peer_change("n1");
    return unbegun_ == std::vector<std::int64_t>{group};
  };
  EXPECT_TRUE(lose(1, true, ErrorCode::Unavailable));
  stays_();
  loop_.pass(seconds(1));
  EXPECT_EQ(unbegun_.size(), 2U);  // Until it is moved.
  runs_.on_change(state::AttemptMoved{5, 1, "n1", 1});
  EXPECT_EQ(runs_.size(), 0U);
  // It may have come there.
  EXPECT_FALSE(lose(2, true, ErrorCode::OutcomeUnknown));
  EXPECT_FALSE(lose(3, true, ErrorCode::Ok));
  EXPECT_FALSE(lose(4, false, ErrorCode::Unavailable));
  EXPECT_TRUE(results_.empty());
}

TEST_F(RemoteRunsTest, a_node_that_comes_back_gets_no_run_that_is_being_moved) {
  peers_.apply(failed(member("n1")));
  runs_.dispatch(first_order());
  loop_.pass(seconds(1));
  ASSERT_EQ(unbegun_.size(), 1U);
  peers_.apply(member("n1"));
  runs_.on_peer_change("n1");
  loop_.pass(seconds(5));
  EXPECT_TRUE(client_.runs.empty());
  stays_();
  EXPECT_EQ(client_.runs.size(), 1U);
}

TEST_F(RemoteRunsTest, a_node_that_comes_back_has_its_time_to_answer) {
  runs_.dispatch(attempt());  // Of an earlier leader: it may have been running for hours.
  for (int i = 0; i < 20; ++i) loop_.pass(seconds(1));
  peers_.apply(failed(member("n1")));
  for (int i = 0; i < 50; ++i) loop_.pass(seconds(1));
  peers_.apply(member("n1"));
  runs_.on_peer_change("n1");
  for (int i = 0; i < 5; ++i) loop_.pass(seconds(1));
  EXPECT_TRUE(client_.stops.empty());
}

TEST_F(RemoteRunsTest, a_lost_run_that_is_tried_again_ends_when_its_node_comes_back) {
  for (const bool has_retry : {false, true}) {
    peers_.apply(member("n1"));
    runs_.dispatch(attempt());
    last_run().handlers.on_message(told(clock_.wall()));
    peers_.apply(failed(member("n1")));
    for (int i = 0; i < 62; ++i) loop_.pass(seconds(1));
    commit(100, has_retry);
    EXPECT_TRUE(client_.stops.empty());
    peers_.apply(member("n1"));
    runs_.on_peer_change("n1");
    loop_.pass(seconds(1));
    EXPECT_EQ(client_.stops.empty(), !has_retry);
  }
}

TEST_F(RemoteRunsTest, a_node_that_comes_back_in_time_is_asked_again) {
  runs_.dispatch(attempt());
  last_run().handlers.on_message(told(clock_.wall()));
  peers_.apply(failed(member("n1")));
  last_run().handlers.on_end(fail(ErrorCode::OutcomeUnknown, "keepalive"));
  for (int i = 0; i < 30; ++i) loop_.pass(seconds(1));
  EXPECT_EQ(client_.runs.size(), 1U);
  peers_.apply(member("n1"));
  runs_.on_peer_change("n1");
  ASSERT_EQ(client_.runs.size(), 2U);
  last_run().handlers.on_message(told(clock_.wall()));
  for (int i = 0; i < 120; ++i) loop_.pass(seconds(1));
  EXPECT_TRUE(results_.empty());
}

TEST_F(RemoteRunsTest, a_node_that_left_in_order_may_finish_what_it_runs) {
  runs_.dispatch(attempt());
  last_run().handlers.on_message(told(clock_.wall()));
  gossip::Member left = member("n1");
  left.status = gossip::MemberStatus::Left;
  peers_.apply(left);
  for (int i = 0; i < 120; ++i) loop_.pass(seconds(1));
  EXPECT_TRUE(results_.empty());
}

TEST_F(RemoteRunsTest, what_is_never_reached_ends_as_lost) {
  runs_.dispatch(attempt());
  for (int i = 0; i < 70; ++i) {
    if (last_run().is_open) last_run().handlers.on_end(fail(ErrorCode::Unavailable, "refused"));
    loop_.pass(seconds(1));
  }
  ASSERT_FALSE(results_.empty());
  EXPECT_TRUE(results_[0].execution.lost);
  EXPECT_NE(results_[0].execution.output.find("refused"), std::string::npos);
  EXPECT_GT(client_.runs.size(), 5U);
  EXPECT_EQ(runs_.waiting(), 0U);
}

TEST_F(RemoteRunsTest, a_node_is_tried_as_often_as_is_configured) {
  runs_.set_offers({2, seconds(1), seconds(1)});
  runs_.dispatch(first_order());
  for (std::size_t tries = 1; tries <= 3; ++tries) {
    ASSERT_EQ(client_.runs.size(), tries);
    EXPECT_TRUE(results_.empty());
    last_run().handlers.on_end(fail(ErrorCode::Unavailable, "refused"));
    loop_.pass(seconds(1));
  }
  EXPECT_EQ(client_.runs.size(), 3U);
  ASSERT_FALSE(results_.empty());
  EXPECT_TRUE(results_[0].execution.lost);
}

TEST_F(RemoteRunsTest, a_run_that_may_have_begun_is_followed_all_the_same) {
  runs_.set_offers({0, seconds(1), seconds(4)});
  runs_.dispatch(attempt());
  last_run().handlers.on_message(told(clock_.wall()));
  for (int i = 0; i < 3; ++i) {
    last_run().handlers.on_end(fail(ErrorCode::Unavailable, "refused"));
    loop_.pass(seconds(4));
  }
  EXPECT_EQ(client_.runs.size(), 4U);
  EXPECT_TRUE(results_.empty());
}

TEST_F(RemoteRunsTest, a_failure_that_has_healed_is_forgotten) {
  runs_.dispatch(attempt());
  last_run().handlers.on_message(told(clock_.wall()));
  peers_.apply(failed(member("n1")));
  for (int i = 0; i < 30; ++i) loop_.pass(seconds(1));
  peers_.apply(member("n1"));
  runs_.on_peer_change("n1");  // The stream has outlived it.
  for (int i = 0; i < 600; ++i) loop_.pass(seconds(1));
  last_run().handlers.on_end(fail(ErrorCode::OutcomeUnknown, "connection reset"));
  peers_.apply(failed(member("n1")));
  for (int i = 0; i < 30; ++i) loop_.pass(seconds(1));
  EXPECT_TRUE(results_.empty());
}

TEST_F(RemoteRunsTest, an_error_of_the_way_is_no_refusal) {
  runs_.dispatch(attempt());
  last_run().handlers.on_end(fail(ErrorCode::Internal, "the stream was reset"));
  EXPECT_TRUE(results_.empty());
  loop_.pass(seconds(1));
  EXPECT_EQ(client_.runs.size(), 2U);
}

TEST_F(RemoteRunsTest, an_error_of_the_way_does_not_prove_that_the_order_never_came) {
  runs_.dispatch(first_order());
  last_run().handlers.on_end(fail(ErrorCode::Internal, "the stream was reset"));
  peers_.apply(failed(member("n1")));
  runs_.on_peer_change("n1");
  EXPECT_TRUE(unbegun_.empty());
}

TEST_F(RemoteRunsTest, a_result_that_has_come_counts_however_its_stream_ends) {
  peers_.apply(without_tag(member("n1"), cluster::kLedgerTag));
  runs_.dispatch(first_order());
  last_run().handlers.on_message(told(clock_.wall(), true));
  last_run().handlers.on_end(fail(ErrorCode::OutcomeUnknown, "connection reset"));
  ASSERT_EQ(results_.size(), 1U);
  EXPECT_TRUE(results_[0].execution.success);
}

TEST_F(RemoteRunsTest, a_node_that_comes_back_is_asked_in_several_turns_of_the_loop) {
  constexpr std::size_t kRuns = 3 * RemoteRuns::kOrdersPerTurn;
  peers_.apply(failed(member("n1")));
  for (std::size_t i = 0; i < kRuns; ++i) runs_.dispatch(attempt(100 + std::int64_t(i)));
  loop_.pass(milliseconds(10));
  peers_.apply(member("n1"));
  runs_.on_peer_change("n1");
  EXPECT_EQ(client_.runs.size(), RemoteRuns::kOrdersPerTurn);
  loop_.pass(milliseconds(10));
  EXPECT_EQ(client_.runs.size(), kRuns);
}

TEST_F(RemoteRunsTest, a_node_is_told_of_a_bounded_number_of_orphans_and_of_few_at_a_time) {
  const auto lost = static_cast<std::int64_t>(OrphanedRuns::kRunsPerNode) + 100;
  for (std::int64_t group = 1; group <= lost; ++group) runs_.dispatch(attempt(group));
  results_.emplace_back().execution.lost = true;
  for (std::int64_t group = 1; group <= lost; ++group) commit(group, true);
  for (int i = 0; i < 3; ++i) loop_.pass(seconds(1));
  ASSERT_EQ(client_.stops.size(), OrphanedRuns::kCallsPerNode);
  for (const auto& stop : std::exchange(client_.stops, {}))
    stop.second(fail(ErrorCode::Unavailable, "not reached"));
  EXPECT_TRUE(client_.stops.empty());
  loop_.pass(seconds(1));
  for (std::size_t i = 0; i < client_.stops.size(); ++i) client_.stops[i].second(true);
  loop_.pass(seconds(1));
  EXPECT_EQ(client_.stops.size(), OrphanedRuns::kRunsPerNode);
}

TEST_F(RemoteRunsTest, a_refusal_of_the_node_is_the_run_s_failure) {
  peers_.apply(without_tag(member("n1"), cluster::kLedgerTag));
  runs_.dispatch(first_order());
  last_run().handlers.on_end(fail(ErrorCode::Internal, "no executor"));
  ASSERT_EQ(results_.size(), 1U);
  EXPECT_FALSE(results_[0].execution.success);
  EXPECT_FALSE(results_[0].execution.lost);
  EXPECT_EQ(results_[0].execution.output, "no executor");
}

TEST_F(RemoteRunsTest, forgets_everything_when_leadership_ends) {
  runs_.dispatch(attempt(100));
  runs_.dispatch(attempt(200));
  runs_.stop();
  EXPECT_EQ(runs_.size(), 0U);
  EXPECT_EQ(runs_.waiting(), 0U);
  EXPECT_FALSE(client_.runs[0]->is_open);
  loop_.pass(minutes(5));
  EXPECT_TRUE(results_.empty());
}

TEST_F(RemoteRunsTest, the_runs_of_a_deleted_job_are_no_business_any_more) {
  runs_.dispatch(attempt(100));
  runs_.dispatch(attempt(200));
  runs_.on_change(state::JobDeleted{5, "backup"});
  EXPECT_EQ(runs_.size(), 0U);
  EXPECT_EQ(runs_.waiting(), 0U);
}

TEST_F(RemoteRunsTest, takes_back_an_order_that_a_living_node_does_not_begin) {
  runs_.dispatch(attempt());
  loop_.pass(seconds(59));
  runs_.on_peer_change("n1");  // Other tags give it no more time.
  EXPECT_TRUE(client_.stops.empty());
  loop_.pass(seconds(2));
  ASSERT_EQ(client_.stops.size(), 1U);
  client_.stops[0].second(true);
  ASSERT_EQ(results_.size(), 1U);
  EXPECT_FALSE(results_[0].execution.success);
  EXPECT_FALSE(results_[0].execution.lost);
  EXPECT_EQ(results_[0].execution.output,
            "canceled before it began: the node did not start the run within 1m0s");
  EXPECT_EQ(runs_.waiting(), 0U);
}

TEST_F(RemoteRunsTest, tells_the_node_to_end_a_run_until_it_ends) {
  runs_.dispatch(attempt());
  last_run().handlers.on_message(told(clock_.wall()));
  runs_.cancel("n1", {5, 100, 1}, "by me");
  ASSERT_EQ(client_.stops.size(), 1U);
  EXPECT_EQ(client_.stops[0].first, "by me");
  loop_.pass(seconds(3));
  EXPECT_EQ(client_.stops.size(), 1U);  // One at a time.
  client_.stops[0].second(fail(ErrorCode::Unavailable, "not reached"));
  loop_.pass(seconds(1));
  ASSERT_EQ(client_.stops.size(), 2U);
  client_.stops[1].second(false);
  EXPECT_TRUE(results_.empty());  // The node delivers it.
  commit();
  loop_.pass(seconds(5));
  EXPECT_EQ(client_.stops.size(), 2U);
}

}  // namespace
}  // namespace dkron::leader
