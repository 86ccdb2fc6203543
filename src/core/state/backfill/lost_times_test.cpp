// A scheduled time is done only if its work started, and a lost one runs again at most once.
#include "core/state/backfill/backfill_plan.h"
#include "core/state/backfill/backfill_rows.h"
#include "core/state/definitions/job_facts.h"
#include "core/state/runs/late_fixture.h"
#include "core/state/runs/lost_attempts.h"
#include "core/state/runs/run_history.h"
#include "core/state/views.h"
#include "owed.pb.h"
#include "reports.pb.h"

namespace dkron::state::testing_support {
namespace {

using store::LedgerRow;

class LostTimes : public LateFixture {
 protected:
  LostTimes() {
    job_.mutable_missed_runs()->set_window_ns(Duration(hours(1)).count());
    bench_.set_job(job_);
  }

  // What catch-up says of the time 10.
  std::string verdict() {
    const store::BackfillRequest request = request_for_time();
    const auto job = find_job(reader(), "a").value();
    const BackfillPlan plan =
        plan_backfill(reader(), job.value(), request, TimeZone::utc(), at(kStart + 9'000)).value();
    if (plan.times.empty()) return "done";
    return plan.uncertain_times.empty() ? "missed" : "unknown";
  }
  static store::BackfillRequest request_for_time() {
    store::BackfillRequest request;
    model::set_time(request.mutable_from(), at(kStart + 10));
    *request.mutable_to() = request.from();
    request.set_parallel(1);
    request.set_missed_only(true);
    request.set_include_may_have_run(true);
    return request;
  }
  ErrorCode start_catch_up() {
    store::StartBackfillCommand command;
    command.set_name("a");
    command.set_uid(uid());
    command.set_previous_id(backfill_id());
    *command.mutable_request() = request_for_time();
    *command.mutable_times() = encode_times({at(kStart + 10)});
    return bench_.apply(Kind::StartBackfill, command).code;
  }
  void launch_catch_up() {
    ASSERT_EQ(start_catch_up(), ErrorCode::Ok);
    store::BackfillRunCommand command;
    command.set_uid(uid());
    command.set_id(backfill_id());
    model::set_time(command.mutable_scheduled_at(), at(kStart + 10));
    command.set_group(group_ = group_at(++now_));
    add_targets(&command, {{"n1", 7}});
    ASSERT_EQ(bench_.apply(Kind::BackfillRun, command).code, ErrorCode::Ok);
  }
  std::uint64_t backfill_id() {
    return read_message<store::Backfill>(reader(), store::keys::backfill(uid())).value().id();
  }
  void lose() {
    launch(10);
    now_ = 100;
    end(End::Lost);
  }
  void prove() {
    group_ = group_at(10);
    end(End::NeverStarted);
  }
  // As the leader does for a turn. Returns whether a run was dispatched.
  bool take_turn() {
    const auto turns = list_messages<store::FollowUp>(reader(), "f/").value();
    if (turns.empty()) return false;
    store::DependentRunCommand command;
    command.set_name("a");
    command.set_parent_uid(uid());
    command.set_parent_group(turns[0].group());
    command.set_group(group_ = group_at(++now_));
    add_targets(&command, {{"n1", 7}});
    model::set_time(command.mutable_now(), at(kStart + now_));
    bench_.apply(Kind::DependentRun, command);
    return !bench_.changes_of<AttemptOpened>().empty();
  }
  // Of the time 10.
  std::string row() const {
    const std::vector<LedgerRow> rows = bench_.ledger("a");
    const LedgerRow& oldest = rows.at(rows.size() - 1);
    return LedgerRow::Outcome_Name(oldest.outcome()) + " " +
           LedgerRow::Reason_Name(oldest.reason());
  }

  store::JobDefinition job_ = job_named("a");
};

TEST_F(LateFixture, a_lost_attempt_keeps_its_id_when_it_turns_out_not_to_have_started) {
  bench_.set_job(job_named("a"));
  const auto attempt = [this] {
    return bench_.row<store::Execution>(store::keys::execution(uid(), group_, "n1", 1)).value();
  };
  launch(10);
  end(End::Lost);
  const std::string id = model::to_execution(attempt(), {}).id();
  now_ = 50;
  end(End::NeverStarted);
  EXPECT_TRUE(attempt().never_started());
  EXPECT_EQ(model::to_execution(attempt(), {}).id(), id);
}

TEST_F(LateFixture, the_id_of_a_lost_attempt_finds_its_real_result) {
  bench_.set_job(job_named("a"));
  const model::Job job = require_job(reader(), "a").value();
  launch(10);
  end(End::Lost);
  const std::string id = list_executions(reader(), job, 1).value().at(0).id();
  now_ = 50;
  end(End::Success);
  const auto found = find_execution(reader(), job, id).value();
  ASSERT_TRUE(found);
  EXPECT_TRUE(found->success);
  EXPECT_NE(found->id(), id);
  EXPECT_TRUE(find_execution(reader(), job, found->id()).value());
  EXPECT_FALSE(find_execution(reader(), job, id + "x").value());
}

TEST_F(LateFixture, a_run_that_ends_while_runs_are_listed_is_in_the_list) {
  bench_.set_job(job_named("a"));
  launch(10);
  bench_.store.after_next_scan([this] { end(End::Success); });
  EXPECT_EQ(list_runs(reader(), uid()).value().size(), 1U);
  EXPECT_EQ(bench_.state("a").success_count(), 1);
}

TEST_F(LostTimes, a_catch_up_run_that_gets_no_slot_leaves_the_time_missed) {
  job_.set_placement("sticky");
  bench_.set_job(job_);
  launch(10);
  drop();
  launch_catch_up();
  EXPECT_EQ(verdict(), "done") << "it is in progress";
  drop();
  EXPECT_EQ(verdict(), "missed");
  launch_catch_up();
  give_slot();
  end(End::Failure);
  EXPECT_EQ(verdict(), "done");
  launch_catch_up();
  drop();
  EXPECT_EQ(verdict(), "done") << "an earlier backfill has run it";
}

TEST_F(LostTimes, a_run_that_its_node_refuses_is_missed_unless_a_retry_starts) {
  job_.set_retries(1);
  bench_.set_job(job_);
  launch(10);
  end(End::NeverStarted);
  retry();
  end(End::NeverStarted, "n1", 2);
  EXPECT_EQ(verdict(), "missed");
  launch_catch_up();
  end(End::NeverStarted);
  retry();
  end(End::Failure, "n1", 2);
  EXPECT_EQ(verdict(), "done");
}

TEST_F(LostTimes, a_lost_run_may_have_run_even_without_its_executions) {
  lose();
  store::DeleteExecutionsCommand deletion;
  deletion.set_name("a");
  bench_.apply(Kind::DeleteExecutions, deletion);
  EXPECT_EQ(verdict(), "unknown");
  end(End::Failure);
  EXPECT_EQ(verdict(), "done");
  EXPECT_EQ(bench_.count(kLostAttemptRows), 0U);
}

TEST_F(LostTimes, a_lost_catch_up_run_may_have_run_and_is_not_started_again) {
  launch(10, {});
  launch_catch_up();
  end(End::Lost);
  EXPECT_EQ(verdict(), "unknown");
  end(End::NeverStarted);
  EXPECT_EQ(verdict(), "missed");
  EXPECT_FALSE(take_turn());
}

TEST_F(LostTimes, a_time_is_started_again_once_within_its_window) {
  lose();
  prove();
  prove();
  ASSERT_TRUE(take_turn());
  EXPECT_EQ(bench_.changes_of<AttemptOpened>()[0].scheduled_at, at(kStart + 10));
  EXPECT_EQ(row(), "LATE LOST");
  prove();
  EXPECT_FALSE(take_turn());
  EXPECT_EQ(verdict(), "done");
}

TEST_F(LostTimes, a_restart_that_is_lost_too_is_left_to_a_catch_up) {
  lose();
  prove();
  ASSERT_TRUE(take_turn());
  end(End::Lost);
  end(End::NeverStarted);
  EXPECT_FALSE(take_turn());
  EXPECT_EQ(verdict(), "missed");
}

TEST_F(LostTimes, every_attempt_needs_its_proof) {
  job_.set_retries(1);
  bench_.set_job(job_);
  lose();
  retry();
  prove();
  end(End::Lost, "n1", 2);
  EXPECT_EQ(verdict(), "unknown");
  end(End::NeverStarted, "n1", 2);
  EXPECT_TRUE(take_turn());
}

TEST_F(LostTimes, a_time_is_not_started_again_if_its_retry_ran) {
  job_.set_retries(1);
  bench_.set_job(job_);
  lose();
  retry();
  end(End::Failure, "n1", 2);
  prove();
  EXPECT_FALSE(take_turn());
  EXPECT_EQ(verdict(), "done");
}

TEST_F(LostTimes, the_policy_gives_the_reason_for_a_miss) {
  const auto outcome_with = [this](store::MissedRuns::Policy policy, Duration window) {
    store::DeleteJobCommand deletion;
    deletion.set_name("a");
    bench_.apply(Kind::DeleteJob, deletion);
    job_.mutable_missed_runs()->set_policy(policy);
    job_.mutable_missed_runs()->set_window_ns(window.count());
    bench_.set_job(job_);
    lose();
    launch(101);
    end(End::Success);
    prove();
    take_turn();
    return row() + " " + verdict();
  };
  EXPECT_EQ(outcome_with(store::MissedRuns::SKIP, hours(1)), "MISSED POLICY_SKIP missed");
  EXPECT_EQ(outcome_with(store::MissedRuns::ALL, minutes(1)), "MISSED OUTSIDE_WINDOW missed");
  EXPECT_EQ(outcome_with(store::MissedRuns::LATEST, hours(1)), "MISSED SUPERSEDED missed");
  EXPECT_EQ(outcome_with(store::MissedRuns::ALL, hours(1)), "LATE LOST done");
}

TEST_F(LostTimes, a_restart_waits_for_a_resume_and_then_asks_the_policy_again) {
  job_.clear_missed_runs();
  bench_.set_job(job_);
  launch(10);
  end(End::Lost);
  bench_.pause(11);
  prove();
  EXPECT_FALSE(take_turn());
  EXPECT_EQ(row(), "SKIPPED QUEUED");
  bench_.resume(now_ = 200);
  EXPECT_FALSE(take_turn());
  EXPECT_EQ(row(), "MISSED OUTSIDE_WINDOW");
  EXPECT_EQ(verdict(), "missed");
}

TEST_F(LostTimes, a_hold_skips_the_restart) {
  lose();
  store::HoldJobCommand hold;
  hold.set_name("a");
  hold.mutable_hold()->set_reason("maintenance");
  bench_.apply(Kind::HoldJob, hold);
  prove();
  EXPECT_FALSE(take_turn());
  EXPECT_EQ(row(), "SKIPPED HELD");
  EXPECT_EQ(verdict(), "missed");
}

TEST_F(LostTimes, a_restart_queues_behind_a_run_in_progress) {
  job_.set_concurrency("queue");
  job_.mutable_missed_runs()->set_policy(store::MissedRuns::ALL);
  bench_.set_job(job_);
  lose();
  store::ManualRunCommand manual;
  manual.set_name(job_.name());
  manual.set_group(group_at(101));
  manual.add_targets("n1");
  ASSERT_EQ(bench_.apply(Kind::ManualRun, manual).code, ErrorCode::Ok);
  prove();
  EXPECT_FALSE(take_turn());
  group_ = group_at(101);
  end(End::Success);
  EXPECT_TRUE(take_turn());
}

TEST_F(LostTimes, a_restart_is_not_skipped_for_its_wait_behind_a_run) {
  job_.set_concurrency("queue");
  job_.mutable_missed_runs()->set_policy(store::MissedRuns::SKIP);
  bench_.set_job(job_);
  launch(10);
  end(End::Lost);
  store::ManualRunCommand manual;
  manual.set_name(job_.name());
  manual.set_group(group_at(11));
  manual.add_targets("n1");
  ASSERT_EQ(bench_.apply(Kind::ManualRun, manual).code, ErrorCode::Ok);
  prove();
  EXPECT_FALSE(take_turn());
  group_ = group_at(11);
  now_ = 600;
  end(End::Success);
  EXPECT_TRUE(take_turn());
}

TEST_F(LostTimes, a_queue_leaves_the_time_to_a_catch_up_once_a_later_one_has_started) {
  job_.set_concurrency("queue");
  job_.mutable_missed_runs()->set_policy(store::MissedRuns::ALL);
  bench_.set_job(job_);
  lose();
  launch(101);
  prove();
  EXPECT_EQ(row(), "MISSED SUPERSEDED");
  EXPECT_EQ(verdict(), "missed");
}

TEST_F(LostTimes, a_catch_up_that_has_not_launched_yet_prevents_the_restart) {
  lose();
  ASSERT_EQ(start_catch_up(), ErrorCode::Ok);
  prove();
  EXPECT_FALSE(take_turn());
  EXPECT_EQ(row(), "LAUNCHED NONE");
}

TEST_F(LostTimes, a_finished_catch_up_prevents_the_restart) {
  lose();
  launch_catch_up();
  end(End::Success);
  prove();
  EXPECT_FALSE(take_turn());
  EXPECT_EQ(verdict(), "done");
}

TEST_F(LostTimes, a_catch_up_that_was_planned_before_the_restart_is_refused) {
  lose();
  prove();
  EXPECT_EQ(start_catch_up(), ErrorCode::Conflict);
  ASSERT_TRUE(take_turn());
  EXPECT_EQ(start_catch_up(), ErrorCode::Conflict);
}

TEST_F(LostTimes, a_replay_during_a_pause_takes_the_place_of_the_restart) {
  lose();
  bench_.pause(now_);
  prove();
  store::ManualRunCommand replay;
  replay.set_name("a");
  replay.set_group(group_at(++now_));
  replay.add_targets("n2");
  replay.set_repeats("1-n1");
  model::set_time(replay.mutable_scheduled_at(), at(kStart + 10));
  ASSERT_EQ(bench_.apply(Kind::ManualRun, replay).code, ErrorCode::Ok);
  bench_.resume(now_);
  EXPECT_FALSE(take_turn());
  EXPECT_EQ(row(), "SKIPPED LOST");
  EXPECT_EQ(verdict(), "done");
}

TEST_F(LostTimes, a_canceled_run_is_not_started_again) {
  job_.set_retries(1);
  bench_.set_job(job_);
  lose();
  cancel();
  prove();
  EXPECT_FALSE(take_turn());
  EXPECT_EQ(verdict(), "missed");
}

TEST_F(LostTimes, a_time_that_is_dismissed_as_owed_work_is_not_started_again) {
  lose();
  store::ChangeOwedCommand dismissal;
  dismissal.set_uid(uid());
  dismissal.set_action(store::ChangeOwedCommand::DISMISS);
  dismissal.add_ranges()->set_last(INT64_MAX);
  ASSERT_EQ(bench_.apply(Kind::ChangeOwed, dismissal).code, ErrorCode::Ok);
  ASSERT_FALSE(bench_.state("a").has_owed());
  prove();
  EXPECT_FALSE(take_turn());
  EXPECT_FALSE(bench_.state("a").has_owed());
  EXPECT_EQ(verdict(), "done") << "a catch-up leaves it out";
}

TEST_F(LostTimes, a_time_that_a_catch_up_has_dismissed_is_not_owed_when_it_is_too_late) {
  lose();
  store::DismissTimesCommand command;
  command.set_uid(uid());
  auto& dismissal = *command.add_dismissals();
  model::set_time(dismissal.mutable_first(), at(kStart + 10));
  *dismissal.mutable_last() = dismissal.first();
  ASSERT_EQ(bench_.apply(Kind::DismissTimes, command).code, ErrorCode::Ok);
  now_ = 8'000;
  prove();
  EXPECT_THAT(bench_.changes_of<InstantsSkipped>(), testing::IsEmpty());
  EXPECT_FALSE(bench_.state("a").has_owed());
}

TEST_F(LostTimes, a_changed_schedule_prevents_the_restart) {
  lose();
  store::SetJobCommand edit;
  *edit.mutable_definition() = job_;
  edit.mutable_definition()->set_schedule("@every 2s");
  model::set_time(edit.mutable_now(), at(kStart + now_));
  bench_.apply(Kind::SetJob, edit);
  prove();
  EXPECT_FALSE(take_turn());
  EXPECT_EQ(row(), "MISSED EDITED");
}

TEST_F(LostTimes, a_proof_does_not_count_after_a_recovery) {
  lose();
  store::RecordRecoveryCommand recovery;
  recovery.mutable_recovery()->set_epoch(1);
  model::set_time(recovery.mutable_recovery()->mutable_at(), at(kStart + now_));
  bench_.apply(Kind::RecordRecovery, recovery);
  prove();
  EXPECT_FALSE(take_turn());
  EXPECT_EQ(verdict(), "unknown");
}

TEST_F(LostTimes, a_proof_does_not_count_against_a_reported_start) {
  launch(10);
  store::StartedCommand started;
  started.set_uid(uid());
  started.set_group(group_);
  started.set_node("n1");
  started.set_attempt(1);
  model::set_time(started.mutable_started_at(), at(kStart + 10));
  bench_.apply(Kind::Started, started);
  end(End::Lost);
  prove();
  EXPECT_FALSE(take_turn());
  EXPECT_EQ(verdict(), "unknown");
}

TEST_F(LostTimes, a_reopened_run_has_started) {
  lose();
  store::ReopenRunsCommand reopen;
  reopen.set_node("n1");
  auto* attempt = reopen.add_attempts();
  attempt->set_uid(uid());
  attempt->set_group(group_);
  attempt->set_attempt(1);
  bench_.apply(Kind::ReopenRuns, reopen);
  end(End::Lost);
  prove();
  EXPECT_FALSE(take_turn());
  EXPECT_EQ(verdict(), "done");
}

TEST_F(LostTimes, an_ephemeral_timer_can_be_caught_up) {
  job_.set_schedule("@at " + format_rfc3339(at(kStart + 10)));
  job_.set_ephemeral(true);
  bench_.set_job(job_);
  lose();
  EXPECT_EQ(verdict(), "unknown");
  launch_catch_up();
  end(End::Success);
  // The leader then deletes it.
  EXPECT_TRUE(is_spent(bench_.definition("a"), bench_.state("a")));
  EXPECT_FALSE(bench_.state("a").has_owed());
}

}  // namespace
}  // namespace dkron::state::testing_support
