// Finishing, marking and dismissing owed times.
#include "core/runner/owed/owed_fixture.h"
#include "reports.pb.h"

namespace dkron::runner {
namespace {

using ClosingOwed = testing_support::OwedFixture;

constexpr const char* kOwedValue = "values <key: 'FILE' value: 'x'>";
constexpr const char* kOwedSuccess = "success: true values <key: 'FILE' value: 'x'>";

TEST_F(ClosingOwed, two_operators_and_two_leaders_finish_each_time_once_and_in_order) {
  each();
  pass_on_hold(31);
  for (int time = 0; time < 3; ++time) {
    finish_owed();
    fail_over();
    finish_owed();
    EXPECT_EQ(dispatched().back(), 10 + 10 * time);
    end("a");
  }
  EXPECT_EQ(started(), "aaa");
  EXPECT_EQ(owed(), "");
}

TEST_F(ClosingOwed, a_time_that_fails_again_stays_and_the_next_one_starts) {
  each();
  pass_on_hold(21);
  finish_owed();
  fail("a");
  pass_second();
  end("a");
  pass_until(29);
  EXPECT_EQ(started(), "aa");
  EXPECT_EQ(owed(), "10+1 failed");
}

TEST_F(ClosingOwed, latest_finishes_only_its_newest_time_even_if_the_request_names_an_older_one) {
  latest();
  pass_on_hold(31);
  change_owed("action: FINISH", 10, 20);
  pass_second();
  end("a");
  EXPECT_THAT(dispatched(), testing::ElementsAre(30));
  EXPECT_EQ(owed(), "");
}

TEST_F(ClosingOwed, a_request_follows_the_newest_time_and_can_be_withdrawn) {
  latest();
  hold("a");
  pass_until(11);
  finish_owed();
  pass_until(21);
  EXPECT_TRUE(entries().at(0).has_requested_at());
  change_owed("action: CANCEL");
  release("a");
  pass_until(29);
  EXPECT_EQ(started(), "");
}

TEST_F(ClosingOwed, an_owed_pipeline_run_keeps_its_values_beyond_the_retention) {
  each();
  step("b", "a");
  pass_until(10);
  end("a", kOwedSuccess);
  fail("b");
  for (std::int64_t second = 20; second < 1'400; second += 10) {
    pass_until(second);
    end("ab");
  }
  EXPECT_LT(bench_.count("y/p/"), 120U);
  finish_owed();
  EXPECT_THAT(started(), testing::EndsWith("abb"));
  EXPECT_EQ(std::to_string(last_context().scheduled_at.unix_nanos()), nanos(10));
  EXPECT_EQ(last_context().values.at("FILE"), "x");
  end("b");
  EXPECT_EQ(owed(), "");
}

TEST_F(ClosingOwed, a_replaced_step_that_succeeded_is_finished_if_nothing_follows_it) {
  each();
  step("b", "a", "concurrency: 'replace'");
  step("c", "b", "on_parent: 'finally'");
  pass_until(10);
  end("a");
  pass_until(20);
  end("abcbc");
  EXPECT_EQ(owed(), "10+1 canceled");
  const std::string before = started();
  finish_owed();
  EXPECT_EQ(started(), before);
  EXPECT_EQ(owed(), "");
}

TEST_F(ClosingOwed, a_held_child_of_a_replaced_run_stays_owed_when_its_sibling_is_finished) {
  each("concurrency: 'replace'");
  step("b", "a");
  step("c", "a");
  step("d", "c");
  pass_until(10);
  const std::int64_t replaced = open_runs("a").at(0).group();
  pass_until(20);
  report("a", replaced, "success: true");
  end("abcd");
  hold("c");
  finish_owed();
  end("b");
  ASSERT_EQ(entries().size(), 1U);
  EXPECT_EQ(entries().front().step(), "c");
  EXPECT_EQ(bench_.ledger("c").size(), 1U);
  release("c");
  finish_owed();
  end("cd");
  EXPECT_EQ(started(), "aabcdbcd");
  EXPECT_EQ(owed(), "");
}

TEST_F(ClosingOwed, a_disabled_or_expired_child_of_a_replaced_run_is_not_owed) {
  each("concurrency: 'replace'");
  step("b", "a");
  step("c", "a", "disabled: true");
  step("d", "c");
  step("e", "a", "expires_at <seconds: 1>");
  pass_until(10);
  const std::int64_t replaced = open_runs("a").at(0).group();
  pass_until(20);
  report("a", replaced, "success: true");
  end("ab");
  finish_owed();
  end("b");
  EXPECT_EQ(owed(), "");
  toggle("c");
  fail_over();
  pass_second();
  EXPECT_EQ(owed(), "");
}

TEST_F(ClosingOwed, a_replaced_run_whose_children_are_all_turned_off_can_be_finished) {
  each("concurrency: 'replace'");
  step("c", "a", "disabled: true");
  step("d", "a");
  step("e", "a", "expires_at <seconds: 1>");
  pass_until(10);
  const std::int64_t replaced = open_runs("a").at(0).group();
  pass_until(20);
  report("a", replaced, "success: true");
  end("ad");
  apply<store::DeleteJobCommand>(state::Kind::DeleteJob, "name: 'd'");
  finish_owed();
  EXPECT_EQ(started(), "aad");
  EXPECT_EQ(owed(), "");
}

TEST_F(ClosingOwed, a_late_success_of_a_replaced_run_leaves_its_child_owed) {
  each("concurrency: 'replace'");
  step("b", "a");
  pass_until(10);
  const std::int64_t replaced = open_runs("a").at(0).group();
  pass_until(20);
  report("a", replaced, "lost: true");
  report("a", replaced, "success: true");
  end("ab");
  ASSERT_EQ(entries().size(), 1U);
  finish_owed();
  end("b");
  EXPECT_EQ(started(), "aabb");
  EXPECT_EQ(owed(), "");
}

class ResumingOwed : public testing_support::OwedFixture {
 protected:
  void expect_next_time_to_wait(const std::string& next_ends) {
    pass_until(10);
    end("a");
    fail("b");
    finish_owed();
    pass_until(21);
    end(next_ends);
    EXPECT_EQ(started(), "abbab");
    EXPECT_EQ(owed(), "");
  }
};

TEST_F(ResumingOwed, costs_no_time_at_max_active_runs) {
  each("max_active_runs: 1");
  step("b", "a");
  expect_next_time_to_wait("bab");
}

TEST_F(ResumingOwed, costs_no_time_at_a_step_with_forbid) {
  each();
  step("b", "a", "concurrency: 'forbid'");
  expect_next_time_to_wait("abb");
}

TEST_F(ClosingOwed, a_time_waits_beyond_max_wait_for_a_needed_one_that_is_being_finished) {
  each();
  save("n", "max_wait_ns: 1000000000 needs <job: 'a' within_ns: 9000000000>", 21);
  pass_on_hold(23);
  finish_owed();
  apply<store::ChangeOwedCommand>(state::Kind::ChangeOwed,
                                  "uid: 2 ranges <kind: LATEST last: " + nanos(21) + ">");
  pass_until(27);
  end("aa");
  pass_until(29);
  EXPECT_EQ(started(), "aan");
}

TEST_F(ClosingOwed, after_an_edit_to_each_no_later_success_closes_a_time) {
  latest();
  pass_on_hold(11);
  each();
  pass_until(20);
  end("a");
  EXPECT_EQ(owed(), "10+1 missed");
}

TEST_F(ClosingOwed, a_launch_that_lost_servers_report_closes_a_time_only_with_its_success) {
  each();
  const std::string time = "<seconds: " + std::to_string(testing_support::kStart) + ">";
  apply<store::AdoptOwedCommand>(
      state::Kind::AdoptOwed,
      uid_text() + "undecided <reason: RESTORED first " + time + " last " + time + ">");
  const std::string launch =
      "reporter: 's' is_fenced_server: true launches <uid: 1 job: 'a' scheduled_at " + time +
      " run <group: " + nanos(0) + " result: '";
  for (const std::string result : {"", "success"}) {
    EXPECT_EQ(owed(), "0+1 may_have_run");
    apply<store::ReportRunsCommand>(state::Kind::ReportRuns, launch + result + "'>>");
  }
  EXPECT_EQ(owed(), "");
}

TEST_F(ClosingOwed, a_new_leader_does_not_owe_a_step_that_a_user_had_disabled) {
  each();
  step("b", "a", "disabled: true");
  pass_until(10);
  end("a");
  step("b", "a");
  ASSERT_EQ(owed(), "");
  pass_without_leader(12);
  pass_until(15);
  EXPECT_EQ(owed(), "");
}

// The only node has lost a run of the job, and the user has agreed to repeat it.
class RepeatOfLostRun : public ClosingOwed {
 protected:
  std::int64_t lose_and_return(const std::string& job) {
    const std::int64_t run = open_runs(job).at(0).group();
    leader_.nodes.dead.insert("n1");
    report(job, run, "lost: true");
    change_owed("action: FINISH include_may_have_run: true");
    pass_until(15);
    leader_.nodes.dead.clear();
    pass_until(18);
    return run;
  }
  void once() { save("a", "must_succeed: 'each'", 10, "@every 1000s"); }
};

TEST_F(RepeatOfLostRun, does_not_start_if_the_node_returns_with_a_success) {
  once();
  pass_until(10);
  const std::int64_t run = lose_and_return("a");
  report("a", run, "success: true");
  pass_until(40);
  EXPECT_EQ(started(), "a");
  EXPECT_EQ(owed(), "");
}

TEST_F(RepeatOfLostRun, does_not_start_for_a_step_either) {
  once();
  step("b", "a");
  pass_until(10);
  end("a");
  const std::int64_t run = lose_and_return("b");
  report("b", run, "success: true");
  pass_until(40);
  EXPECT_EQ(started(), "ab");
  EXPECT_EQ(owed(), "");
}

TEST_F(RepeatOfLostRun, waits_under_a_new_leader_too) {
  once();
  pass_until(10);
  const std::int64_t run = lose_and_return("a");
  pass_without_leader(19);
  pass_until(22);
  report("a", run, "success: true");
  pass_until(40);
  EXPECT_EQ(started(), "a");
}

TEST_F(RepeatOfLostRun, starts_if_the_node_returns_without_a_result) {
  once();
  pass_until(10);
  lose_and_return("a");
  pass_until(27);
  EXPECT_EQ(started(), "aa");
}

TEST_F(ClosingOwed, a_catch_up_of_the_root_leaves_its_steps_owed_with_its_values) {
  each("stop_on_failure: true");
  step("b", "a");
  pass_until(10);
  fail("a");
  change_owed("action: DISMISS");
  pass_until(21);
  backfill_time(20, "missed_only: true");
  EXPECT_EQ(std::to_string(last_context().scheduled_at.unix_nanos()), nanos(20));
  end("a", kOwedSuccess);
  toggle("a");
  finish_owed();
  ASSERT_EQ(started(), "aab");
  EXPECT_EQ(last_context().values.at("FILE"), "x");
  end("b");
  EXPECT_EQ(owed(), "");
}

TEST_F(ClosingOwed, a_catch_up_that_was_planned_before_a_time_was_finished_is_refused) {
  each();
  pass_on_hold(11);
  finish_owed();
  EXPECT_EQ(backfill_time(10, "missed_only: true"), ErrorCode::Conflict);
}

TEST_F(ClosingOwed, a_backfill_from_a_step_leaves_only_the_other_steps) {
  each();
  step("b", "a");
  step("c", "b");
  pass_on_hold(11);
  backfill_time(10, "include_dependents: true from_step: 'c'");
  end("c");
  EXPECT_EQ(owed(), "10+1 missed");
  finish_owed();
  end("ab");
  EXPECT_EQ(started(), "cab");
  EXPECT_EQ(owed(), "");
}

TEST_F(ClosingOwed, a_second_backfill_from_a_step_makes_up_for_the_first) {
  each();
  step("b", "a");
  backfill_time(0, "include_dependents: true from_step: 'b'");
  fail("b");
  EXPECT_EQ(owed(), "0+1 failed");
  backfill_time(0, "include_dependents: true from_step: 'b'");
  end("b");
  EXPECT_EQ(owed(), "");
}

TEST_F(ClosingOwed, marks_and_dismissals_split_a_range_and_record_their_author) {
  each();
  pass_on_hold(71);
  EXPECT_EQ(mark(20), ErrorCode::Ok);
  change_owed("action: DISMISS", 35, 55);
  EXPECT_EQ(owed(), "10+1 missed, 30+1 missed, 60+2 missed");
  EXPECT_EQ(started(), "");
  const auto closures = bench_.row<store::OwedClosures>(state::owed_closures_key(1)).value();
  ASSERT_EQ(closures.list_size(), 2);
  EXPECT_TRUE(closures.list(0).is_mark());
  EXPECT_EQ(closures.list(1).by(), "ann");
}

TEST_F(ClosingOwed, a_mark_starts_the_steps_once_and_within_max_active_runs) {
  each("max_active_runs: 1");
  step("b", "a");
  pass_on_hold(21);
  ASSERT_EQ(mark(10, kOwedValue), ErrorCode::Ok);
  EXPECT_EQ(mark(20, kOwedValue), ErrorCode::Ok);
  ASSERT_EQ(started(), "b");
  fail_over();
  end("b");
  EXPECT_EQ(mark(10), ErrorCode::Conflict);
  ASSERT_EQ(started(), "bb");
  EXPECT_EQ(last_context().scheduled_at, testing_support::at(testing_support::kStart + 20));
  EXPECT_EQ(last_context().values.at("FILE"), "x");
  end("b");
  EXPECT_EQ(owed(), "");
}

TEST_F(ClosingOwed, one_command_marks_a_range_of_times_with_all_their_steps) {
  each();
  step("b", "a");
  step("c", "b");
  step("h", "b", "on_parent: 'failure'");
  pass_until(10);
  end("a");
  fail("bh");
  pass_on_hold(41);
  apply<store::ChangeOwedCommand>(
      state::Kind::MarkOwed,
      uid_text() + "action: MARK by: 'ann' reason: 'x' ranges <last: " + nanos(30) + ">");
  EXPECT_EQ(owed(), "40+1 missed");
  EXPECT_EQ(started(), "abh");
  EXPECT_EQ(outcome("c"), "SUCCESS");
  EXPECT_EQ(outcome("h"), "NOT_NEEDED");
  EXPECT_EQ(attention(), "");
  EXPECT_EQ(bench_.state("b").status(), "success");
}

TEST_F(ClosingOwed, a_mark_at_max_active_runs_starts_no_other_failed_step) {
  each("max_active_runs: 1");
  step("b", "a");
  step("c", "a");
  step("d", "b");
  pass_until(10);
  end("a");
  fail("bc");
  pass_until(20);
  resume_run("marked_step: 'b'");
  fail("a");
  pass_second();
  end("d");
  pass_second();
  EXPECT_EQ(started(), "abcad");
  EXPECT_EQ(owed(), "10+1 failed, 20+1 failed");
}

TEST_F(ClosingOwed, a_mark_that_restarts_a_finally_step_repeats_the_one_below_it) {
  each();
  step("b", "a");
  step("p", "b", "on_parent: 'failure'");
  step("t", "p", "on_parent: 'finally'");
  step("u", "t", "on_parent: 'finally'");
  hold("b");
  pass_until(10);
  end("a");
  fail("t");
  end("u");
  resume_run("marked_step: 'b'");
  end("t");
  EXPECT_EQ(started(), "atutu");
}

TEST_F(ClosingOwed, a_mark_of_a_step_is_recorded) {
  each();
  step("b", "a");
  pass_on_hold(11);
  mark(10);
  fail("b");
  resume_run("marked_step: 'b' mark_reason: 'sent'");
  const auto closures = bench_.row<store::OwedClosures>(state::owed_closures_key(1)).value();
  ASSERT_EQ(closures.list_size(), 2);
  EXPECT_EQ(closures.list(1).reason(), "sent");
  EXPECT_EQ(owed(), "");
}

TEST_F(ClosingOwed, a_failed_root_is_finished_after_it_has_expired) {
  each("expires_at <seconds: " + std::to_string(testing_support::kStart + 12) + ">");
  step("b", "a");
  pass_until(13);
  fail("a");
  finish_owed();
  EXPECT_THAT(dispatched(), testing::ElementsAre(10, 10));
  end("ab");
  EXPECT_EQ(owed() + attention(), "");
}

TEST_F(ClosingOwed, a_disabled_root_is_not_finished_by_repeating_a_step) {
  each();
  step("b", "a", "on_parent: 'always'");
  pass_until(10);
  fail("a");
  end("b");
  toggle("a");
  finish_owed();
  EXPECT_EQ(started(), "ab");
}

TEST_F(ClosingOwed, a_mark_meets_a_need) {
  each();
  save("n", "needs <job: 'a' within_ns: 9000000000>", 12);
  pass_until(13);
  fail("a");
  mark(10);
  pass_until(19);
  EXPECT_EQ(started(), "an");
  EXPECT_EQ(bench_.state("a").status(), "success");
}

TEST_F(ClosingOwed, a_time_that_is_running_or_queued_cannot_be_marked) {
  each("concurrency: 'queue'");
  pass_until(21);
  EXPECT_EQ(mark(10), ErrorCode::Conflict);
  EXPECT_EQ(mark(20), ErrorCode::Conflict);
}

TEST_F(ClosingOwed, dismissing_the_latest_failed_pipeline_run_shows_the_one_before) {
  each();
  step("b", "a");
  for (const int second : {10, 20}) {
    pass_until(second);
    end("a");
    fail("b");
  }
  change_owed("action: DISMISS", 20, 20);
  EXPECT_EQ(bench_.state("a").pipelines().failed_run(), pipeline(0).run().root().group());
  change_owed("action: DISMISS");
  EXPECT_EQ(attention(), "");
}

TEST_F(ClosingOwed, latest_ends_the_attention_for_all_of_its_pipeline_runs) {
  latest();
  step("b", "a");
  pass_until(10);
  end("a");
  fail("b");
  pass_on_hold(21);
  change_owed("action: DISMISS");
  EXPECT_EQ(attention(), "");
  EXPECT_EQ(bench_.state("b").settled_run(), bench_.state("b").status_group());
}

TEST_F(ClosingOwed, a_timer_owes_its_own_time_and_is_then_deleted_without_a_debt) {
  const Instant time = leader_.clock.wall() + seconds(10);
  save("a", "ephemeral: true stop_on_failure: true must_succeed: 'each'", 10,
       "@at " + format_rfc3339(time));
  run("a");
  fail("a");
  pass_until(15);
  toggle("a");
  finish_owed();
  EXPECT_EQ(dispatched().back(), 10);
  end("a");
  pass_until(20);
  EXPECT_EQ(published<state::JobDeleted>().at(0).owed_times, 0U);
}

}  // namespace
}  // namespace dkron::runner
