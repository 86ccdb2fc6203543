// What the runs of the old servers change in pipeline runs and in the list of owed work.
#include "core/state/backfill/backfill_rows.h"
#include "core/state/history/run_search.h"
#include "core/state/owed/finish_plan.h"
#include "core/state/pipelines/pipeline.h"
#include "core/state/reports/report_fixture.h"
#include "core/state/runs/node_reports.h"

namespace dkron::state::testing_support {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

// The pipeline is a, b, c. Each step passes on its own name as a value.
class ReportedPipelines : public ReportFixture {
 protected:
  ReportedPipelines() {
    job_.set_must_succeed("each");
    bench_.set_job(job_);
    bench_.set_job(job_named("b", "a"));
    bench_.set_job(job_named("c", "b"));
  }

  void add_rollback() {
    store::JobDefinition rollback = job_named("rollback", "a");
    rollback.set_on_parent("failure");
    bench_.set_job(rollback);
  }
  std::vector<std::string> triggered() {
    std::vector<std::string> jobs;
    const auto rows = list_messages<store::FollowUp>(reader(), "f/").value();
    for (const auto& row : rows)
      jobs.insert(jobs.end(), row.children().begin(), row.children().end());
    return jobs;
  }
  void start_step(const std::string& job) {
    const auto rows = list_messages<store::FollowUp>(reader(), "f/").value();
    const auto row = std::ranges::find_if(
        rows, [&job](const auto& one) { return std::ranges::count(one.children(), job) > 0; });
    ASSERT_NE(row, rows.end()) << job;
    store::DependentRunCommand command;
    command.set_parent_uid(row->uid());
    command.set_parent_group(row->group());
    command.set_name(job);
    command.set_group(group_ = group_at(++now_));
    command.add_targets("n1");
    command.add_journals(7);
    model::set_time(command.mutable_now(), at(kStart + now_));
    ASSERT_EQ(bench_.apply(Kind::DependentRun, command).code, ErrorCode::Ok);
  }
  void end_step(const std::string& job, bool is_success = true) {
    store::DoneCommand done = bench_.done_of(job, now_, is_success);
    done.set_group(group_);
    if (is_success && job != "c") (*done.mutable_values())[job] = job;
    ASSERT_EQ(bench_.apply(Kind::Done, done).code, ErrorCode::Ok);
  }
  void lose_step(const std::string& job, std::int64_t group) {
    store::DoneCommand lost = bench_.done_of(job, 16, false);
    lost.set_group(group);
    lost.set_lost(true);
    ASSERT_EQ(bench_.apply(Kind::Done, lost).code, ErrorCode::Ok);
  }
  model::KnownRun step_in_journal(const std::string& job) {
    model::KnownRun run = success_at(job[0] - 'a' + 10);
    run.key.uid = bench_.definition(job).uid();
    run.job = checksum64(job);
    run.has_values = job != "c";
    run.origin = {model::RunOrigin::Cause::Parent, 1, uid(), group_at(10)};
    if (job == "a") run.origin = {model::RunOrigin::Cause::Schedule, 1, 0, 0};
    return run;
  }
  // The events of one pipeline run are numbered from 0 to 5.
  void run_events(int first, int end) {
    for (int event = first; event < end; ++event) {
      const std::string job(1, static_cast<char>('a' + event / 2));
      if (event % 2 == 1) {
        end_step(job);
      } else {
        event == 0 ? launch(10) : start_step(job);
      }
    }
  }
  void report_all() {
    report("e1");
    report("e2");
  }
  std::vector<OwedEntry> owed() {
    return list_messages<OwedEntry>(reader(), owed_rows_of(uid())).value();
  }
  std::vector<std::string> owed_steps() {
    std::vector<std::string> lines;
    for (const OwedEntry& entry : owed())
      lines.push_back(entry.step() + " " + std::string(cause_name(entry)));
    return lines;
  }
  Pipeline pipeline() {
    return Pipeline::find(reader(), pipeline_root(uid(), group_at(10))).value().value();
  }
  void finish_owed(std::int64_t second) {
    store::ChangeOwedCommand request;
    request.set_uid(uid());
    request.add_ranges()->set_last(INT64_MAX - 1);
    request.set_include_may_have_run(true);
    submit(Kind::ChangeOwed, request);
    store::FinishOwedCommand finish;
    finish.set_uid(uid());
    finish.set_time(group_at(second));
    finish.set_group(group_at(100));
    finish.add_targets("n1");
    model::set_time(finish.mutable_now(), at(kStart + 100));
    ASSERT_EQ(bench_.apply(Kind::FinishOwed, finish).code, ErrorCode::Ok);
  }
  void mark_step(const std::string& job) {
    store::ResumePipelineCommand command;
    *command.mutable_root() = pipeline_root(uid(), owed().front().pipeline_run());
    command.set_revision(find_pipeline(reader(), command.root()).value()->revision());
    command.mutable_request()->set_marked_step(job);
    command.mutable_request()->set_doubts_blocked_steps(true);
    submit(Kind::ResumePipeline, command);
  }
  store::RecallRunCommand recall_of(const std::string& job, std::int64_t second) {
    store::RecallRunCommand command;
    command.set_uid(bench_.definition(job).uid());
    command.set_group(group_at(second));
    if (job == "a") model::set_time(command.mutable_scheduled_at(), at(kStart + second));
    if (job != "a") *command.mutable_root() = pipeline_root(uid(), group_at(10));
    command.add_attempts()->set_node("n1");
    command.mutable_attempts(0)->set_attempt(1);
    model::set_time(command.mutable_now(), later_);
    return command;
  }
  ErrorCode recall(const std::string& job, std::int64_t second) {
    return bench_.apply(Kind::RecallRun, recall_of(job, second)).code;
  }
  void mark_time() {
    store::MarkTimeCommand mark;
    mark.set_uid(uid());
    mark.set_time(group_at(10));
    mark.set_reason("it has run");
    mark.set_doubts_steps(true);
    submit(Kind::MarkTime, mark);
  }
  void start_backfill(const store::BackfillRequest& request) {
    store::StartBackfillCommand command;
    command.set_uid(uid());
    *command.mutable_request() = request;
    command.mutable_request()->set_parallel(1);
    *command.mutable_times() =
        encode_times({at(kStart - 40), at(kStart - 30), at(kStart - 20), at(kStart - 5)});
    ASSERT_EQ(bench_.apply(Kind::StartBackfill, command).code, ErrorCode::Ok);
  }
};

// The standby has the first events, and the old site a few more.
class ReportedEvents : public ReportedPipelines,
                       public testing::WithParamInterface<std::tuple<int, int, bool>> {};

TEST_P(ReportedEvents, each_step_has_succeeded_or_is_still_to_run_with_its_values) {
  const auto [kept, more, is_lost_first] = GetParam();
  const int last = std::min(kept + more, 6);
  run_events(0, kept);
  cut();
  const std::int64_t open_group = group_;
  run_events(kept, last);
  take_over();
  if (is_lost_first && kept % 2 == 1) lose_step({static_cast<char>('a' + kept / 2)}, open_group);
  report_all();
  if (last == 1) {
    EXPECT_THAT(owed_steps(), ElementsAre(" may_have_run"));
    return;
  }
  const Pipeline run = pipeline();
  const auto succeeded = static_cast<StepId>(last / 2);
  for (StepId id = 0; id < 3; ++id) {
    EXPECT_EQ(run.phase(id) == StepPhase::Succeeded, id < succeeded) << id;
    EXPECT_EQ(run.step(id)->values().size(), id < std::min(succeeded, 2U) ? 1U : 0U) << id;
  }
  const std::string next(1, static_cast<char>('a' + succeeded));
  if (last == 6) {
    EXPECT_THAT(owed(), IsEmpty());
    EXPECT_THAT(triggered(), IsEmpty());
    EXPECT_EQ(bench_.state("a").pipelines().failed_run(), 0);
    EXPECT_EQ(bench_.state("c").blocked_by(), "");
  } else if (is_running(run.run())) {
    EXPECT_THAT(triggered(), ElementsAre(next));
  } else {
    EXPECT_THAT(owed_steps(), ElementsAre(next + (last % 2 == 1 ? " may_have_run" : " missed")));
  }
}

INSTANTIATE_TEST_SUITE_P(All, ReportedEvents,
                         testing::Combine(testing::Range(0, 6), testing::Range(1, 7),
                                          testing::Bool()));

TEST_F(ReportedPipelines, a_child_may_have_run_until_a_quorum_has_reported) {
  cut();
  run_events(0, 2);
  take_over();
  report("e1");
  EXPECT_THAT(owed_steps(), ElementsAre("b may_have_run"));
  EXPECT_THAT(triggered(), IsEmpty());
  report("e2");
  lose_record(10, 10);
  EXPECT_THAT(owed_steps(), ElementsAre("b missed"));
  bench_.resume(30);
  finish_owed(10);
  EXPECT_THAT(triggered(), ElementsAre("b"));
}

TEST_F(ReportedPipelines, a_failure_that_the_old_site_has_resumed_is_no_longer_owed) {
  run_events(0, 3);
  end_step("b", false);
  cut();
  finish_owed(10);
  run_events(2, 6);
  take_over();
  EXPECT_THAT(owed_steps(), ElementsAre("b may_have_run"));
  report();
  EXPECT_THAT(owed(), IsEmpty());
  EXPECT_TRUE(has_succeeded(pipeline().run()));
}

TEST_F(ReportedPipelines, a_failure_that_nobody_has_touched_is_plainly_owed_again) {
  run_events(0, 3);
  end_step("b", false);
  cut();
  take_over();
  report_all();
  EXPECT_THAT(owed_steps(), ElementsAre("b failed"));
}

TEST_F(ReportedPipelines, a_mark_in_the_old_site_keeps_the_doubt) {
  lose_record(10, 10);
  cut();
  store::MarkTimeCommand mark;
  mark.set_uid(uid());
  mark.set_time(group_at(10));
  mark.set_reason("done by hand");
  submit(Kind::MarkTime, mark);
  take_over();
  report_all();
  EXPECT_THAT(owed_steps(), ElementsAre(" may_have_run"));
}

TEST_F(ReportedPipelines, a_reported_failure_stays_in_doubt_while_its_resume_may_be_running) {
  cut();
  run_events(0, 3);
  end_step("b", false);
  finish_owed(10);
  start_step("b");
  take_over();
  report_all();
  EXPECT_THAT(owed_steps(), ElementsAre("b may_have_run"));
}

TEST_F(ReportedPipelines, so_does_a_lost_step_that_turns_out_to_have_failed) {
  run_events(0, 3);
  cut();
  const std::int64_t lost_group = group_;
  end_step("b", false);
  finish_owed(10);
  start_step("b");
  take_over();
  lose_step("b", lost_group);
  report_all();
  EXPECT_THAT(owed_steps(), ElementsAre("b may_have_run"));
}

TEST_F(ReportedPipelines, a_reported_failure_is_plainly_owed_once_a_quorum_has_reported) {
  cut();
  run_events(0, 3);
  end_step("b", false);
  take_over();
  report("e1");
  EXPECT_THAT(owed_steps(), ElementsAre("b may_have_run"));
  report("e2");
  EXPECT_THAT(owed_steps(), ElementsAre("b failed"));
}

TEST_F(ReportedPipelines, a_fenced_server_adds_the_values_that_a_journal_lacked) {
  cut();
  run_events(0, 4);
  take_over();
  report_journal({step_in_journal("b")});
  report_journal({step_in_journal("a")});
  report_all();
  EXPECT_THAT(owed_steps(), ElementsAre("c missed"));
  EXPECT_EQ(pipeline().step(0)->values().size() + pipeline().step(1)->values().size(), 2U);
}

TEST_F(ReportedPipelines, a_failure_that_its_node_delivers_again_may_have_been_finished) {
  run_events(0, 3);
  cut();
  take_over();
  end_step("b", false);
  EXPECT_THAT(owed_steps(), ElementsAre("b may_have_run"));
  report_all();
  EXPECT_THAT(owed_steps(), ElementsAre("b failed"));
}

TEST_F(ReportedPipelines, a_step_that_both_sides_have_run_does_not_skip_a_later_trigger) {
  run_events(0, 2);
  cut();
  run_events(2, 4);
  take_over();
  bench_.resume(30);
  now_ = 30;
  start_step("b");
  finish_owed(10);
  run_events(2, 4);
  report();
  EXPECT_EQ(bench_.count("w/"), 0U);
}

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
  EXPECT_THAT(owed_steps(), ElementsAre(" may_have_run", " missed"));
  report_all();
  EXPECT_THAT(owed_steps(), testing::Each(" missed"));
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

TEST_F(ReportedPipelines, a_success_without_its_values_starts_no_step) {
  cut();
  take_over();
  report_journal({step_in_journal("a")});
  EXPECT_THAT(owed_steps(), ElementsAre("a may_have_run"));
  report_journal({step_in_journal("c"), step_in_journal("b")});
  EXPECT_THAT(owed(), IsEmpty()) << "no step is left that needs them";
}

TEST_F(ReportedPipelines, a_reported_success_withdraws_the_rollback) {
  add_rollback();
  launch(10);
  cut();
  end_step("a");
  take_over();
  end(End::Lost);
  EXPECT_THAT(triggered(), ElementsAre("rollback"));
  report();
  EXPECT_THAT(triggered(), IsEmpty());
  EXPECT_THAT(owed_steps(), ElementsAre("b may_have_run"));
}

TEST_F(ReportedPipelines, so_does_the_late_result_of_its_node) {
  add_rollback();
  launch(10);
  end(End::Lost);
  end_step("a");
  EXPECT_THAT(triggered(), IsEmpty());
  EXPECT_FALSE(is_running(pipeline().run()));
  EXPECT_THAT(owed_steps(), ElementsAre("b missed"));
}

TEST_F(ReportedPipelines, the_times_of_an_abandoned_backfill_are_owed) {
  start_backfill({});
  cut();
  take_over();
  const auto entries = owed();
  ASSERT_EQ(entries.size(), 2U);
  EXPECT_EQ(entries[0].count(), 3U);
  EXPECT_EQ(entries[1].first(), group_at(-5));
  EXPECT_TRUE(entries[0].is_root_only() && is_uncertain(entries[0]));
}

TEST_F(ReportedPipelines, an_abandoned_backfill_from_a_step_is_finished_from_that_step) {
  store::BackfillRequest request;
  request.set_include_dependents(true);
  request.set_from_step("c");
  start_backfill(request);
  cut();
  take_over();
  bench_.resume(30);
  finish_owed(-40);
  EXPECT_EQ(bench_.state("a").open_groups(), 0U);
  now_ = 100;
  run_events(4, 6);
  EXPECT_EQ(owed().front().first(), group_at(-30));
}

TEST_F(ReportedPipelines, a_reported_time_is_listed_once) {
  cut();
  run_events(0, 6);
  take_over();
  lose_record(10, 11);
  report();
  RunQuery query{later_};
  query.filter = [](const store::RunSummary& run) { return run.job() == "a"; };
  const auto runs = search_runs(reader(), query).value().runs;
  std::vector<std::pair<std::int64_t, store::RunSummary::Outcome>> rows;
  rows.reserve(runs.size());
  for (const store::RunSummary& run : runs) rows.emplace_back(run.scheduled_at(), run.outcome());
  EXPECT_THAT(rows, testing::Contains(std::pair(group_at(10), store::RunSummary::SUCCESS)));
  EXPECT_EQ(std::ranges::count(runs, 2U, &store::RunSummary::count), 0);
  const auto success =
      std::ranges::find(runs, store::RunSummary::SUCCESS, &store::RunSummary::outcome);
  EXPECT_EQ(success->pipeline().group(), group_at(10));
}

}  // namespace
}  // namespace dkron::state::testing_support
