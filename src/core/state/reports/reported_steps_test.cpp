// What the runs of the old servers change in pipeline runs and in the list of owed work.
#include "core/state/history/run_search.h"
#include "core/state/reports/pipeline_fixture.h"
#include "core/state/runs/rules.h"

namespace dkron::state::testing_support {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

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

TEST_F(ReportedPipelines, a_step_that_a_later_report_blocks_says_so) {
  add_rollback();
  bench_.set_job(job_named("d", "rollback"));
  cut();
  take_over();
  report_journal({step_in_journal("a")});
  ASSERT_EQ(pipeline().phase(pipeline().graph().find("d").value()), StepPhase::NotNeeded);
  model::KnownRun rollback = step_in_journal("b");
  rollback.key.uid = bench_.definition("rollback").uid();
  rollback.job = checksum64("rollback");
  rollback.success = false;
  report_journal({rollback});
  ASSERT_EQ(pipeline().phase(pipeline().graph().find("d").value()), StepPhase::Blocked);
  EXPECT_EQ(bench_.state("d").blocked_by(), "rollback");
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

TEST_F(ReportedPipelines, a_corrected_result_of_a_recalled_step_does_not_let_its_trigger_run) {
  run_events(0, 2);
  cut();
  take_over("east");
  ASSERT_EQ(recall("b", 11), ErrorCode::Ok);
  lose_step("b", group_at(11));
  model::KnownRun failure = step_in_journal("b");
  failure.success = false;
  report_journal({failure});
  bench_.resume(now_ = 30);
  if (!triggered().empty()) start_step("b");
  EXPECT_EQ(bench_.state("b").open_groups(), 0U);
}

TEST_F(ReportedPipelines, a_step_that_both_sides_have_launched_leaves_no_recalled_trigger) {
  run_events(0, 2);
  cut();
  run_events(2, 4);
  take_over("east");
  bench_.resume(now_ = 30);
  start_step("b");
  ASSERT_EQ(pipeline().phase(1), StepPhase::Started);
  report();
  EXPECT_FALSE(
      has_recalled_trigger(reader(), bench_.state("b").uid(), pipeline().run().root()).value());
}

TEST_F(ReportedPipelines, a_step_that_is_running_is_not_blocked_by_a_parent_without_values) {
  cut();
  run_events(0, 5);
  take_over("east");
  ASSERT_EQ(recall("c", 12), ErrorCode::Ok);
  report_journal({step_in_journal("a")});
  EXPECT_EQ(pipeline().phase(1), StepPhase::Blocked);
  EXPECT_TRUE(may_have_run(pipeline().step(2).value()));
}

TEST_F(ReportedPipelines, a_triggered_step_waits_for_a_parent_that_the_old_servers_repeat) {
  run_events(0, 4);
  cut();
  take_over("east");
  bench_.resume(now_ = 30);
  ASSERT_EQ(recall("b", 14), ErrorCode::Ok);
  start_step("c");
  EXPECT_THAT(bench_.changes_of<AttemptOpened>(), testing::IsEmpty());
  group_ = group_at(14);
  end_step("b");
  start_step("c");
  EXPECT_EQ(bench_.changes_of<AttemptOpened>().size(), 1U);
}

TEST_F(ReportedPipelines, a_rollback_is_withdrawn_if_the_old_servers_have_repaired_its_parent) {
  add_rollback();
  launch(10);
  end_step("a", false);
  cut();
  take_over("east");
  bench_.resume(now_ = 30);
  store::RecallRunCommand resumed = recall_of("a", 14);
  *resumed.mutable_root() = pipeline_root(uid(), group_at(10));
  resumed.clear_scheduled_at();
  ASSERT_EQ(bench_.apply(Kind::RecallRun, resumed).code, ErrorCode::Ok);
  group_ = group_at(14);
  end_step("a");
  start_step("rollback");
  EXPECT_THAT(bench_.changes_of<AttemptOpened>(), testing::IsEmpty());
  EXPECT_EQ(triggered(), std::vector<std::string>{"b"});
}

TEST_F(ReportedPipelines, a_step_that_the_lost_site_may_have_run_does_not_follow_a_repeat) {
  store::JobDefinition last = job_named("c", "b");
  last.set_on_parent("always");
  bench_.set_job(last);
  run_events(0, 3);
  end_step("b", false);
  cut();
  take_over();
  ASSERT_EQ(recall("b", 14), ErrorCode::Ok);
  bench_.resume(now_ = 30);
  start_step("c");
  EXPECT_TRUE(may_have_run(pipeline().step(2).value()));
}

TEST_F(ReportedPipelines, a_recalled_job_that_is_no_longer_a_step_starts_no_step) {
  bench_.set_job(job_named("x"));
  store::JobDefinition joint = job_named("c");
  joint.add_parents("b");
  joint.add_parents("x");
  joint.set_parents_needed("any");
  bench_.set_job(joint);
  run_events(0, 5);
  cut();
  take_over("east");
  ASSERT_EQ(recall("x", 11), ErrorCode::Ok);
  group_ = group_at(11);
  end_step("x");
  EXPECT_THAT(triggered(), IsEmpty()) << "the pipeline run would not wait for a second run of c";
}

TEST_F(ReportedPipelines, a_skipped_resume_of_a_disabled_root_does_not_invent_a_time) {
  launch(10);
  end_step("a", false);
  store::ResumePipelineCommand resume;
  *resume.mutable_root() = pipeline().run().root();
  resume.add_jobs("a");
  resume.set_revision(pipeline().run().revision());
  submit(Kind::ResumePipeline, resume);
  job_.set_disabled(true);
  bench_.set_job(job_);
  ASSERT_THAT(triggered(), ElementsAre("a"));
  store::CancelRunsCommand cancel;
  cancel.set_uid(uid());
  model::set_time(cancel.mutable_dequeue_at(), at(kStart + 101));
  ASSERT_EQ(bench_.apply(Kind::CancelRuns, cancel).code, ErrorCode::Ok);
  ASSERT_EQ(owed().size(), 1U);
  EXPECT_EQ(owed().front().last(), group_at(10));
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
