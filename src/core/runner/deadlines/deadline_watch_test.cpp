#include "core/runner/deadlines/deadline_fixture.h"
#include "core/state/deadlines/deadline_rows.h"
#include "reports.pb.h"

namespace dkron::runner::testing_support {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

TEST_F(Deadlines, a_met_deadline_is_silent_and_leaves_no_rows) {
  chain();
  run_chain(100);
  run_chain(200);
  pass_until(299);
  EXPECT_THAT(reports(), IsEmpty());
  EXPECT_EQ(state::count_rows(bench_.store.reader(), state::kDeadlineSuccessRows).value(), 0U);
}

TEST_F(Deadlines, a_failure_above_warns_at_once_and_failovers_repeat_nothing) {
  chain();
  pass_until(105);
  fail("a");
  pass_until(106);
  EXPECT_THAT(reports(), ElementsAre("c@100 risk: step a failed"));
  EXPECT_THAT(last_text(), HasSubstr("Critical path: a -> b -> c"));
  EXPECT_EQ(status("c"), "at_risk");
  fail_over();
  pass_until(152);
  fail_over();
  pass_until(160);
  EXPECT_THAT(reports(), ElementsAre("c@100 risk: step a failed", "c@100 missed: step a failed"));
  EXPECT_EQ(status("c"), "missed");
  resume_run();
  run_chain(160);
  pass_until(192);
  EXPECT_EQ(status("c"), "");
}

TEST_F(Deadlines, a_resume_or_a_mark_meets_it) {
  chain();
  pass_until(101);
  fail("a");
  pass_until(103);
  resume_run();
  run_chain(103);
  pass_until(201);
  end("ab");
  fail("c");
  pass_until(203);
  resume_run("marked_step: 'c' mark_reason: 'done'", 1);
  pass_until(299);
  EXPECT_THAT(reports(), ElementsAre("c@100 risk: step a failed", "c@200 risk: it failed"));
  EXPECT_EQ(status("c"), "");
}

TEST_F(Deadlines, a_hold_warns_at_once_and_neither_a_failover_nor_its_time_repeats_it) {
  chain();
  hold("b");
  pass_until(2);
  EXPECT_THAT(reports(), ElementsAre("c@100 risk: step b will not start, because it is on hold"));
  EXPECT_EQ(status("c"), "at_risk");
  EXPECT_EQ(preview(ForecastOptions::Resume::No).at(0).status, DeadlineView::Status::AtRisk);
  fail_over();
  pass_until(149);
  EXPECT_EQ(reports().size(), 1U);
  EXPECT_EQ(status("c"), "at_risk");
}

TEST_F(Deadlines, a_release_ends_an_early_risk_and_a_later_failure_still_warns) {
  chain();
  hold("a");
  pass_until(2);
  release("a");
  pass_until(4);
  EXPECT_EQ(status("c"), "");
  pass_until(101);
  fail("a");
  pass_until(103);
  EXPECT_THAT(reports(), ElementsAre(HasSubstr("on hold"), "c@100 risk: step a failed"));
}

TEST_F(Deadlines, only_a_hold_that_ends_too_late_warns) {
  const auto hold_until = [this](std::int64_t second) {
    apply<store::HoldJobCommand>(state::Kind::HoldJob,
                                 "name: 'b' hold <since <seconds: 1> until <seconds: " +
                                     std::to_string(kStart + second) + ">>");
  };
  chain();
  hold_until(90);
  pass_until(20);
  EXPECT_THAT(reports(), IsEmpty());
  hold_until(190);
  pass_until(22);
  EXPECT_THAT(reports(), ElementsAre(HasSubstr("c@100 risk")));
}

TEST_F(Deadlines, a_hold_above_a_needed_job_warns_early_until_it_is_released) {
  root();
  step("b", "a");
  save("c", "finish_by: '30s' needs <job: 'b' within_ns: 90000000000>", 110);
  pass_until(5);
  EXPECT_THAT(reports(), IsEmpty());
  hold("a");
  pass_until(7);
  EXPECT_THAT(reports(), ElementsAre(HasSubstr("c@110 risk: it needs job b")));
  release("a");
  pass_until(9);
  EXPECT_EQ(status("c"), "");
}

TEST_F(Deadlines, warns_when_the_remaining_steps_no_longer_fit) {
  chain();
  run_chain(100);
  pass_until(215);
  EXPECT_THAT(reports(), IsEmpty());
  pass_until(230);
  EXPECT_THAT(reports(), ElementsAre("c@200 risk: step a is taking longer than its recent runs"));
  EXPECT_THAT(last_text(), HasSubstr("Expected end: 20"));
}

TEST_F(Deadlines, a_step_that_need_not_run_has_none) {
  chain("on_parent: 'failure'");
  pass_until(101);
  end("ab");
  pass_until(201);
  end("a");
  fail("b");
  pass_until(260);
  EXPECT_THAT(reports(), ElementsAre("c@200 missed: it has not finished"));
}

TEST_F(Deadlines, a_finally_step_is_not_endangered_by_a_failure) {
  chain("on_parent: 'finally'");
  pass_until(101);
  fail("a");
  pass_until(110);
  end("c");
  pass_until(160);
  EXPECT_THAT(reports(), IsEmpty());
}

TEST_F(Deadlines, each_root_gives_its_own) {
  root();
  save("b", "", 120);
  step("c", "ab", "parents_needed: 'any' finish_by: '10s'");
  pass_until(101);
  end("ac");
  pass_until(140);
  EXPECT_THAT(reports(), ElementsAre("c@120 missed: it has not finished"));
}

TEST_F(Deadlines, fires_during_a_pause_and_shows_in_its_preview) {
  root("finish_by: '50s'");
  pause();
  pass_until(110);
  EXPECT_THAT(preview(ForecastOptions::Resume::ByPolicy), IsEmpty());
  EXPECT_EQ(preview(ForecastOptions::Resume::SkipsDue).size(), 1U);
  pass_until(152);
  EXPECT_THAT(reports(), ElementsAre(HasSubstr("risk: it is waiting for the scheduler"),
                                     HasSubstr("missed: it is waiting for the scheduler")));
}

TEST_F(Deadlines, an_outage_gives_one_report_with_a_count) {
  root("finish_by: '50s'");
  outage_until(1'080);
  pass_until(1'085);
  EXPECT_THAT(reports(), ElementsAre("a@1000 missed: it did not run (outside window)"));
  EXPECT_THAT(last_text(), HasSubstr("10 of its deadlines were missed"));
}

TEST_F(Deadlines, a_result_that_arrives_after_an_outage_is_judged_by_its_end) {
  root("finish_by: '50s'");
  pass_until(105);
  outage_until(160);
  pass_until(170);
  store::DoneCommand done = bench_.done_of("a", 0, true, "n1", 1);
  done.set_group(open_runs("a").at(0).group());
  model::set_time(done.mutable_finished_at(), at(kStart + 149));
  model::set_time(done.mutable_now(), leader_.clock.wall());
  bench_.apply(state::Kind::Done, done);
  pass_until(199);
  EXPECT_THAT(reports(), IsEmpty());
}

TEST_F(Deadlines, the_real_result_of_a_lost_step_counts) {
  chain();
  pass_until(101);
  end("ab");
  const std::int64_t group = open_runs("c").at(0).group();
  end("c", "lost: true");
  pass_until(110);
  report("c", group, "success: true");
  pass_until(160);
  EXPECT_THAT(reports(), ElementsAre("c@100 risk: it was lost"));
}

TEST_F(Deadlines, earlier_times_and_backfills_have_none) {
  root();
  pass_until(101);
  fail("a");
  root("finish_by: '50s'");
  backfill("a");
  pass_until(110);
  fail("a");
  pass_until(199);
  EXPECT_THAT(reports(), IsEmpty());
}

TEST_F(Deadlines, an_edit_moves_an_open_deadline_and_invents_no_times) {
  root("finish_by: '20s'");
  pass_until(110);
  root("finish_by: '40s'", 113, "@every 3s");
  root("finish_by: '40s'", 1'110, "@every 1000s");
  pass_until(139);
  EXPECT_THAT(reports(), IsEmpty());
  pass_until(300);
  EXPECT_THAT(reports(), ElementsAre("a@100 missed: it has not finished"));
}

TEST_F(Deadlines, disabling_ends_them_but_a_failure_limit_does_not) {
  root("finish_by: '20s' stop_on_failure: true");
  step("b", "a", "finish_by: '20s'");
  pass_until(103);
  apply<store::ToggleJobCommand>(state::Kind::ToggleJob, "name: 'b'");
  fail("a");
  pass_until(230);
  step("b", "a", "finish_by: '20s'");
  pass_until(240);
  EXPECT_THAT(reports(), ElementsAre("a@100 risk: it failed", "a@100 missed: it failed",
                                     "a@200 risk: it will not start, because it is disabled",
                                     "a@200 missed: it will not start, because it is disabled",
                                     "a@300 risk: it will not start, because it is disabled",
                                     HasSubstr("b@300 risk: step a will not start")));
}

TEST_F(Deadlines, an_expired_job_has_none) {
  root("finish_by: '20s' expires_at <seconds: " + std::to_string(kStart + 50) + ">");
  pass_until(250);
  EXPECT_THAT(reports(), IsEmpty());
}

TEST_F(Deadlines, renewing_an_expired_root_adds_none_for_the_past) {
  root("expires_at <seconds: " + std::to_string(kStart + 50) + ">");
  step("b", "a", "finish_by: '20s'");
  pass_until(250);
  root("", 300);
  pass_until(330);
  EXPECT_THAT(reports(), ElementsAre(HasSubstr("b@300 missed")));
}

TEST_F(Deadlines, rescheduling_an_expired_root_during_a_pause_adds_none_for_the_past) {
  root("expires_at <seconds: " + std::to_string(kStart + 50) + ">");
  step("b", "a", "finish_by: '20s'");
  pause();
  pass_until(250);
  root("", 300, "@every 50s");
  pass_until(299);
  EXPECT_THAT(reports(), IsEmpty());
}

TEST_F(Deadlines, widening_the_period_of_a_step_adds_none_for_the_past) {
  root();
  step("b", "a", "finish_by: '20s' expires_at <seconds: " + std::to_string(kStart + 50) + ">");
  step("c", "a", "finish_by: '20s' starts_at <seconds: " + std::to_string(kStart + 900) + ">");
  pass_until(250);
  step("b", "a", "finish_by: '20s'");
  step("c", "a", "finish_by: '20s'");
  pass_until(330);
  EXPECT_THAT(reports(),
              testing::UnorderedElementsAre(HasSubstr("b@300 missed"), HasSubstr("c@300 missed")));
}

// From the next version on, the job would also stay for the time that it owes.
class DeadlinesOfDeletableJobs : public testing_support::Deadlines {
 protected:
  DeadlinesOfDeletableJobs() : Deadlines(state::kOldestLiveVersion) {}
};

TEST_F(DeadlinesOfDeletableJobs, a_one_off_job_is_not_deleted_before_its_report) {
  root("finish_by: '20s' delete_after_ns: 2000000000", 100,
       "@at " + format_rfc3339(at(kStart + 100)));
  pass_until(101);
  fail("a");
  pass_until(130);
  EXPECT_THAT(reports(), ElementsAre("a@100 risk: it failed", "a@100 missed: it failed"));
  EXPECT_EQ(published<state::JobDeleted>().size(), 1U);
}

TEST_F(Deadlines, an_ephemeral_job_that_ends_just_too_late_is_reported) {
  root("finish_by: '20s' ephemeral: true");
  pass_until(121);
  end("a");
  pass_until(130);
  EXPECT_THAT(reports(), ElementsAre("a@100 missed: it finished late"));
}

TEST_F(Deadlines, an_ephemeral_job_that_an_outage_made_late_is_reported) {
  root("finish_by: '20s' ephemeral: true");
  pass_until(5);
  outage_until(130);
  end("a");
  pass_until(140);
  EXPECT_THAT(reports(), ElementsAre("a@100 missed: it finished late"));
}

TEST_F(Deadlines, a_restore_reports_only_those_that_pass_after_it) {
  root("finish_by: '50s'");
  pass_until(105);
  step_down();
  leader_.loop.pass(seconds(905));
  store::RestoreState restore;
  model::set_time(restore.mutable_decided_until(), leader_.clock.wall());
  bench_.store.batch().put(store::keys::kRestore, state::to_row_bytes(restore));
  ASSERT_TRUE(bench_.store.commit());
  fail_over();
  pass_until(1'060);
  // The time may have run before the restore, so it is not launched.
  EXPECT_THAT(reports(), ElementsAre("a@1000 risk: it has no known result (restored)",
                                     "a@1000 missed: it has no known result (restored)"));
  EXPECT_THAT(last_text(), testing::Not(HasSubstr("In total")));
}

TEST_F(Deadlines, a_wait_for_a_slot_or_a_node_is_named) {
  fill_pool();
  root("finish_by: '40s' pool: 'p'");
  leader_.nodes.dead = {"n2"};
  save("b", "finish_by: '40s' tags <entries <key: 'node' value: 'n2'>>", 100);
  pass_until(130);
  EXPECT_THAT(reports(), ElementsAre(HasSubstr("b@100 risk: it did not run (no "),
                                     "a@100 risk: it is waiting for a slot"));
}

TEST_F(Deadlines, a_needed_job_counts_like_a_step_above) {
  root();
  save("b", "finish_by: '30s' needs <job: 'a' within_ns: 90000000000>", 201);
  pass_until(125);
  end("a", "success: true started_at <seconds: " + std::to_string(kStart + 100) + ">");
  pass_until(222);
  EXPECT_THAT(reports(), IsEmpty());
  fail("a");
  pass_until(225);
  EXPECT_THAT(reports(),
              ElementsAre("b@201 risk: it needs job a, which has failed or will not run"));
}

TEST_F(Deadlines, a_preview_knows_that_a_needed_job_has_failed) {
  root();
  save("b", "finish_by: '1h' needs <job: 'a' within_ns: 90000000000>", 110);
  pass_until(101);
  fail("a");
  pause();
  pass_until(112);
  EXPECT_EQ(preview(ForecastOptions::Resume::ByPolicy).size(), 1U);
}

TEST_F(Deadlines, the_advice_for_a_held_step_begins_with_its_release) {
  chain();
  hold("b");
  pass_until(101);
  end("a");
  release("b");
  pass_until(160);
  EXPECT_THAT(last_text(),
              testing::HasSubstr("dkron job release b, and then dkron pipeline resume a"));
}

TEST_F(Deadlines, a_preview_does_not_blame_the_pause_for_a_held_root) {
  chain();
  hold("a");
  pause();
  pass_until(110);
  EXPECT_EQ(preview(ForecastOptions::Resume::SkipsDue).at(0).cause,
            "will not start, because it is on hold");
}

TEST_F(Deadlines, a_manual_run_stands_for_the_latest_time) {
  chain();
  run("a");
  end("abc");
  pass_until(101);
  fail("a");
  pass_until(105);
  run("a");
  end("abc");
  pass_until(160);
  EXPECT_THAT(reports(), ElementsAre("c@100 risk: step a failed"));
}

TEST_F(Deadlines, a_step_that_is_reported_after_a_recovery_counts) {
  chain();
  pass_until(5);
  outage_until(120);
  const std::string group = " group: " + std::to_string(at(kStart + 105).unix_nanos());
  apply<store::ReportRunsCommand>(
      state::Kind::ReportRuns,
      "reporter: 'n1' runs <uid: 3 job: 'c'" + group + " attempts <row <node: 'n1' attempt: 1" +
          group + " success: true finished_at <seconds: " + std::to_string(kStart + 110) + ">>>>");
  pass_until(190);
  EXPECT_THAT(reports(), IsEmpty());
}

TEST_F(Deadlines, neither_a_disabled_root_nor_a_new_one_silences_a_step) {
  chain();
  apply<store::ToggleJobCommand>(state::Kind::ToggleJob, "name: 'a'");
  pass_until(105);
  save("x", "", 1'000);
  step("b", "x");
  pass_until(260);
  EXPECT_THAT(reports(), ElementsAre("c@100 risk: step a will not start, because it is disabled",
                                     HasSubstr("c@100 missed")));
}

TEST_F(Deadlines, none_is_lost_beyond_the_limit_of_open_ones) {
  root("finish_by: '100s' expires_at <seconds: " + std::to_string(kStart + 80) + ">", 1,
       "@every 1s");
  hold("a");
  pass_until(90);
  EXPECT_EQ(state::find_deadlines(bench_.store.reader(), 1).value()->open_size(),
            state::kOpenDeadlinesLimit);
  pass_until(190);
  EXPECT_THAT(reports().back(), HasSubstr("a@80 missed"));
}

TEST_F(Deadlines, a_message_names_only_the_steps_that_the_owners_of_its_job_may_read) {
  add_policy(R"("c": {"capabilities": ["read", "write"]}, "b": {"capabilities": ["read"]})");
  chain();
  pass_until(101);
  fail("a");
  pass_until(103);
  EXPECT_THAT(reports(), ElementsAre("c@100 risk: a step above blocks it"));
  EXPECT_THAT(last_text(), HasSubstr("Critical path: (hidden) -> b -> c"));
  EXPECT_THAT(last_text(), testing::Not(HasSubstr("dkron ")));
}

TEST_F(Deadlines, a_cause_does_not_say_what_happened_to_a_hidden_needed_job) {
  add_policy(R"("b": {"capabilities": ["read", "write"]})");
  root();
  save("b", "finish_by: '30s' needs <job: 'a' within_ns: 90000000000>", 110);
  pass_until(101);
  fail("a");
  pass_until(112);
  EXPECT_THAT(reports(), ElementsAre("b@110 risk: it has a need that is not met"));
  DeadlineView view = preview(ForecastOptions::Resume::No).at(0);
  EXPECT_THAT(describe_cause(view), HasSubstr("needs job a, which has failed"));
  hide_jobs([](const std::string& job) { return job == "b"; }, &view);
  EXPECT_EQ(describe_cause(view), "it has a need that is not met");
}

TEST_F(Deadlines, the_message_about_a_skipped_time_hides_the_needed_job) {
  add_policy(R"("b": {"capabilities": ["read", "write"]})");
  root();
  save("b", "needs <job: 'a' within_ns: 90000000000 max_wait_ns: 5000000000>", 110);
  pass_until(101);
  fail("a");
  pass_until(190);
  EXPECT_THAT(last_text(), HasSubstr("was skipped, because a need was not met. Once"));
}

}  // namespace
}  // namespace dkron::runner::testing_support
