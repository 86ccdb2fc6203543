// What a recovered cluster learns from run reports, and which times stay undecided.
#include "core/state/reports/report_fixture.h"
#include "core/state/runs/ledger_notes.h"
#include "core/state/start/policy.h"

namespace dkron::state::testing_support {
namespace {

using RunReports = ReportFixture;

TEST_F(RunReports, reported_times_are_not_launched_again_and_count_once) {
  cut();
  succeed(20, 22);
  take_over();
  report("e1");
  EXPECT_TRUE(awaits_reports()) << "the other two servers are a quorum";
  report("e2");
  EXPECT_FALSE(awaits_reports());
  report_journal({success_at(21)});
  EXPECT_EQ(bench_.state("a").success_count(), 3);
  EXPECT_EQ(bench_.state("a").status(), "success");
  bench_.resume(30);
  EXPECT_FALSE(bench_.launch("a", 22).launched());
  EXPECT_TRUE(bench_.launch("a", 23).launched());
  EXPECT_EQ(undecided_times(), 0U);
}

TEST_F(RunReports, a_resume_without_reports_bars_the_times_of_the_pause_but_no_manual_run) {
  cut();
  take_over();
  bench_.resume(30);
  const StartFacts facts{.scheduler = facts_of(read_scheduler(reader()).value(), later_)};
  const Instant time = at(kStart + 20);
  EXPECT_EQ(may_start(facts, {RunKind::Queued, time, later_}).reason, store::LedgerRow::FAILOVER);
  EXPECT_TRUE(may_start(facts, {RunKind::Manual, time, later_, time}).starts());
  bench_.pause(40);
  EXPECT_FALSE(awaits_reports()) << "this is an ordinary pause";
}

TEST_F(RunReports, a_forgotten_region_is_not_awaited) {
  cut();
  take_over();
  store::SetFencedServerCommand forget;
  forget.mutable_server()->set_name("east");
  forget.set_forget(true);
  bench_.apply(Kind::SetFencedServer, forget);
  EXPECT_FALSE(awaits_reports());
}

TEST_F(RunReports, a_recovery_in_the_active_region_awaits_only_servers_that_are_fenced) {
  cut();
  take_over("east");
  EXPECT_FALSE(awaits_reports());
  store::SetFencedServerCommand fenced;
  fenced.mutable_server()->set_name("e1");
  submit(Kind::SetFencedServer, fenced);
  EXPECT_TRUE(awaits_reports());
  report();
  EXPECT_FALSE(awaits_reports());
}

TEST_F(RunReports, a_failure_in_a_journal_stays_in_doubt_while_the_old_site_may_retry_it) {
  job_.set_retries(1);
  bench_.set_job(job_);
  cut();
  launch(10);
  end(End::Failure);
  retry();
  take_over();
  model::KnownRun failure = success_at(10);
  failure.success = false;
  report_journal({failure});
  report("e1");
  report("e2");
  EXPECT_EQ(bench_.state("a").owed().uncertain_times(), 1U);
}

TEST_F(RunReports, complete_reports_leave_only_what_was_launched_in_doubt) {
  job_.set_must_succeed("each");
  bench_.set_job(job_);
  cut();
  launch(10);
  end(End::Failure);
  launch(11);
  take_over();
  lose_record(10, 11);
  lose_record(12, 12);
  report("e1");
  EXPECT_EQ(bench_.state("a").owed().uncertain_times(), 3U);
  report("e2");
  const auto owed = bench_.state("a").owed();
  EXPECT_EQ(std::tuple(owed.failed_times(), owed.uncertain_times(), owed.missed_times()),
            std::tuple(1U, 1U, 1U));
  EXPECT_EQ(undecided_times(), 1U);
}

TEST_F(RunReports, only_a_failure_that_the_old_site_could_have_seen_is_in_doubt) {
  job_.set_must_succeed("each");
  bench_.set_job(job_);
  launch(10);
  cut();
  take_over();
  end(End::Failure);
  bench_.resume(30);
  launch(40);
  end(End::Failure);
  EXPECT_EQ(bench_.state("a").owed().uncertain_times(), 1U);
  EXPECT_EQ(bench_.state("a").owed().failed_times(), 1U);
}

TEST_F(RunReports, a_success_replaces_its_lost_record) {
  launch(10);
  cut();
  end(End::Success);
  take_over();
  end(End::Lost);
  EXPECT_EQ(undecided_times(), 1U);
  report();
  EXPECT_EQ(undecided_times(), 0U);
  EXPECT_EQ(bench_.state("a").status(), "success");
  EXPECT_EQ(bench_.state("a").error_count(), 0);
}

TEST_F(RunReports, a_node_decides_a_lost_time_whose_execution_is_gone) {
  launch(10);
  end(End::Lost);
  succeed(20, 150);
  EXPECT_EQ(undecided_times(), 1U);
  report_journal({success_at(10)});
  EXPECT_EQ(undecided_times(), 0U);
}

TEST_F(RunReports, a_retry_of_the_old_site_ends_the_run) {
  job_.set_retries(2);
  bench_.set_job(job_);
  launch(10);
  cut();
  end(End::Failure);
  retry();
  end(End::Success, "n1", 2);
  take_over();
  end(End::Lost);
  report();
  EXPECT_EQ(bench_.state("a").open_groups(), 0U);
  EXPECT_EQ(bench_.state("a").status(), "success");
}

TEST_F(RunReports, a_success_whose_execution_is_gone_is_not_retried) {
  job_.set_retries(1);
  bench_.set_job(job_);
  bench_.set_job(job_named("child", "a"));
  launch(10);
  cut();
  end(End::Success);
  succeed(20, 150);
  take_over();
  report();
  EXPECT_EQ(bench_.state("a").open_groups(), 0U);
  EXPECT_EQ(bench_.state("a").error_count(), 0);
  EXPECT_EQ(bench_.count("w/"), 1U) << "the child would lack its values";
}

TEST_F(RunReports, a_lost_attempt_takes_its_result_although_many_runs_have_followed) {
  job_.set_retries(1);
  job_.set_keep_executions(4);
  bench_.set_job(job_);
  launch(10);
  end(End::Lost);
  succeed(20, 40);
  EXPECT_TRUE(bench_.store.rows().contains(store::keys::execution(uid(), group_at(37), "n1", 1)));
  report_journal({success_at(10)});
  EXPECT_EQ(bench_.state("a").open_groups(), 0U) << "the retry would repeat the work";
  EXPECT_EQ(bench_.state("a").error_count(), 0);
  succeed(41, 43);
  EXPECT_FALSE(bench_.store.rows().contains(store::keys::execution(uid(), group_at(10), "n1", 1)));
  EXPECT_LE(bench_.state("a").execution_count(), 5U);
}

TEST_F(RunReports, a_timer_that_was_deleted_after_its_run_is_not_launched_again) {
  job_.set_ephemeral(true);
  bench_.set_job(job_);
  cut();
  succeed(20, 20);
  ASSERT_EQ(bench_.count("j/"), 0U);
  take_over();
  report("e1");
  report("e2");
  bench_.resume(30);
  EXPECT_FALSE(bench_.launch("a", 20).launched());
}

TEST_F(RunReports, a_report_covers_more_than_the_ledger_and_the_executions_keep) {
  cut();
  succeed(20, 1'319);
  launch(1'320);
  take_over();
  lose_record(20, 1'320);
  report();
  EXPECT_EQ(undecided_times(), 1U) << "the last run is not known to have started";
}

TEST_F(RunReports, a_node_reports_again_while_it_runs_something_unknown) {
  bench_.set_job(job_named("child", "a"));
  lose_record(20, 22);
  model::KnownRun of_other_job = success_at(22);
  of_other_job.job = checksum64("lost");
  const model::KnownRun running{{uid(), group_at(21), 1}, checksum64("a"), at(kStart + 21)};
  report_journal({success_at(20), running, of_other_job});
  EXPECT_EQ(undecided_times(), 2U);
  EXPECT_FALSE(has_node_reported(reader(), "n1").value());
  report_journal({success_at(20), success_at(21)});
  EXPECT_TRUE(has_node_reported(reader(), "n1").value());
  EXPECT_EQ(undecided_times(), 1U);
  EXPECT_EQ(bench_.state("a").success_count(), 2);
  EXPECT_EQ(bench_.count("f/"), 0U) << "no child follows";
}

TEST_F(RunReports, only_the_newest_reported_times_are_kept) {
  std::vector<model::KnownRun> runs;
  for (std::int64_t second = 1; second <= 13'000; ++second)
    runs.push_back({{uid(), group_at(second), 1}, checksum64("a"), at(kStart + second)});
  report_journal(runs);
  const ReportedTimes kept = list_reported_times(reader(), uid()).value();
  ASSERT_EQ(kept.size(), kReportedTimesLimit);
  EXPECT_EQ(kept.rbegin()->first, at(kStart + 13'000));
}

TEST_F(RunReports, a_dismissal_covers_only_what_is_undecided_in_its_range) {
  lose_record(10, 19);
  launch(20);
  const auto settle_all = [this] {
    store::SettleTimesCommand command;
    for (auto& mark :
         list_messages<store::UncertainTimes>(reader(), std::string(kUncertainTimesRows)).value())
      *command.add_jobs() = std::move(mark);
    return command;
  };
  EXPECT_EQ(dismiss(12, 14), 3U);
  EXPECT_EQ(undecided_times(), 7U);
  EXPECT_EQ(dismiss(0, 99), 7U);
  const store::SettleTimesCommand outdated = settle_all();
  end(End::Lost);
  bench_.apply(Kind::SettleTimes, outdated);
  EXPECT_EQ(bench_.count(kUncertainTimesRows), 1U);
  EXPECT_EQ(undecided_times(), 1U);
  EXPECT_EQ(dismiss(0, 99), 1U);
  bench_.apply(Kind::SettleTimes, settle_all());
  EXPECT_EQ(bench_.count(kUncertainTimesRows), 0U);
}

TEST_F(RunReports, undecided_times_outlast_a_full_ledger_and_a_new_schedule) {
  lose_record(10, 19);
  succeed(20, 1'319);
  job_.set_schedule("@daily");
  store::SetJobCommand edit;
  *edit.mutable_definition() = job_;
  model::set_time(edit.mutable_now(), later_);
  bench_.apply(Kind::SetJob, edit);
  EXPECT_EQ(undecided_times(), 10U);
  EXPECT_EQ(dismiss(12, 14), 0U);
  EXPECT_EQ(dismiss(10, 19), 10U);
  EXPECT_EQ(undecided_times(), 0U);
}

}  // namespace
}  // namespace dkron::state::testing_support
