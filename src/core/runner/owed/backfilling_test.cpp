// Backfills of times that are owed, followed by other repairs.
#include "core/runner/owed/owed_fixture.h"

namespace dkron::runner {
namespace {

using BackfillingOwed = testing_support::OwedFixture;

constexpr const char* kBackfilledSuccess = "success: true values <key: 'FILE' value: 'x'>";

TEST_F(BackfillingOwed, a_step_no_longer_shows_a_failure_from_before_a_backfill_of_its_time) {
  each();
  step("b", "a");
  step("c", "b");
  pass_until(10);
  end("a");
  fail("b");
  backfill_time(10, "include_dependents: true");
  end("a");
  fail("b");
  EXPECT_NE(bench_.state("b").settled_run(), bench_.state("b").status_group());
  finish_owed();
  end("bc");
  EXPECT_EQ(owed(), "");
  EXPECT_EQ(bench_.state("b").settled_run(), bench_.state("b").status_group());
  EXPECT_EQ(bench_.state("c").blocked_by(), "");
}

TEST_F(BackfillingOwed, a_backfill_from_a_step_keeps_what_a_backfill_of_the_root_has_done) {
  each();
  step("b", "a");
  step("c", "a");
  pass_until(10);
  fail("a");
  hold("a");
  pass_until(21);
  release("a");
  for (const std::int64_t second : {10, 20}) {
    backfill_time(second);
    end("a", kBackfilledSuccess);
    backfill_time(second, "include_dependents: true from_step: 'b'");
    EXPECT_EQ(last_context().values, (model::Values{{"FILE", "x"}}));
    end("b");
  }
  finish_owed();
  end("c");
  pass_second();
  EXPECT_EQ(last_context().values, (model::Values{{"FILE", "x"}}));
  end("c");
  EXPECT_EQ(started(), "aababcc");
  EXPECT_EQ(owed(), "");
}

TEST_F(BackfillingOwed, a_step_that_a_backfill_leaves_out_is_not_blocked_by_a_successful_root) {
  each();
  step("b", "a");
  step("c", "a");
  step("d", "c");
  pass_on_hold(11);
  backfill_time(10);
  end("a");
  backfill_time(10, "include_dependents: true from_step: 'b'");
  end("b");
  EXPECT_EQ(outcome("a") + " " + outcome("c") + " " + outcome("d"), "SUCCESS SKIPPED BLOCKED");
  EXPECT_EQ(pipeline().step(pipeline().graph().find("d").value())->blocked_by(), "c");
  EXPECT_EQ(owed(), "10+1 missed");
  finish_owed();
  end("cd");
  EXPECT_EQ(started(), "abcd");
  EXPECT_EQ(owed(), "");
}

TEST_F(BackfillingOwed, a_catch_up_leaves_out_a_time_that_is_replayed_before_its_turn) {
  each();
  pass_on_hold(31);
  pause();
  apply<store::StartBackfillCommand>(state::Kind::StartBackfill,
                                     uid_text() + "request <parallel: 1 missed_only: true> times " +
                                         "<steps_ns: [" + nanos(10) + ", 10000000000]>");
  const auto replay = [this](std::int64_t second) {
    apply<store::ManualRunCommand>(
        state::Kind::ManualRun,
        "name: 'a' targets: 'n1' repeats: '1-n1' group: " + std::to_string(groups_.next()) +
            " scheduled_at <seconds: " + std::to_string(testing_support::kStart + second) + ">");
    end("a");
  };
  const auto backfill = [this] {
    return bench_.row<store::Backfill>(store::keys::backfill(bench_.state("a").uid())).value();
  };
  replay(10);
  EXPECT_EQ(backfill().total(), 1U);
  store::BackfillRunCommand stale;
  stale.set_uid(backfill().uid());
  stale.set_id(backfill().id());
  stale.set_group(groups_.next());
  model::set_time(stale.mutable_scheduled_at(), testing_support::at(testing_support::kStart + 10));
  EXPECT_EQ(bench_.apply(state::Kind::BackfillRun, stale).message,
            "this is not the next time of the backfill");
  replay(20);
  EXPECT_EQ(backfill().status(), store::Backfill::COMPLETED);
  EXPECT_EQ(backfill().warnings_size(), 2);
  resume();
  pass_second();
  EXPECT_EQ(started(), "aa");
  EXPECT_EQ(owed(), "30+1 missed");
}

TEST_F(BackfillingOwed, a_backfill_does_not_copy_a_block_by_a_job_that_is_no_longer_above) {
  each();
  step("b", "a");
  step("c", "a");
  step("d", "c");
  step("e", "d");
  pass_until(10);
  end("ab");
  fail("c");
  step("d", "a");
  backfill_time(10, "include_dependents: true from_step: 'b'");
  end("b");
  EXPECT_EQ(outcome("d", 1), "SKIPPED");
  EXPECT_EQ(pipeline(1).step(pipeline(1).graph().find("e").value())->blocked_by(), "d");
  finish_owed();
  end("cde");
  EXPECT_EQ(owed(), "");
}

TEST_F(BackfillingOwed, a_lost_catch_up_of_the_root_alone_does_not_make_its_steps_owed) {
  latest();
  step("b", "a");
  pass_on_hold(11);
  pass_until(20);
  end("ab");
  backfill_time(10, "missed_only: true");
  const std::int64_t group = open_runs("a").at(0).group();
  end("a", "lost: true");
  EXPECT_EQ(owed(), "10+1 may_have_run");
  report("a", group, "success: true");
  EXPECT_EQ(owed(), "");
}

TEST_F(BackfillingOwed, a_hung_run_that_was_canceled_does_not_keep_a_backfill_waiting) {
  each("concurrency: 'forbid'");
  pass_until(41);
  apply<store::CancelRunsCommand>(state::Kind::CancelRuns, uid_text() + "by: 'ann'");
  fail("a");
  backfill_time(20);
  EXPECT_THAT(dispatched(), testing::ElementsAre(10, 20));
}

TEST_F(BackfillingOwed, times_behind_a_hung_backfill_of_the_root_alone_are_owed) {
  latest("max_active_runs: 1");
  step("b", "a");
  pass_until(10);
  end("ab");
  backfill_time(10);
  pass_until(100);
  EXPECT_THAT(owed(), testing::EndsWith("missed"));
}

TEST_F(BackfillingOwed, a_hung_step_is_noticed_although_another_job_has_the_key_at_every_time) {
  latest("max_active_runs: 1 concurrency: 'forbid' concurrency_key: 'k'");
  step("b", "a");
  save("x", "concurrency: 'forbid' concurrency_key: 'k'");
  pass_until(10);
  end("a");
  for (std::int64_t second = 20; second <= 100; second += 10) {
    pass_until(second - 1);
    run("x");
    pass_until(second);
    end("x");
  }
  EXPECT_THAT(owed(), testing::EndsWith("missed"));
}

TEST_F(BackfillingOwed, a_pipeline_run_can_be_finished_after_a_backfill_of_its_root_was_lost) {
  each();
  step("b", "a");
  pass_until(10);
  fail("a");
  backfill_time(10);
  end("a", "lost: true");
  EXPECT_THAT(plan().refusal, testing::HasSubstr("--include-may-have-run"));
  change_owed("action: FINISH include_may_have_run: true");
  pass_second();
  end("ab");
  EXPECT_EQ(owed(), "");
}

TEST_F(BackfillingOwed, a_lost_backfill_of_the_root_leaves_doubt_when_the_pipeline_run_ends) {
  each();
  step("b", "a");
  step("f", "a", "on_parent: 'failure'");
  pass_until(10);
  fail("a");
  backfill_time(10);
  end("a", "lost: true");
  end("f");
  EXPECT_EQ(owed(), "10+1 may_have_run");
  change_owed("action: FINISH include_may_have_run: true");
  pass_second();
  end("ab");
  EXPECT_EQ(owed(), "");
}

TEST_F(BackfillingOwed, a_lost_retry_of_a_backfill_of_the_root_leaves_doubt_too) {
  const auto fail_twice = [this](const std::string& last_result) {
    fail("a");
    pass_second();
    report("a", open_runs("a").at(0).group(), last_result, 2);
  };
  each("retries: 1");
  step("b", "a");
  step("f", "a", "on_parent: 'failure'");
  pass_until(10);
  fail_twice("");
  backfill_time(10);
  fail_twice("lost: true");
  end("f");
  EXPECT_EQ(owed(), "10+1 may_have_run");
  EXPECT_THAT(plan().refusal, testing::HasSubstr("--include-may-have-run"));
}

// The backfill begins while a failure handler keeps the pipeline run open, so nothing is owed yet.
class BackfillingEarly : public BackfillingOwed {
 protected:
  BackfillingEarly() {
    each();
    step("b", "a");
    step("f", "a", "on_parent: 'failure'");
    pass_until(10);
    fail("a");
    backfill_time(10);
  }

  // A node sends values only for a run that asks for them.
  std::string success() const {
    return open_runs("a").at(0).step().has_children() ? kBackfilledSuccess : "success: true";
  }

  void record_recovery() {
    const std::string now = std::to_string(leader_.clock.wall().unix_seconds() + 1);
    apply<store::RecordRecoveryCommand>(state::Kind::RecordRecovery,
                                        "recovery <epoch: 1 at <seconds: " + now + ">>");
  }

  void expect_only_the_step_to_be_left() {
    finish_owed();
    EXPECT_EQ(started(), "afab");
    EXPECT_EQ(last_context().values, (model::Values{{"FILE", "x"}}));
    end("b");
    EXPECT_EQ(owed(), "");
  }
};

TEST_F(BackfillingEarly, the_root_succeeds_before_the_pipeline_run_ends) {
  end("a", success());
  end("f");
  expect_only_the_step_to_be_left();
}

TEST_F(BackfillingEarly, the_root_succeeds_after_the_pipeline_run_ends) {
  end("f");
  end("a", success());
  expect_only_the_step_to_be_left();
}

TEST_F(BackfillingEarly, the_root_is_lost_and_reports_its_success_late) {
  const std::int64_t group = open_runs("a").at(0).group();
  const std::string result = success();
  end("a", "lost: true");
  report("a", group, result);
  end("f");
  expect_only_the_step_to_be_left();
}

TEST_F(BackfillingEarly, a_backfill_from_a_step_gets_the_values_too) {
  end("a", success());
  end("f");
  backfill_time(10, "include_dependents: true from_step: 'b'");
  EXPECT_EQ(last_context().values, (model::Values{{"FILE", "x"}}));
}

TEST_F(BackfillingEarly, a_mark_of_the_root_in_the_open_run_passes_on_the_values) {
  end("a", success());
  resume_run("marked_step: 'a' mark_reason: 'backfilled'");
  EXPECT_EQ(started(), "afab");
  EXPECT_EQ(last_context().values, (model::Values{{"FILE", "x"}}));
}

TEST_F(BackfillingEarly, the_doubt_from_a_recovery_outlasts_the_pipeline_run) {
  end("a", success());
  record_recovery();
  ASSERT_EQ(owed(), "10+1 may_have_run");
  end("f");
  EXPECT_EQ(owed(), "10+1 may_have_run");
}

TEST_F(BackfillingEarly, the_doubt_from_a_recovery_outlasts_a_cancellation) {
  end("a", success());
  record_recovery();
  cancel_run();
  end("f");
  EXPECT_EQ(owed(), "10+1 may_have_run");
}

TEST_F(BackfillingEarly, the_doubt_from_a_recovery_outlasts_a_withdrawn_request) {
  end("a", success());
  record_recovery();
  change_owed("action: FINISH include_may_have_run: true");
  hold("b");
  end("f");
  change_owed("action: CANCEL");
  EXPECT_EQ(owed(), "10+1 may_have_run");
}

TEST_F(BackfillingEarly, a_request_with_consent_outlasts_the_pipeline_run) {
  end("a", success());
  record_recovery();
  change_owed("action: FINISH include_may_have_run: true");
  end("f");
  pass_second();
  EXPECT_EQ(started(), "afab");
}

TEST_F(BackfillingOwed, a_mark_does_not_replace_the_values_that_the_failure_branch_still_needs) {
  each();
  step("b", "a");
  step("f", "a", "on_parent: 'failure'");
  step("g", "f");
  pass_until(10);
  end("a", "values <key: 'FILE' value: 'partial'>");
  backfill_time(10);
  end("a", kBackfilledSuccess);
  const std::string mark = "marked_step: 'a' mark_reason: 'backfilled'";
  EXPECT_THAT(plan(mark).refusal, testing::HasSubstr("needs the values of the failed run"));
  end("f");
  EXPECT_EQ(last_context().values, (model::Values{{"FILE", "partial"}}));
  resume_run(mark);
  EXPECT_EQ(started(), "afagb");
  EXPECT_EQ(last_context().values, (model::Values{{"FILE", "x"}}));
}

TEST_F(BackfillingOwed, the_failure_branch_keeps_its_values_when_a_backfill_of_the_root_succeeds) {
  each();
  step("b", "a");
  step("f", "a", "on_parent: 'failure'");
  step("g", "f");
  pass_until(10);
  end("a", "values <key: 'FILE' value: 'partial'> values <key: 'ERROR' value: 'full'>");
  backfill_time(10);
  end("a", kBackfilledSuccess);
  end("f");
  EXPECT_EQ(last_context().values, (model::Values{{"ERROR", "full"}, {"FILE", "partial"}}));
  end("g");
  finish_owed();
  EXPECT_EQ(last_context().values, (model::Values{{"FILE", "x"}}));
}

TEST_F(BackfillingOwed, a_root_that_fails_after_its_backfill_has_succeeded_must_be_marked) {
  each();
  step("b", "a");
  pass_until(10);
  backfill_time(10);
  report("a", open_runs("a").at(1).group(), kBackfilledSuccess);
  end("a", "values <key: 'FILE' value: 'partial'>");
  finish_owed();
  EXPECT_EQ(started(), "aa");
  EXPECT_EQ(owed(), "10+1 failed");
}

TEST_F(BackfillingOwed, a_step_that_is_left_out_and_turned_off_is_not_owed) {
  each();
  step("b", "a");
  step("c", "a", "disabled: true");
  step("e", "a", "expires_at <seconds: 1>");
  pass_on_hold(11);
  backfill_time(10);
  end("a");
  backfill_time(10, "include_dependents: true from_step: 'b'");
  end("b");
  EXPECT_EQ(owed(), "");
}

TEST_F(BackfillingOwed, the_steps_stay_owed_if_the_root_is_enabled_during_its_backfill) {
  each("stop_on_failure: true");
  step("b", "a");
  pass_until(10);
  fail("a");
  change_owed("action: DISMISS");
  pass_until(25);
  backfill_time(20, "missed_only: true");
  toggle("a");
  pass_second();
  end("a");
  EXPECT_EQ(owed(), "20+1 missed");
  finish_owed();
  EXPECT_EQ(started(), "aab");
}

TEST_F(BackfillingOwed, the_default_of_a_root_that_failed_alone_stays_a_default) {
  each("inputs <key: 'K' value <default_value: 'root'>>");
  step("b", "a", "inputs <key: 'K' value <default_value: 'own'>>");
  pass_on_hold(11);
  backfill_time(10, "missed_only: true");
  fail("a");
  finish_owed();
  end("a");
  EXPECT_EQ(leader_.nodes.dispatched.back().inputs->env.at("K"), "own");
}

TEST_F(BackfillingOwed, a_mark_of_a_step_keeps_what_a_backfill_of_the_root_has_done) {
  each();
  step("b", "a");
  step("c", "b");
  pass_until(10);
  fail("a");
  backfill_time(10);
  end("a", kBackfilledSuccess);
  resume_run("marked_step: 'b'");
  EXPECT_EQ(last_context().values, (model::Values{{"FILE", "x"}}));
  fail("c");
  finish_owed();
  end("c");
  EXPECT_EQ(started(), "aacc");
  EXPECT_EQ(owed(), "");
}

TEST_F(BackfillingOwed, a_backfill_of_another_branch_does_not_undo_a_dismissal) {
  each();
  step("b", "a");
  step("c", "a");
  pass_until(10);
  end("ab");
  fail("c");
  change_owed("action: DISMISS");
  backfill_time(10, "include_dependents: true from_step: 'b'");
  end("b");
  EXPECT_EQ(owed() + attention(), "");
  backfill_time(10, "include_dependents: true from_step: 'b'");
  fail("b");
  EXPECT_EQ(owed(), "10+1 failed");
}

TEST_F(BackfillingOwed, a_backfill_from_a_step_does_not_stand_for_a_failed_one_of_the_root) {
  each();
  step("b", "a");
  pass_until(10);
  end("ab");
  backfill_time(10);
  fail("a");
  backfill_time(10, "include_dependents: true from_step: 'b'");
  end("b");
  EXPECT_EQ(owed(), "10+1 failed");
  finish_owed();
  end("a");
  EXPECT_EQ(started(), "ababa");
  EXPECT_EQ(owed(), "");
}

class FailedRepeatOfRoot : public testing_support::OwedFixture {
 protected:
  FailedRepeatOfRoot() {
    each();
    step("b", "a");
    pass_until(10);
    end("a");
    fail("b");
    backfill_time(10);
    fail("a");
  }
};

TEST_F(FailedRepeatOfRoot, is_finished_after_the_steps_of_its_time) {
  finish_owed();
  fail("b");
  finish_owed();
  end("b");
  EXPECT_EQ(owed(), "10+1 failed");
  pass_second();
  end("a");
  EXPECT_EQ(started(), "ababba");
  EXPECT_EQ(owed(), "");
}

TEST_F(FailedRepeatOfRoot, is_settled_by_another_backfill_of_the_root) {
  backfill_time(10);
  end("a");
  finish_owed();
  end("b");
  EXPECT_EQ(owed(), "");
}

TEST_F(FailedRepeatOfRoot, is_settled_by_a_backfill_of_the_pipeline) {
  backfill_time(10, "include_dependents: true");
  end("ab");
  EXPECT_EQ(owed(), "");
}

TEST_F(FailedRepeatOfRoot, can_be_marked_while_the_steps_stay_owed) {
  EXPECT_EQ(mark(10), ErrorCode::Ok);
  finish_owed();
  end("b");
  EXPECT_EQ(started(), "abab");
  EXPECT_EQ(owed(), "");
}

TEST_F(BackfillingOwed, no_later_success_stands_for_a_failed_repeat_of_the_root) {
  latest();
  step("b", "a");
  pass_until(10);
  end("a");
  fail("b");
  backfill_time(10);
  fail("a");
  pass_until(20);
  end("ab");
  EXPECT_EQ(owed(), "10+1 failed");
}

TEST_F(BackfillingOwed, a_mark_of_a_step_keeps_a_repeat_that_failed_after_a_success_of_the_root) {
  each();
  step("b", "a");
  pass_until(10);
  fail("a");
  backfill_time(10);
  end("a");
  backfill_time(10);
  fail("a");
  resume_run("marked_step: 'b'");
  finish_owed();
  pass_second();
  end("a");
  EXPECT_EQ(started(), "aaaa");
  EXPECT_EQ(owed(), "");
}

TEST_F(BackfillingOwed, an_owed_step_stays_owed_if_a_repair_above_it_finds_it_disabled) {
  each();
  step("b", "a");
  step("c", "b");
  step("d", "c");
  pass_until(10);
  end("ab");
  fail("c");
  toggle("c");
  backfill_time(10, "include_dependents: true from_step: 'b'");
  end("b");
  EXPECT_EQ(owed(), "10+1 missed");
  toggle("c");
  finish_owed();
  end("cd");
  EXPECT_EQ(started(), "abcbcd");
  EXPECT_EQ(owed(), "");
}

}  // namespace
}  // namespace dkron::runner
