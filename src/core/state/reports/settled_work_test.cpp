// No step starts twice because the old servers, or a user since the recovery, have dealt with it.
#include "core/state/backfill/backfill_plan.h"
#include "core/state/reports/pipeline_fixture.h"
#include "core/state/runs/node_reports.h"

namespace dkron::state::testing_support {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

TEST_F(ReportedPipelines, a_step_that_was_to_start_at_a_takeover_is_owed_instead) {
  run_events(0, 2);
  cut();
  take_over();
  bench_.resume(30);
  now_ = 30;
  start_step("b");
  EXPECT_EQ(bench_.state("b").open_groups(), 0U);
  EXPECT_THAT(owed_steps(), ElementsAre("b may_have_run"));
  EXPECT_TRUE(pipeline().is_uncertain(2).value());
  report_all();
  EXPECT_THAT(owed_steps(), ElementsAre("b missed"));
  finish_owed(10);
  run_events(2, 6);
  EXPECT_THAT(owed(), IsEmpty());
}

TEST_F(ReportedPipelines, it_starts_if_a_quorum_has_reported_before_the_resume) {
  run_events(0, 2);
  cut();
  take_over();
  report_all();
  bench_.resume(30);
  now_ = 30;
  run_events(2, 6);
  EXPECT_TRUE(has_succeeded(pipeline().run()));
}

TEST_F(ReportedPipelines, or_if_its_parent_was_still_running_on_a_node_that_survived) {
  run_events(0, 1);
  cut();
  take_over();
  bench_.resume(30);
  now_ = 30;
  run_events(1, 6);
  EXPECT_TRUE(has_succeeded(pipeline().run()));
}

TEST_F(ReportedPipelines, but_not_if_that_result_may_have_reached_the_old_leader_first) {
  run_events(0, 1);
  cut();
  take_over();
  bench_.resume(30);
  store::DoneCommand done = bench_.done_of("a", 20, true);
  done.set_group(group_at(10));
  model::set_time(done.mutable_now(), at(kStart + 40));
  ASSERT_EQ(bench_.apply(Kind::Done, done).code, ErrorCode::Ok);
  now_ = 40;
  start_step("b");
  EXPECT_THAT(owed_steps(), ElementsAre("b may_have_run"));
}

TEST_F(ReportedPipelines, a_cleanup_starts_below_a_step_that_was_not_needed_here) {
  store::JobDefinition rollback = job_named("rollback", "b");
  rollback.set_on_parent("failure");
  bench_.set_job(rollback);
  store::JobDefinition cleanup = job_named("cleanup", "rollback");
  cleanup.set_on_parent("finally");
  bench_.set_job(cleanup);
  run_events(0, 1);
  cut();
  take_over();
  bench_.resume(30);
  now_ = 30;
  run_events(1, 6);
  start_step("cleanup");
  EXPECT_EQ(bench_.state("cleanup").open_groups(), 1U);
}

TEST_F(ReportedPipelines, a_mark_lets_no_step_of_another_branch_start) {
  bench_.set_job(job_named("side", "a"));
  store::JobDefinition rollback = job_named("rollback", "b");
  rollback.set_on_parent("failure");
  bench_.set_job(rollback);
  run_events(0, 3);
  const std::int64_t lost_run = group_;
  cut();
  take_over();
  bench_.resume(30);
  now_ = 30;
  start_step("side");
  store::ResumePipelineCommand mark;
  *mark.mutable_root() = pipeline_root(uid(), group_at(10));
  mark.mutable_request()->set_marked_step("side");
  submit(Kind::ResumePipeline, mark);
  lose_step("b", lost_run);
  start_step("rollback");
  EXPECT_EQ(bench_.state("rollback").open_groups(), 0U);
}

TEST_F(ReportedPipelines, its_late_report_settles_it) {
  run_events(0, 2);
  cut();
  run_events(2, 6);
  take_over();
  bench_.resume(30);
  now_ = 30;
  start_step("b");
  report();
  EXPECT_THAT(owed(), IsEmpty());
  EXPECT_TRUE(has_succeeded(pipeline().run()));
}

TEST_F(ReportedPipelines, the_rollback_of_a_step_in_the_lost_region_does_not_start) {
  add_rollback();
  launch(10);
  cut();
  end_step("a");
  take_over();
  bench_.resume(30);
  now_ = 30;
  end(End::Lost);
  start_step("rollback");
  EXPECT_EQ(bench_.state("rollback").open_groups(), 0U);
  EXPECT_THAT(owed_steps(), ElementsAre("a may_have_run"));
  report_all();
  EXPECT_THAT(owed_steps(), ElementsAre("b missed"));
  EXPECT_EQ(pipeline().phase(*pipeline().graph().find("rollback")), StepPhase::NotNeeded);
}

TEST_F(ReportedPipelines, a_mark_of_that_step_clears_its_rollback_and_what_follows_that) {
  add_rollback();
  bench_.set_job(job_named("apology", "rollback"));
  launch(10);
  cut();
  take_over();
  bench_.resume(30);
  now_ = 30;
  end(End::Lost);
  start_step("rollback");
  for (const char* step : {"a", "b", "c"}) mark_step(step);
  EXPECT_THAT(owed(), IsEmpty());
  EXPECT_TRUE(has_succeeded(pipeline().run()));
}

TEST_F(ReportedPipelines, a_time_that_was_missed_before_a_recovery_may_have_run_until_the_reports) {
  cut();
  take_over("east");
  bench_.resume(30);
  lose_record(10, 10, store::LedgerRow::OUTSIDE_WINDOW);
  lose_record(40, 40, store::LedgerRow::OUTSIDE_WINDOW);
  const auto count_unconfirmed = [this](std::int64_t second) {
    store::BackfillRequest request;
    model::set_time(request.mutable_from(), at(kStart + second));
    model::set_time(request.mutable_to(), at(kStart + second));
    request.set_parallel(1);
    request.set_missed_only(true);
    const auto job = find_job(reader(), uid()).value();
    return plan_backfill(reader(), *job, request, TimeZone::utc(), at(kStart + 50))->unconfirmed;
  };
  EXPECT_THAT(owed_steps(), ElementsAre(" may_have_run", " missed"));
  EXPECT_EQ(count_unconfirmed(10), 1U);
  EXPECT_EQ(count_unconfirmed(40), 0U);
  report_all();
  EXPECT_THAT(owed_steps(), testing::Each(" missed"));
  EXPECT_EQ(count_unconfirmed(10), 0U);
}

class BlockedByLostParent : public ReportedPipelines {
 protected:
  BlockedByLostParent() {
    run_events(0, 3);
    const std::int64_t lost_run = group_;
    cut();
    run_events(3, 6);
    take_over();
    bench_.resume(30);
    lose_step("b", lost_run);
  }
};

TEST_F(BlockedByLostParent, the_step_is_not_missed_once_it_is_reported) {
  report();
  EXPECT_TRUE(has_succeeded(pipeline().run()));
  const store::JobState job = bench_.state("c");
  ASSERT_TRUE(job.has_last_missed());
  EXPECT_EQ(model::get_time(job.settled_missed()), model::get_time(job.last_missed()));
}

TEST_F(BlockedByLostParent, nor_if_it_is_reported_before_that_parent) {
  report_journal({step_in_journal("c")});
  report();
  EXPECT_TRUE(has_succeeded(pipeline().run()));
  EXPECT_FALSE(bench_.state("c").has_last_missed());
}

class ReportedBackfills : public ReportedPipelines {
 protected:
  // Only the old site knows the backfill, whose first time is in progress.
  ReportedBackfills() {
    run_events(0, 6);
    cut();
    start_backfill({});
    store::BackfillRunCommand command;
    command.set_uid(uid());
    command.set_id(find_backfill(reader(), uid()).value().value().id());
    model::set_time(command.mutable_scheduled_at(), at(kStart - 40));
    command.set_group(group_at(13));
    command.add_targets("n1");
    command.add_journals(7);
    EXPECT_EQ(bench_.apply(Kind::BackfillRun, command).code, ErrorCode::Ok);
    take_over();
  }
  void recover_again() {
    store::RecordRecoveryCommand record;
    store::Recovery& recovery = *record.mutable_recovery();
    recovery.set_node("west");
    recovery.set_old_epoch(1);
    recovery.set_epoch(2);
    recovery.set_kept_index(1'000'000);
    model::set_time(recovery.mutable_at(), at(kStart + 20));
    ASSERT_EQ(bench_.apply(Kind::RecordRecovery, record).code, ErrorCode::Ok);
  }
  std::uint64_t count_owed() {
    std::uint64_t count = 0;
    for (const OwedEntry& entry : owed()) count += entry.count();
    return count;
  }
};

TEST_F(ReportedBackfills, a_time_in_progress_is_owed_with_those_that_remain) {
  report_all();
  EXPECT_EQ(count_owed(), 4U);
  EXPECT_THAT(owed_steps(), testing::Each(" may_have_run"));
}

TEST_F(ReportedBackfills, also_after_a_second_recovery) {
  recover_again();
  report();
  EXPECT_EQ(count_owed(), 4U);
}

TEST_F(ReportedBackfills, a_second_recovery_does_not_revive_dismissed_times) {
  report();
  store::ChangeOwedCommand dismissal;
  dismissal.set_uid(uid());
  dismissal.set_action(store::ChangeOwedCommand::DISMISS);
  dismissal.add_ranges()->set_last(INT64_MAX - 1);
  submit(Kind::ChangeOwed, dismissal);
  ASSERT_EQ(count_owed(), 0U);
  recover_again();
  report("e2");
  EXPECT_EQ(count_owed(), 0U);
}

TEST_F(ReportedPipelines, a_returning_node_continues_a_time_that_is_still_owed) {
  cut();
  take_over();
  lose_record(10, 10);
  bench_.resume(30);
  EXPECT_EQ(recall("a", 10), ErrorCode::Ok);
}

TEST_F(ReportedPipelines, but_not_one_that_was_finished_since) {
  cut();
  take_over();
  lose_record(10, 10);
  bench_.resume(30);
  finish_owed(10);
  EXPECT_EQ(recall("a", 10), ErrorCode::Conflict);
  EXPECT_EQ(recall("b", 11), ErrorCode::Conflict);
}

TEST_F(ReportedPipelines, nor_one_that_was_marked_since) {
  cut();
  take_over();
  lose_record(10, 10);
  bench_.resume(30);
  mark_time();
  EXPECT_EQ(recall("a", 10), ErrorCode::Conflict);
  EXPECT_EQ(recall("b", 11), ErrorCode::Conflict);
}

TEST_F(ReportedPipelines, nor_one_that_was_dismissed_since) {
  cut();
  take_over();
  lose_record(10, 10);
  bench_.resume(30);
  ASSERT_EQ(dismiss(10, 10), 1U);
  EXPECT_EQ(recall("a", 10), ErrorCode::Conflict);
}

TEST_F(ReportedPipelines, an_earlier_time_that_was_finished_does_not_part_a_step_from_its_root) {
  cut();
  take_over();
  lose_record(5, 5);
  bench_.resume(30);
  finish_owed(5);
  const auto commands = plan_recall(reader(), {recall_of("a", 10), recall_of("b", 11)}).value();
  for (const raft::Command& command : commands) bench_.apply(command);
  EXPECT_EQ(bench_.state("b").open_groups(), 1U);
}

TEST_F(ReportedPipelines, a_run_that_the_old_site_began_in_the_pause_starts_no_step_here) {
  cut();
  take_over();
  lose_record(20, 20);
  bench_.resume(30);
  ASSERT_EQ(recall("a", 20), ErrorCode::Ok);
  store::DoneCommand done = bench_.done_of("a", 20, true);
  done.set_group(group_at(20));
  model::set_time(done.mutable_now(), at(kStart + 40));
  ASSERT_EQ(bench_.apply(Kind::Done, done).code, ErrorCode::Ok);
  now_ = 40;
  start_step("b");
  EXPECT_THAT(owed_steps(), ElementsAre("b may_have_run"));
}

TEST_F(ReportedPipelines, a_resume_repeats_the_cleanup_below_a_rollback_that_has_succeeded) {
  add_rollback();
  store::JobDefinition cleanup = job_named("cleanup", "rollback");
  cleanup.set_on_parent("finally");
  bench_.set_job(cleanup);
  launch(10);
  end_step("a", false);
  for (const char* step : {"rollback", "cleanup"}) {
    start_step(step);
    end_step(step);
  }
  cut();
  take_over();
  bench_.resume(30);
  now_ = 30;
  finish_owed(10);
  for (const char* step : {"a", "b", "c"}) {
    start_step(step);
    end_step(step);
  }
  start_step("cleanup");
  EXPECT_EQ(bench_.state("cleanup").open_groups(), 1U);
}

TEST_F(ReportedPipelines, a_returning_node_does_not_continue_a_step_that_has_run_here_since) {
  run_events(0, 2);
  cut();
  take_over();
  bench_.resume(30);
  now_ = 30;
  start_step("b");
  finish_owed(10);
  run_events(2, 4);
  EXPECT_EQ(recall("b", 11), ErrorCode::Conflict);
}

class WaitingCatchUp : public ReportFixture {
 protected:
  WaitingCatchUp() {
    cut();
    take_over();
    lose_record(10, 13);
    store::StartBackfillCommand command;
    command.set_uid(uid());
    command.mutable_request()->set_parallel(1);
    command.mutable_request()->set_missed_only(true);
    command.mutable_request()->set_include_may_have_run(true);
    *command.mutable_times() =
        encode_times({at(kStart + 10), at(kStart + 11), at(kStart + 12), at(kStart + 13)});
    EXPECT_EQ(bench_.apply(Kind::StartBackfill, command).code, ErrorCode::Ok);
  }
  std::vector<Instant> pending() { return read_backfill_times(reader(), uid()).value(); }
};

TEST_F(WaitingCatchUp, leaves_out_a_time_that_is_dismissed) {
  ASSERT_EQ(dismiss(11, 12), 2U);
  EXPECT_THAT(pending(), ElementsAre(at(kStart + 10), at(kStart + 13)));
}

TEST_F(WaitingCatchUp, leaves_out_a_time_whose_run_is_reported) {
  report_journal({success_at(11)});
  EXPECT_THAT(pending(), ElementsAre(at(kStart + 10), at(kStart + 12), at(kStart + 13)));
}

// Only the step b ran on a node that has survived, and this cluster has never heard of its root.
class StepWithoutRoot : public ReportedPipelines {
 protected:
  void recall_after(int events) {
    cut();
    run_events(0, 3);
    const std::int64_t run = group_;
    run_events(3, events);
    take_over("east");
    store::RecallRunCommand command = recall_of("b", 0);
    command.set_group(group_ = run);
    ASSERT_EQ(bench_.apply(Kind::RecallRun, command).code, ErrorCode::Ok);
  }
  // Its root was a manual run, because no time was due.
  void recall_step_before_next_time() {
    store::RecallRunCommand command = recall_of("b", 0);
    const Instant manual_run = model::get_time(bench_.state("a").next()) - milliseconds(1);
    command.mutable_root()->set_group(manual_run.unix_nanos());
    command.set_group(group_ = group_at(20));
    ASSERT_EQ(bench_.apply(Kind::RecallRun, command).code, ErrorCode::Ok);
  }
};

TEST_F(StepWithoutRoot, starts_no_child_and_counts_once_the_root_is_reported) {
  recall_after(6);
  end_step("b");
  EXPECT_THAT(triggered(), IsEmpty());
  report();
  EXPECT_THAT(triggered(), IsEmpty());
  EXPECT_TRUE(has_succeeded(pipeline().run()));
  EXPECT_THAT(owed(), IsEmpty());
}

TEST_F(StepWithoutRoot, also_if_the_report_brings_its_result) {
  recall_after(6);
  report();
  EXPECT_THAT(triggered(), IsEmpty());
  EXPECT_TRUE(has_succeeded(pipeline().run()));
}

TEST_F(StepWithoutRoot, leaves_its_child_owed_with_its_values_if_it_ends_after_the_report) {
  recall_after(3);
  report_all();
  end_step("b");
  EXPECT_THAT(triggered(), IsEmpty());
  EXPECT_THAT(owed_steps(), ElementsAre("c missed"));
  EXPECT_EQ(pipeline().step(1)->values().size(), 1U);
}

TEST_F(StepWithoutRoot, counts_if_a_returning_node_continues_its_root) {
  recall_after(3);
  end_step("b");
  ASSERT_EQ(recall("a", 10), ErrorCode::Ok);
  group_ = group_at(10);
  end_step("a");
  bench_.resume(now_ = 30);
  start_step("b");
  EXPECT_EQ(pipeline().phase(1), StepPhase::Succeeded);
  EXPECT_EQ(pipeline().step(1)->values().size(), 1U);
  EXPECT_THAT(triggered(), IsEmpty());
  EXPECT_THAT(owed_steps(), ElementsAre(testing::StartsWith("c ")));
}

TEST_F(StepWithoutRoot, makes_its_child_need_attention_if_the_root_was_not_due) {
  launch(5);
  end_step("a");
  run_events(2, 6);
  recall_step_before_next_time();
  end_step("b");
  EXPECT_TRUE(bench_.state("c").has_last_missed());
}

TEST_F(StepWithoutRoot, makes_its_child_need_attention_although_the_root_owes_another_time) {
  launch(5);
  end_step("a", false);
  ASSERT_EQ(owed().size(), 1U);
  recall_step_before_next_time();
  end_step("b");
  EXPECT_EQ(bench_.ledger("c").front().reason(), store::LedgerRow::PARENT_LOST);
}

TEST_F(StepWithoutRoot, leaves_its_child_to_a_time_of_the_root_that_may_have_run) {
  lose_record(10, 10);
  ASSERT_EQ(owed().size(), 1U);
  recall_step_before_next_time();
  end_step("b");
  EXPECT_FALSE(bench_.state("c").has_last_missed());
  EXPECT_EQ(owed().size(), 1U);
}

TEST_F(StepWithoutRoot, keeps_its_result_and_values_for_a_report_that_does_not_have_them) {
  recall_after(3);
  end_step("b");
  report_all();
  EXPECT_THAT(owed_steps(), ElementsAre(testing::StartsWith("c ")));
  EXPECT_EQ(pipeline().step(1)->values().size(), 1U);
}

TEST_F(StepWithoutRoot, is_not_repeated_while_it_runs) {
  recall_after(3);
  report();
  bench_.resume(30);
  ResumeRequest consent;
  consent.set_include_may_have_run(true);
  const auto plan = plan_resume(reader(), pipeline().run(), later_, consent).value();
  EXPECT_THAT(plan.jobs, IsEmpty());
  EXPECT_THAT(plan.stopped, testing::Contains(testing::Pair("b", testing::HasSubstr("progress"))));
}

TEST_F(StepWithoutRoot, makes_its_child_need_attention_if_no_time_stands_for_the_root) {
  job_.set_schedule("@manually");
  bench_.set_job(job_);
  ASSERT_EQ(recall("b", 11), ErrorCode::Ok);
  group_ = group_at(11);
  end_step("b");
  EXPECT_TRUE(bench_.state("c").has_last_missed());
}

TEST_F(StepWithoutRoot, shows_that_its_child_may_not_have_run) {
  ASSERT_EQ(recall("b", 11), ErrorCode::Ok);
  group_ = group_at(11);
  end_step("b");
  EXPECT_THAT(triggered(), IsEmpty());
  const auto skips = bench_.changes_of<InstantsSkipped>();
  ASSERT_EQ(skips.size(), 1U);
  EXPECT_EQ(skips[0].job_name, "c");
}

TEST_F(ReportedPipelines, a_time_that_may_have_run_is_marked_step_by_step) {
  cut();
  take_over();
  lose_record(10, 10);
  bench_.resume(30);
  mark_time();
  EXPECT_THAT(owed_steps(), ElementsAre("b may_have_run"));
  mark_step("b");
  EXPECT_THAT(owed_steps(), ElementsAre("c may_have_run"));
  EXPECT_THAT(triggered(), IsEmpty());
  finish_owed(10);
  EXPECT_THAT(triggered(), ElementsAre("c"));
}

TEST_F(ReportedPipelines, so_is_a_failure_that_the_old_site_may_have_resumed) {
  run_events(0, 1);
  end_step("a", false);
  cut();
  take_over();
  bench_.resume(30);
  mark_step("a");
  EXPECT_THAT(owed_steps(), ElementsAre("b may_have_run"));
  mark_step("b");
  EXPECT_THAT(owed_steps(), ElementsAre("c may_have_run"));
  EXPECT_THAT(triggered(), IsEmpty());
}

}  // namespace
}  // namespace dkron::state::testing_support
