// Backfills, from the request to the last result.
#include <gmock/gmock.h>

#include "core/runner/backfill_gap.h"
#include "core/runner/backfiller.h"
#include "core/runner/leader_fixture.h"
#include "core/state/backfill/backfill_plan.h"
#include "core/state/backfill/backfill_rows.h"
#include "core/state/calendars/calendars.h"
#include "core/state/check.h"
#include "core/state/command_table.h"

namespace dkron::runner {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing_support::at;
using testing_support::kStart;

class BackfillTest : public testing_support::LeaderFixture {
 protected:
  // The job "a" is due every ten seconds, next at `next_second`.
  void define(const std::string& concurrency, std::int64_t next_second = 10) {
    bench_.raise_version(state::kMaxClusterVersion);
    job_.set_concurrency(concurrency);
    uid_ = bench_.set_job(job_);
    bench_.aim_at("a", next_second);
    become_leader();
  }
  static store::BackfillRequest request(std::int64_t from, std::int64_t to,
                                        std::uint32_t parallel = 1, bool missed_only = false) {
    store::BackfillRequest request;
    model::set_time(request.mutable_from(), at(kStart + from));
    model::set_time(request.mutable_to(), at(kStart + to));
    request.set_parallel(parallel);
    request.set_missed_only(missed_only);
    return request;
  }
  // Returns the error, or "".
  std::string submit(state::Kind kind, const std::string& payload) {
    const auto prepared = state::find_command(kind)->prepare(
        {bench_.store.reader(), leader_.clock.wall(), TimeZone::utc(), "ann"}, payload);
    if (!prepared) return prepared.error().message;
    const raft::Outcome outcome =
        bench_.apply({static_cast<std::uint16_t>(kind), state::kCommandVersion, 0, *prepared});
    settle();
    return outcome.message;
  }
  std::string start(const store::BackfillRequest& wanted) {
    store::StartBackfillCommand command;
    command.set_name("a");
    *command.mutable_request() = wanted;
    return submit(state::Kind::StartBackfill, command.SerializeAsString());
  }
  std::string cancel() {
    store::CancelBackfillCommand command;
    command.set_name("a");
    return submit(state::Kind::CancelBackfill, command.SerializeAsString());
  }
  store::Backfill backfill() const { return **state::find_backfill(bench_.store.reader(), uid_); }
  model::Job job() const { return **state::find_job(bench_.store.reader(), uid_); }
  std::string obstacle() const {
    return find_backfill_obstacle(bench_.store.reader(), job(), TimeZone::utc(),
                                  leader_.clock.wall())
        ->awaited;
  }

  store::JobDefinition job_ = [] {
    store::JobDefinition job = testing_support::job_named("a");
    job.set_schedule("@every 10s");
    return job;
  }();
  std::uint64_t uid_ = 0;
};

TEST_F(BackfillTest, runs_each_time_once_in_order_and_within_the_parallel_limit) {
  define("allow");
  ASSERT_EQ(start(request(-45, -10, 2)), "");
  EXPECT_THAT(dispatched(), ElementsAre(-40, -30));
  EXPECT_THAT(start(request(-45, -10)), HasSubstr("already has a backfill"));
  finish(1, false);
  EXPECT_THAT(dispatched(), ElementsAre(-40, -30, -20));
  for (const std::size_t number : {0U, 2U, 3U}) finish(number, true);
  EXPECT_THAT(dispatched(), ElementsAre(-40, -30, -20, -10));
  EXPECT_EQ(backfill().status(), store::Backfill::COMPLETED);
  EXPECT_EQ(backfill().succeeded(), 3U);
  EXPECT_EQ(backfill().failed(), 1U);
  const auto runs = *state::list_backfilled_runs(bench_.store.reader(), uid_);
  EXPECT_EQ(runs.at(at(kStart - 30)).result(), "failed");
  EXPECT_EQ(runs.at(at(kStart - 20)).result(), "success");
  EXPECT_THAT(state::check_state(bench_.store.reader(), TimeZone::utc())->problems, ElementsAre());

  store::DeleteJobCommand deletion;
  deletion.set_name("a");
  bench_.apply(state::Kind::DeleteJob, deletion);
  EXPECT_EQ(bench_.count("b/") + bench_.count("e/") + bench_.count("n/"), 0U);
}

TEST_F(BackfillTest, a_proposal_that_commits_after_a_failover_runs_nothing_twice) {
  define("allow");
  ASSERT_EQ(start(request(-30, -10)), "");
  store::DoneCommand done = bench_.done_of("a", 0, true);
  done.set_group(leader_.nodes.dispatched[0].group);
  bench_.apply(state::Kind::Done, done);
  publish();
  while (leader_.proposals.empty()) leader_.work();
  const std::vector<raft::Command> stale = leader_.proposals.front().commands;
  leader_.refuse();
  step_down();
  become_leader();
  settle();
  finish(1, true);
  EXPECT_EQ(bench_.apply(stale.at(0)).code, ErrorCode::Conflict);
  finish(2, true);
  EXPECT_THAT(dispatched(), ElementsAre(-30, -20, -10));
}

TEST_F(BackfillTest, an_exclusive_job_backfills_only_in_gaps_that_fit_a_run) {
  define("forbid");
  ASSERT_EQ(start(request(-30, -10, 3)), "");
  EXPECT_THAT(backfill().warnings(), ElementsAre(HasSubstr("one time after another")));
  pass_until(6);
  finish(0, true);
  EXPECT_THAT(obstacle(), HasSubstr("a gap of 7.6s between regular runs"));
  pass_until(11);
  EXPECT_THAT(dispatched(), ElementsAre(-30, 10));
  finish(1, true);
  EXPECT_THAT(dispatched(), ElementsAre(-30, 10, -20));
  EXPECT_EQ(rows(), Texts{"10+1  run"});
}

TEST_F(BackfillTest, the_time_that_a_run_waited_to_start_is_not_part_of_the_estimate) {
  define("forbid");
  pass_until(18);
  store::DoneCommand done = bench_.done_of("a", 17, true);
  done.set_group(leader_.nodes.dispatched.at(0).group);
  ASSERT_EQ(bench_.apply(state::Kind::Done, done).code, ErrorCode::Ok);
  settle();
  EXPECT_EQ(obstacle(), "");
  pass_until(19);
  EXPECT_THAT(obstacle(), HasSubstr("a gap of 1.35s between regular runs"));
}

TEST_F(BackfillTest, nor_is_the_wait_of_a_retry) {
  job_.set_retries(1);
  define("forbid");
  pass_until(11);
  for (const auto& [attempt, second] : {std::pair{1U, 10}, {2U, 16}}) {
    pass_until(second + 1);
    store::DoneCommand done = bench_.done_of("a", second, attempt == 2, "n1", attempt);
    done.set_group(leader_.nodes.dispatched.at(0).group);
    ASSERT_EQ(bench_.apply(state::Kind::Done, done).code, ErrorCode::Ok);
  }
  pass_until(18);
  EXPECT_THAT(obstacle(), HasSubstr("a gap of 2.6s between regular runs"));
}

TEST_F(BackfillTest, a_failed_run_counts_for_the_estimate_only_without_a_success) {
  define("forbid");
  pass_until(19);
  finish(0, false);
  EXPECT_THAT(obstacle(), HasSubstr("a gap of 11s between regular runs"));
  pass_until(21);
  finish(1, true);
  EXPECT_EQ(obstacle(), "");
}

TEST_F(BackfillTest, a_regular_run_is_queued_and_not_skipped_if_a_backfill_run_overruns) {
  define("forbid");
  ASSERT_EQ(start(request(-30, -10)), "");
  pass_until(12);
  EXPECT_THAT(dispatched(), ElementsAre(-30));
  finish(0, true);
  EXPECT_THAT(dispatched(), ElementsAre(-30, 10));
  EXPECT_EQ(rows(), Texts{"10+1 queued run"});
}

TEST_F(BackfillTest, waits_for_a_resume_a_node_and_capacity) {
  define("allow", 1'000);
  bench_.pause(0);
  publish();
  leader_.nodes.dead.insert("n1");
  leader_.nodes.backlogs["n2"].waiting = Backfiller::kWaitingRunsLimit;
  ASSERT_EQ(start(request(-10, -10)), "");
  EXPECT_EQ(obstacle(), "the scheduler to be resumed");
  bench_.resume(0);
  pass_until(1);
  leader_.nodes.dead.clear();
  pass_until(2);
  EXPECT_THAT(dispatched(), ElementsAre());
  leader_.nodes.backlogs.clear();
  pass_until(3);
  EXPECT_THAT(dispatched(), ElementsAre(-10));
}

TEST_F(BackfillTest, cancel_stops_its_own_runs_only) {
  define("allow");
  ASSERT_EQ(start(request(-50, -10, 2)), "");
  pass_until(10);
  ASSERT_EQ(cancel(), "");
  EXPECT_EQ(leader_.nodes.canceled.size(), 2U);
  EXPECT_THAT(start(request(-50, -10)), HasSubstr("already has a backfill"));
  finish(0, false);
  finish(1, false);
  EXPECT_THAT(dispatched(), ElementsAre(-50, -40, 10));
  EXPECT_EQ(backfill().canceled_by(), "ann");
  EXPECT_THAT(cancel(), HasSubstr("no backfill in progress"));
  EXPECT_EQ(start(request(-30, -10)), "");
}

TEST_F(BackfillTest, jitter_moves_no_time_into_or_out_of_the_range) {
  define("allow");
  model::Job hourly = job();
  hourly.schedule = "0 0 * * * *";
  hourly.next = {};
  const auto times = [&](Instant from, Instant to) {
    store::BackfillRequest wanted = request(0, 0);
    model::set_time(wanted.mutable_from(), from);
    model::set_time(wanted.mutable_to(), to);
    return state::plan_backfill(bench_.store.reader(), hourly, wanted, TimeZone::utc(), at(kStart))
        .value()
        .times;
  };
  const Instant now = at(kStart);
  const Instant eight = at(kStart - kStart % 3'600) - hours(48);
  for (const Duration jitter : {Duration(minutes(20)), Duration(hours(24))}) {
    hourly.jitter = jitter;
    const Instant first = eight + model::parse_schedule(hourly, TimeZone::utc())->delay();
    ASSERT_GT(first, eight);
    EXPECT_THAT(times(eight, eight + hours(1)), ElementsAre(first, first + hours(1)));
    EXPECT_THAT(times(eight + seconds(1), eight + minutes(59)), ElementsAre());
    EXPECT_THAT(times(first, first), ElementsAre(first)) << "as the ledger shows it";
    EXPECT_LE(times(eight, now).back(), now);
  }
}

TEST_F(BackfillTest, a_calendar_that_has_dropped_its_past_refuses_an_older_range) {
  define("allow");
  const auto change = state::plan_change(
      bench_.store.reader(), {"off", cron::Days(), state::kCalendarExtension, model::Recurrence()},
      TimeZone::utc(), at(kStart));
  ASSERT_EQ(bench_.apply(state::Kind::SetCalendar, change.value()).code, ErrorCode::Ok);
  model::Job yearly = job();
  yearly.schedule = "@yearly";
  yearly.not_on = {"off"};
  const auto plan = state::plan_backfill(bench_.store.reader(), yearly, request(-100'000'000, 0),
                                         TimeZone::utc(), at(kStart));
  ASSERT_FALSE(plan);
  EXPECT_THAT(plan.error().message, HasSubstr("calendar off: it does not reach back"));
}

TEST_F(BackfillTest, missed_only_takes_recorded_misses_that_no_backfill_has_run) {
  define("allow", -40);
  settle();
  ASSERT_EQ(rows(), (Texts{"-40+4 superseded", "0+1  run"}));
  ASSERT_EQ(start(request(-30, -30)), "");
  finish(1, true);
  const auto plan = state::plan_backfill(bench_.store.reader(), job(), request(-60, 0, 1, true),
                                         TimeZone::utc(), leader_.clock.wall());
  EXPECT_THAT(plan->times, ElementsAre(at(kStart - 40), at(kStart - 20), at(kStart - 10)));
  EXPECT_THAT(plan->warnings, ElementsAre(HasSubstr("left out 2 times")));
}

TEST_F(BackfillTest, missed_only_leaves_out_restored_times_and_repeats_canceled_ones) {
  define("allow", -40);
  step_down();
  become_leader({at(kStart - 30)});
  settle();
  ASSERT_EQ(rows(), (Texts{"-40+2 restored", "-20+2 superseded", "0+1  run"}));
  ASSERT_EQ(start(request(-40, 0, 1, true)), "");
  EXPECT_THAT(backfill().warnings(), ElementsAre(HasSubstr("2 times that may have run")));
  ASSERT_EQ(cancel(), "");
  finish(1, false);
  ASSERT_EQ(start(request(-40, 0, 2, true)), "");
  EXPECT_THAT(dispatched(), ElementsAre(0, -20, -20, -10));
}

TEST_F(BackfillTest, missed_only_takes_the_times_at_which_the_job_was_disabled) {
  define("allow");
  pass_until(15);
  store::ToggleJobCommand toggle;
  toggle.set_name("a");
  model::set_time(toggle.mutable_now(), leader_.clock.wall());
  toggle.mutable_overdue()->set_schedule_revision(bench_.definition("a").schedule_revision());
  bench_.apply(state::Kind::ToggleJob, toggle);
  pass_until(35);
  ASSERT_EQ(start(request(0, 35, 2, true)), "");
  EXPECT_THAT(dispatched(), ElementsAre(10, 20, 30));
}

TEST_F(BackfillTest, leaves_the_status_the_regular_history_and_dependent_jobs_alone) {
  job_.set_keep_executions(4);
  define("allow", 0);
  bench_.set_job(testing_support::job_named("child", "a"));
  settle();
  finish(0, false);
  ASSERT_EQ(start(request(-100, -10)), "");
  for (std::size_t number = 1; number <= 10; ++number) finish(number, true);
  EXPECT_EQ(dispatched().size(), 11U);
  EXPECT_EQ(job().status, "failed");
  const auto executions = *state::list_executions(bench_.store.reader(), job(), UINT32_MAX);
  EXPECT_EQ(executions.size(), bench_.state("a").execution_count());
  EXPECT_LE(executions.size(), 5U);
  EXPECT_FALSE(executions.front().is_backfill);
}

TEST_F(BackfillTest, a_recovery_cancels_it_because_later_times_may_have_run) {
  define("allow");
  ASSERT_EQ(start(request(-30, -10)), "");
  bench_.apply(state::Kind::RecordRecovery, store::RecordRecoveryCommand());
  settle();
  finish(0, true);
  EXPECT_THAT(dispatched(), ElementsAre(-30));
  EXPECT_EQ(backfill().canceled_by(), "an outage recovery");
}

TEST_F(BackfillTest, refuses_ranges_that_it_cannot_run) {
  define("allow");
  EXPECT_THAT(start(request(-100'010, -10)), HasSubstr("more than 10000"));
  EXPECT_THAT(start(request(-10, 10)), HasSubstr("in the future"));
  EXPECT_THAT(start(request(-10, -20)), HasSubstr("to is before from"));
  EXPECT_THAT(start(request(-19, -11)), HasSubstr("no scheduled times"));
  EXPECT_THAT(start(request(-20, -10, 101)), HasSubstr("between 1 and 100"));
  EXPECT_EQ(bench_.count("b/"), 0U);
  EXPECT_EQ(start(request(-100'000, -10)), "");
  EXPECT_EQ(backfill().total(), state::kBackfillTimesLimit);
}

}  // namespace
}  // namespace dkron::runner
