// Which times a job owes, with `must_succeed: each` and with `latest`.
#include "core/runner/owed/owed_fixture.h"
#include "core/runner/owed/owed_step.h"
#include "core/state/jobs/plan_save.h"
#include "core/state/views.h"

namespace dkron::runner {
namespace {

class WhatIsOwed : public testing_support::OwedFixture, public testing::WithParamInterface<bool> {
 protected:
  void start(const std::string& fields = "") {
    GetParam() ? each(fields) : latest(fields);
    pass_until(9);
  }
  static std::string either(const char* if_each, const char* if_latest) {
    return GetParam() ? if_each : if_latest;
  }
  void succeed_at(std::int64_t second, const std::string& names = "a") {
    pass_until(second);
    end(names);
  }
  void fail_at(std::int64_t second) {
    pass_until(second);
    fail("a");
  }
};
INSTANTIATE_TEST_SUITE_P(IsEach, WhatIsOwed, testing::Bool());

TEST_P(WhatIsOwed, failures) {
  start();
  fail_at(10);
  fail_at(20);
  EXPECT_EQ(owed(), either("10+1 failed, 20+1 failed", "10+2 failed"));
  succeed_at(30);
  EXPECT_EQ(owed(), either("10+1 failed, 20+1 failed", ""));
}

TEST_P(WhatIsOwed, a_failure_after_the_success_of_a_later_time) {
  start();
  pass_until(20);
  finish_last();
  fail("a");
  EXPECT_EQ(owed(), either("10+1 failed", ""));
}

TEST_P(WhatIsOwed, manual_runs) {
  start();
  run("a");
  fail("a");
  EXPECT_EQ(owed(), "");
  fail_at(10);
  run("a");
  end("a");
  EXPECT_EQ(owed(), either("10+1 failed", ""));
}

TEST_P(WhatIsOwed, an_outage) {
  start("missed_runs <policy: SKIP>");
  pass_without_leader(57);
  pass_until(59);
  ASSERT_EQ(owed(), "10+5 missed");
  EXPECT_EQ(state::OwedEntry::Kind_Name(entries()[0].kind()), either("TIMES", "LATEST"));
}

TEST_P(WhatIsOwed, no_node) {
  start();
  leader_.nodes.dead = {"n1"};
  pass_until(19);
  EXPECT_EQ(owed(), "10+1 missed");
}

TEST_P(WhatIsOwed, unmet_needs_once_the_wait_is_over) {
  save("n", "", 500);
  start("max_wait_ns: 5000000000 needs <job: 'n' within_ns: 9000000000>");
  pass_until(13);
  EXPECT_EQ(owed(), "");
  pass_until(19);
  EXPECT_EQ(owed(), "10+1 missed");
}

TEST_P(WhatIsOwed, a_queued_time_that_is_dropped_after_its_ledger_row) {
  start("concurrency: 'queue'");
  pass_until(20);
  EXPECT_EQ(owed(), "");
  store::TrimLedgerCommand trim;
  trim.set_uid(bench_.state("a").uid());
  model::set_time(trim.mutable_now(), leader_.clock.wall() + hours(1'000));
  bench_.apply(state::Kind::TrimLedger, trim);
  hold("a");
  succeed_at(21);
  EXPECT_EQ(owed(), "20+1 missed");
}

TEST_P(WhatIsOwed, times_behind_a_hung_run) {
  start("concurrency: 'forbid'");
  pass_until(70);
  EXPECT_EQ(owed(), either("20+6 missed", ""));
  pass_until(80);
  EXPECT_EQ(owed(), "20+7 missed");
}

class SkippedBeforeAHang : public testing_support::OwedFixture {
 protected:
  // The job "a" is due once an hour, and its first time meets a manual run that began at 0.
  SkippedBeforeAHang() {
    save("a", "concurrency: 'forbid'", 10);
    run("a");
    pass_until(11);
  }
};

TEST_F(SkippedBeforeAHang, is_owed_as_soon_as_the_run_hangs) {
  pass_until(59);
  EXPECT_EQ(owed(), "");
  pass_until(62);
  EXPECT_EQ(owed(), "10+1 missed");
}

TEST_F(SkippedBeforeAHang, is_not_owed_if_the_run_ends_in_time) {
  fail("a");
  run("a");
  pass_until(200);
  EXPECT_EQ(owed(), "");
}

TEST_F(SkippedBeforeAHang, is_found_by_the_next_leader_but_not_after_its_dismissal) {
  pass_without_leader(100);
  pass_until(115);
  EXPECT_EQ(owed(), "10+1 missed");
  change_owed("action: DISMISS");
  pass_without_leader(200);
  pass_until(215);
  EXPECT_EQ(owed(), "");
}

TEST_F(SkippedBeforeAHang, is_not_owed_after_a_manual_success) {
  run("a");
  pass_until(12);
  report("a", open_runs("a").back().group(), "success: true");
  pass_until(100);
  EXPECT_EQ(owed(), "");
}

TEST_P(WhatIsOwed, times_behind_a_pipeline_run_that_is_usually_slow) {
  start("max_active_runs: 1");
  step("b", "a");
  succeed_at(10);
  succeed_at(45, "b");
  succeed_at(50);
  pass_until(154);
  EXPECT_EQ(owed(), either("20+3 missed, 60+10 missed", ""));
  pass_until(160);
  EXPECT_EQ(owed(), either("20+3 missed, 60+11 missed", "60+11 missed"));
}

TEST_P(WhatIsOwed, a_hold_and_then_a_user_who_disables_the_job) {
  start();
  pass_on_hold(35);
  EXPECT_EQ(owed(), "10+3 missed");
  toggle("a");
  pass_until(65);
  toggle("a");
  EXPECT_EQ(owed(), either("10+3 missed", ""));
}

TEST_P(WhatIsOwed, a_replaced_run) {
  start("concurrency: 'replace'");
  fail_at(20);
  EXPECT_EQ(owed(), either("10+1 canceled", ""));
}

TEST_P(WhatIsOwed, a_pipeline_run_that_is_canceled_between_steps) {
  start();
  step("b", "a");
  pass_until(10);
  cancel_run();
  end("a");
  EXPECT_EQ(owed(), either("10+1 canceled", ""));
}

TEST_P(WhatIsOwed, times_that_a_resume_skips) {
  start();
  pause();
  pass_until(35);
  apply<store::ResumeSchedulerCommand>(state::Kind::ResumeScheduler, "skips_missed: true");
  pass_until(39);
  EXPECT_EQ(owed(), either("10+3 missed", ""));
}

TEST_P(WhatIsOwed, times_after_the_failure_limit) {
  start("stop_on_failure: true");
  fail_at(10);
  pass_until(45);
  toggle("a");
  pass_until(49);
  EXPECT_EQ(owed(), either("10+1 failed, 20+3 missed", "10+1 failed"));
}

TEST_P(WhatIsOwed, times_after_the_failure_limit_and_before_a_recovery) {
  start("stop_on_failure: true");
  fail_at(10);
  change_owed("action: DISMISS");
  pass_until(45);
  const std::string now = std::to_string(leader_.clock.wall().unix_seconds());
  apply<store::RecordRecoveryCommand>(state::Kind::RecordRecovery,
                                      "recovery <epoch: 1 at <seconds: " + now + ">>");
  toggle("a");
  pass_until(49);
  EXPECT_EQ(owed(), either("20+3 may_have_run", ""));
}

TEST_P(WhatIsOwed, times_after_the_failure_limit_by_their_own_schedule) {
  start("stop_on_failure: true");
  fail_at(10);
  pass_until(45);
  save("a", "disabled: true " + either("must_succeed: 'each'", ""), 0, "@every 1s");
  toggle("a");
  EXPECT_EQ(owed(), either("10+1 failed, 20+3 missed", "10+1 failed"));
}

TEST_P(WhatIsOwed, times_after_the_failure_limit_and_after_an_edit_of_the_schedule) {
  start("stop_on_failure: true");
  fail_at(10);
  pass_until(45);
  const model::Job stored = state::require_job(bench_.store.reader(), "a").value();
  model::Job edited = stored;
  edited.schedule = "@every 20s";
  bench_.apply(state::Kind::SetJob,
               state::plan_save(edited, &stored, TimeZone::utc(), leader_.clock.wall()).value());
  pass_until(95);
  toggle("a");
  pass_until(99);
  EXPECT_EQ(owed(), either("10+1 failed, 20+3 missed, 50+3 missed", "10+1 failed"));
}

TEST_P(WhatIsOwed, a_lost_run_until_its_result_arrives) {
  start();
  pass_until(10);
  const std::int64_t group = open_runs("a").at(0).group();
  end("a", "lost: true");
  succeed_at(20);
  EXPECT_EQ(owed(), "10+1 may_have_run");
  report("a", group, "");
  EXPECT_EQ(owed(), either("10+1 failed", ""));
}

TEST_P(WhatIsOwed, a_failed_backfill_whatever_succeeds_later) {
  start();
  fail_at(10);
  backfill_time(10);
  fail("a");
  succeed_at(20);
  EXPECT_EQ(owed(), "10+1 failed");
}

TEST_P(WhatIsOwed, runs_that_a_held_step_stops_whatever_succeeds_later) {
  start();
  step("b", "a");
  hold("b");
  run("a");
  succeed_at(11, "aa");
  release("b");
  succeed_at(20, "ab");
  EXPECT_EQ(owed(), "10+1 missed, 9+1 missed");
}

TEST_P(WhatIsOwed, no_disabled_step) {
  start();
  step("b", "a", "disabled: true");
  step("c", "b");
  succeed_at(10);
  fail_at(20);
  resume_run("marked_step: 'a'", 1);
  EXPECT_EQ(owed(), "");
}

TEST_P(WhatIsOwed, a_step_at_its_failure_limit_that_is_enabled_before_its_run_ends) {
  start();
  step("b", "a", "stop_on_failure: true");
  step("c", "a");
  pass_until(10);
  end("ac");
  fail("b");
  change_owed("action: DISMISS");
  pass_until(20);
  end("a");
  toggle("b");
  end("c");
  EXPECT_EQ(owed(), either("20+1 missed", ""));
}

TEST_P(WhatIsOwed, a_root_that_is_disabled_while_it_waits_for_a_slot) {
  fill_pool();
  start("pool: 'p'");
  step("b", "a");
  pass_until(11);
  toggle("a");
  succeed_at(13, "x");
  EXPECT_EQ(owed(), either("10+1 missed", ""));
}

TEST_P(WhatIsOwed, a_time_that_a_replay_takes_from_an_unfinished_run) {
  start();
  step("b", "a");
  succeed_at(11);
  const model::Execution root = published<state::AttemptFinished>().at(0).execution;
  apply<store::ManualRunCommand>(
      state::Kind::ManualRun, "name: 'a' targets: 'n1' group: " + std::to_string(groups_.next()) +
                                  " repeats: '" + root.id() + "' scheduled_at <" +
                                  pipeline().run().scheduled_at().DebugString() + ">");
  fail("ab");
  EXPECT_EQ(owed(), "10+1 failed");
}

TEST_P(WhatIsOwed, no_dismissed_time_after_the_executions_are_cleared) {
  start("missed_runs <policy: SKIP>");
  pass_without_leader(17);
  succeed_at(20);
  change_owed("action: DISMISS");
  apply<store::DeleteExecutionsCommand>(state::Kind::DeleteExecutions, "name: 'a'");
  pass_without_leader(37);
  pass_until(39);
  EXPECT_EQ(owed(), "30+1 missed");
}

TEST_P(WhatIsOwed, no_run_of_a_step_that_a_user_had_disabled_when_it_reaches_its_failure_limit) {
  start();
  step("b", "a", "disabled: true stop_on_failure: true");
  succeed_at(10);
  toggle("b");
  succeed_at(20);
  fail("b");
  EXPECT_EQ(owed(), "20+1 failed");
}

class OwedAfterUpgrade : public testing_support::OwedFixture {
 protected:
  OwedAfterUpgrade() : OwedFixture(state::kOwedVersion - 1) {
    save("a", "missed_runs <policy: ALL window_ns: 1000000000>", 10, "@every 10s");
    pass_until(10);
    fail("a");
  }
  // The old release has missed the times 20 to 40, and has stopped at 46.
  void miss_three_times() {
    step_down();
    leader_.loop.pass(seconds(36));
    const auto time = [](int second) {
      return " <seconds: " + std::to_string(testing_support::kStart + second) + "> ";
    };
    commit<store::MissCommand>(state::Kind::Miss,
                               uid_text() + " schedule_revision: " +
                                   std::to_string(bench_.definition("a").schedule_revision()) +
                                   " first" + time(20) + "last" + time(40) + "next" + time(50) +
                                   "count: 3 reason: OUTSIDE_WINDOW");
  }
  void upgrade() {
    EXPECT_EQ(owed(), "");
    step_down();
    bench_.raise_version(state::kOwedVersion);
    fail_over();
    pass_second();
    pass_second();
  }
};

TEST_F(OwedAfterUpgrade, is_what_needs_attention_until_it_is_dismissed) {
  miss_three_times();
  upgrade();
  EXPECT_EQ(owed(), "10+1 failed, 20+3 missed");
  change_owed("action: DISMISS");
  apply<store::AdoptOwedCommand>(state::Kind::AdoptOwed, uid_text() + "includes_attention: true");
  EXPECT_EQ(owed(), "");
}

TEST_F(OwedAfterUpgrade, is_every_failure_since_the_last_success) {
  pass_until(20);
  end("a");
  for (const int second : {30, 40}) {
    pass_until(second);
    fail("a");
  }
  upgrade();
  EXPECT_EQ(owed(), "30+1 failed, 40+1 failed");
}

TEST_F(OwedAfterUpgrade, is_every_pipeline_run_that_a_hold_has_stopped) {
  step("b", "a");
  hold("b");
  for (const int second : {20, 30, 40}) {
    pass_until(second);
    end("a");
  }
  upgrade();
  EXPECT_EQ(owed(), "20+1 missed, 30+1 missed, 40+1 missed");
}

TEST_F(OwedAfterUpgrade, is_no_pipeline_run_before_a_manual_success) {
  step("b", "a");
  pass_until(20);
  fail("a");
  run("a");
  end("ab");
  pass_until(30);
  fail("a");
  upgrade();
  EXPECT_EQ(owed(), "30+1 failed");
}

TEST_F(OwedAfterUpgrade, is_not_forestalled_by_a_new_entry) {
  miss_three_times();
  bench_.raise_version(state::kOwedVersion);
  store::MissCommand miss;
  miss.set_uid(bench_.state("a").uid());
  miss.set_schedule_revision(bench_.definition("a").schedule_revision());
  *miss.mutable_first() = *miss.mutable_last() = *miss.mutable_now() = bench_.state("a").next();
  miss.set_count(1);
  miss.set_reason(store::LedgerRow::RESTORED);
  ASSERT_EQ(bench_.apply(state::Kind::Miss, miss).code, ErrorCode::Ok);
  fail_over();
  pass_second();
  EXPECT_EQ(owed(), "10+1 may_have_run, 20+3 may_have_run, 50+1 may_have_run");
}

TEST_F(OwedAfterUpgrade, is_not_searched_again_once_no_time_is_undecided) {
  miss_three_times();
  upgrade();
  store::MissCommand miss;
  miss.set_uid(bench_.state("a").uid());
  miss.set_schedule_revision(bench_.definition("a").schedule_revision());
  *miss.mutable_first() = *miss.mutable_last() = *miss.mutable_now() = bench_.state("a").next();
  miss.set_count(1);
  miss.set_reason(store::LedgerRow::RESTORED);
  ASSERT_EQ(bench_.apply(state::Kind::Miss, miss).code, ErrorCode::Ok);
  const auto count_after_failover = [this] {
    fail_over();
    pass_second();
    return list_uncertain_jobs(bench_.store.reader()).value().size();
  };
  pass_until(55);
  EXPECT_EQ(count_after_failover(), 1U);
  change_owed("action: DISMISS");
  pass_second();
  EXPECT_THAT(list_uncertain_jobs(bench_.store.reader()).value(), testing::IsEmpty());
}

TEST_F(OwedAfterUpgrade, may_have_run_if_it_is_from_before_a_recovery) {
  const std::string later = std::to_string(leader_.clock.wall().unix_seconds() + 1);
  apply<store::RecordRecoveryCommand>(state::Kind::RecordRecovery,
                                      "recovery <epoch: 1 at <seconds: " + later + ">>");
  upgrade();
  EXPECT_EQ(owed(), "10+1 may_have_run");
}

TEST_F(OwedAfterUpgrade, includes_nothing_that_an_earlier_release_would_not_have_stored) {
  save("b", "stop_on_failure: true");
  run("b");
  fail("b");
  ASSERT_NE(bench_.state("b").disabled_reason(), "");
  apply<store::SetJobCommand>(
      state::Kind::SetJob,
      "definition <name: 'b' schedule: '@daily' disabled: true> next_if_enabled <seconds: 1>");
  EXPECT_FALSE(bench_.state("b").has_disabled_from());
}

TEST_F(OwedAfterUpgrade, is_nothing_of_a_job_that_has_recovered) {
  pass_until(20);
  end("a");
  upgrade();
  EXPECT_EQ(owed(), "");
}

TEST_F(OwedAfterUpgrade, is_no_time_that_a_backfill_has_finished) {
  backfill_time(10);
  end("a");
  upgrade();
  EXPECT_EQ(owed(), "");
}

using HeldStep = testing_support::OwedFixture;

TEST_F(HeldStep, of_a_backfill_does_not_keep_waiting_for_a_slot) {
  fill_pool();
  each("max_active_runs: 1");
  step("b", "a", "pool: 'p'");
  step("c", "b", "on_parent: 'failure'");
  backfill_time(-10, "include_dependents: true");
  end("a");
  hold("b");
  EXPECT_EQ(outcome("b") + " " + outcome("c"), "SKIPPED NOT_NEEDED");
  ASSERT_EQ(owed(), "-10+1 missed");
  EXPECT_EQ(entries().at(0).reason(), store::LedgerRow::HELD);
  EXPECT_EQ(bench_.state("b").execution_count() + bench_.state("b").ledger_rows(), 0U);
  release("b");
  end("x");
  change_owed("action: FINISH", -10);
  pass_second();
  end("b");
  EXPECT_EQ(started(), "xab");
  EXPECT_EQ(owed(), "");
}

TEST_F(HeldStep, that_is_canceled_at_the_same_time_counts_as_canceled) {
  fill_pool();
  each();
  step("b", "a", "pool: 'p'");
  backfill_time(-10, "include_dependents: true");
  end("a");
  commit<store::CancelPipelineCommand>(state::Kind::CancelPipeline, root_text(0));
  hold("b");
  EXPECT_EQ(outcome("b"), "CANCELED");
}

}  // namespace
}  // namespace dkron::runner
