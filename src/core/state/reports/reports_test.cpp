// What a recovered cluster learns from run reports, and which times stay undecided.
#include "core/state/cluster/run_reports.h"
#include "core/state/command_table.h"
#include "core/state/reports/fenced_report.h"
#include "core/state/reports/journal_report.h"
#include "core/state/reports/undecided.h"
#include "core/state/runs/late_fixture.h"
#include "core/state/runs/ledger_notes.h"
#include "core/state/start/policy.h"
#include "core/state/views.h"
#include "lib/base/checksum.h"

namespace dkron::state::testing_support {
namespace {

// `bench_` is the old site until take_over(), and then the standby, whose state ends at cut().
class RunReports : public LateFixture {
 protected:
  RunReports() {
    bench_.set_job(job_);
    store::UpdateRegionsCommand regions;
    regions.set_leader_region("east");
    for (const char* name : {"east", "west"}) {
      auto& server = *regions.add_servers();
      server.set_name(name);
      server.set_region(name);
    }
    bench_.apply(Kind::UpdateRegions, regions);
  }

  void cut() { ASSERT_TRUE(bench_.store.flush()); }
  void take_over(const std::string& survivor = "west") {
    fenced_ = bench_.store.snapshot();
    bench_.store.crash();
    bench_.restart();
    store::RecordRecoveryCommand record;
    record.mutable_recovery()->set_node(survivor);
    model::set_time(record.mutable_recovery()->mutable_at(), at(kStart + 15));
    bench_.apply(Kind::RecordRecovery, record);
    bench_.apply(make_pause_command(at(kStart + 15), "ann"));
  }
  template <class Command>
  std::string submit(Kind kind, Command command) {
    const auto prepared = find_command(kind)->prepare({reader(), later_, TimeZone::utc(), "ann"},
                                                      command.SerializeAsString());
    EXPECT_TRUE(command.ParseFromString(prepared.value()));
    const auto outcome = bench_.apply(kind, command);
    EXPECT_EQ(outcome.code, ErrorCode::Ok) << outcome.message;
    return outcome.payload;
  }
  void report(const std::string& server = "e1") {
    FencedReport pages(*fenced_, 0);
    for (store::ReportRunsCommand page; !page.is_last();) {
      page = pages.next_page().value();
      page.set_reporter(server);
      page.set_is_fenced_server(true);
      for (const char* voter : {"e1", "e2", "e3"}) page.add_voters(voter);
      submit(Kind::ReportRuns, page);
    }
  }
  void report_journal(const std::vector<model::KnownRun>& runs) {
    const auto pages = plan_journal_report(reader(), "n1", runs, later_).value();
    for (const auto& page : pages) bench_.apply(Kind::ReportRuns, page);
  }
  model::KnownRun success_at(std::int64_t second) const {
    const Instant time = at(kStart + second);
    return {{uid(), group_at(second), 1}, checksum64("a"), time, {}, time, time, 0, true};
  }
  void succeed(std::int64_t first, std::int64_t last) {
    for (std::int64_t second = first; second <= last; ++second) {
      launch(second);
      end(End::Success);
    }
  }
  void lose_record(std::int64_t first, std::int64_t last) {
    bench_.aim_at("a", first);
    store::MissCommand miss;
    miss.set_uid(uid());
    miss.set_schedule_revision(bench_.definition("a").schedule_revision());
    model::set_time(miss.mutable_first(), at(kStart + first));
    model::set_time(miss.mutable_last(), at(kStart + last));
    miss.set_count(static_cast<std::uint32_t>(last - first + 1));
    miss.set_reason(store::LedgerRow::FAILOVER);
    ASSERT_EQ(bench_.apply(Kind::Miss, miss).code, ErrorCode::Ok);
  }
  std::uint64_t dismiss(std::int64_t from, std::int64_t to) {
    store::DismissTimesCommand command;
    command.set_name("a");
    model::set_time(command.mutable_from(), at(kStart + from));
    model::set_time(command.mutable_to(), at(kStart + to));
    store::DismissTimesAnswer answer;
    EXPECT_TRUE(answer.ParseFromString(submit(Kind::DismissTimes, command)));
    return answer.count();
  }
  UndecidedCensus census() { return count_undecided(reader(), later_, TimeZone::utc()).value(); }
  bool awaits_reports() { return awaits_run_reports(reader()).value(); }

  const Instant later_ = at(kStart + 20'000);
  store::JobDefinition job_ = job_named("a");
  std::unique_ptr<store::Reader> fenced_;
};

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
  EXPECT_EQ(census().times, 0U);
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

TEST_F(RunReports, a_success_replaces_its_lost_record) {
  launch(10);
  cut();
  end(End::Success);
  take_over();
  end(End::Lost);
  EXPECT_EQ(census().times, 1U);
  report();
  EXPECT_EQ(census().times, 0U);
  EXPECT_EQ(bench_.state("a").status(), "success");
  EXPECT_EQ(bench_.state("a").error_count(), 0);
}

TEST_F(RunReports, a_node_decides_a_lost_time_whose_execution_is_gone) {
  launch(10);
  end(End::Lost);
  succeed(20, 150);
  EXPECT_EQ(census().times, 1U);
  report_journal({success_at(10)});
  EXPECT_EQ(census().times, 0U);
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
  EXPECT_EQ(census().times, 1U) << "the last run is not known to have started";
}

TEST_F(RunReports, a_node_reports_again_while_it_runs_something_unknown) {
  bench_.set_job(job_named("child", "a"));
  lose_record(20, 22);
  model::KnownRun of_other_job = success_at(22);
  of_other_job.job = checksum64("lost");
  const model::KnownRun running{{uid(), group_at(21), 1}, checksum64("a"), at(kStart + 21)};
  report_journal({success_at(20), running, of_other_job});
  EXPECT_EQ(census().times, 2U);
  EXPECT_FALSE(has_node_reported(reader(), "n1").value());
  report_journal({success_at(20), success_at(21)});
  EXPECT_TRUE(has_node_reported(reader(), "n1").value());
  EXPECT_EQ(census().times, 1U);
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
  EXPECT_EQ(dismiss(12, 14), 3U);
  EXPECT_EQ(census().times, 7U);
  EXPECT_EQ(dismiss(0, 99), 7U);
  const store::SettleTimesCommand outdated = census().settled;
  end(End::Lost);
  bench_.apply(Kind::SettleTimes, outdated);
  EXPECT_EQ(census().times, 1U);
  EXPECT_EQ(dismiss(0, 99), 1U);
  bench_.apply(Kind::SettleTimes, census().settled);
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
  EXPECT_EQ(census().times, 10U);
  EXPECT_EQ(dismiss(12, 14), 0U);
  EXPECT_EQ(dismiss(10, 19), 10U);
  EXPECT_EQ(census().times, 0U);
}

}  // namespace
}  // namespace dkron::state::testing_support
