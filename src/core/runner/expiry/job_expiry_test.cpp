#include "backfill.pb.h"
#include "core/runner/backfiller.h"
#include "core/runner/leader_fixture.h"
#include "core/state/command_table.h"

namespace dkron::runner {
namespace {

using testing_support::at;
using testing_support::kStart;

// The job "a" is due at second 10, and has a delete_after of 20 seconds.
class JobExpiryTest : public testing_support::LeaderFixture {
 protected:
  explicit JobExpiryTest(state::ClusterVersion version = state::kMaxClusterVersion) {
    bench_.raise_version(version);
    job_.set_schedule("@at " + format_rfc3339(at(kStart + 10)));
    job_.set_delete_after_ns(Duration(seconds(20)).count());
  }
  void save(bool is_due = true) {
    store::SetJobCommand command;
    *command.mutable_definition() = job_;
    model::set_time(command.mutable_now(), leader_.clock.wall());
    *command.mutable_definition()->mutable_changed_at() = command.now();
    if (is_due) model::set_time(command.mutable_next(), at(kStart + 10));
    ASSERT_EQ(bench_.apply(state::Kind::SetJob, command).code, ErrorCode::Ok);
    publish();
  }
  void run_until(std::int64_t second, bool success) {
    become_leader();
    pass_until(second);
    finish(0, success);
  }
  std::size_t jobs_at(std::int64_t second) {
    pass_until(second);
    return bench_.count("j/");
  }
  void expect_deletion_at(std::int64_t second) {
    EXPECT_EQ(jobs_at(second - 1), 1U);
    EXPECT_EQ(jobs_at(second + 2), 0U);
  }

  void set_held(bool is_held) {
    store::HoldJobCommand command;
    command.set_name("a");
    model::set_time(command.mutable_now(), leader_.clock.wall());
    if (is_held) *command.mutable_hold()->mutable_since() = command.now();
    ASSERT_EQ(bench_.apply(state::Kind::HoldJob, command).code, ErrorCode::Ok);
  }
  void set_pool_paused(bool is_paused) {
    store::PausePoolCommand command;
    command.set_name(job_.pool());
    command.set_paused(is_paused);
    model::set_time(command.mutable_now(), leader_.clock.wall());
    ASSERT_EQ(bench_.apply(state::Kind::PausePool, command).code, ErrorCode::Ok);
  }

  store::JobDefinition job_ = testing_support::job_named("a");
};

// The period of a job whose work is undone. From the next version on, such a job also stays while
// it owes that work, which would hide the period.
class UndoneJobExpiry : public JobExpiryTest {
 protected:
  UndoneJobExpiry() : JobExpiryTest(state::kOldestLiveVersion) {}
};

TEST_F(UndoneJobExpiry, counts_from_the_end_of_a_failed_run_under_the_next_leader_too) {
  job_.set_ephemeral(true);
  job_.set_stop_on_failure(true);
  save();
  run_until(50, false);
  step_down();
  pass_until(60);
  become_leader();
  expect_deletion_at(70);
}

TEST_F(UndoneJobExpiry, a_missed_time_counts_from_when_it_was_recorded) {
  save();
  pass_until(200);
  become_leader();
  expect_deletion_at(220);
}

TEST_F(JobExpiryTest, a_repeating_job_ends_at_expires_at) {
  job_.set_schedule("@every 7s");
  model::set_time(job_.mutable_expires_at(), at(kStart + 15));
  save();
  run_until(11, true);
  expect_deletion_at(35);
}

TEST_F(JobExpiryTest, keeps_jobs_that_can_still_run) {
  job_.set_schedule("@every 10s");
  job_.set_stop_on_failure(true);
  save();
  job_.set_name("never-run");
  job_.set_schedule("@manually");
  save(false);
  job_.set_name("disabled");
  job_.set_schedule("@at 2020-01-01T00:00:00Z");
  job_.set_disabled(true);
  save(false);
  run_until(11, false);
  EXPECT_EQ(jobs_at(100), 3U);
}

TEST_F(JobExpiryTest, deletes_nothing_during_a_pause) {
  save();
  run_until(11, true);
  bench_.pause(11);
  EXPECT_EQ(jobs_at(100), 1U);
  bench_.resume(100);
  EXPECT_EQ(jobs_at(102), 0U);
}

TEST_F(UndoneJobExpiry, a_timer_that_a_hold_skipped_counts_from_the_release) {
  save();
  set_held(true);
  become_leader();
  EXPECT_EQ(jobs_at(100), 1U);
  EXPECT_EQ(rows(), Texts{"10+1 held"});
  set_held(false);
  expect_deletion_at(120);
}

TEST_F(UndoneJobExpiry, a_period_that_ends_in_a_pause_starts_again_unless_the_job_succeeded) {
  save();
  run_until(11, false);
  bench_.pause(25);
  pass_until(100);
  bench_.resume(100);
  expect_deletion_at(120);
}

TEST_F(UndoneJobExpiry, a_period_that_begins_in_a_pause_starts_at_the_resume) {
  save();
  become_leader();
  pass_until(10);
  bench_.pause(10);
  finish(0, false);
  pass_until(25);
  bench_.resume(25);
  expect_deletion_at(45);
}

TEST_F(UndoneJobExpiry, a_pause_within_the_period_does_not_extend_it) {
  save();
  run_until(11, false);
  bench_.pause(15);
  pass_until(20);
  bench_.resume(20);
  expect_deletion_at(31);
}

TEST_F(UndoneJobExpiry, a_period_that_ends_in_an_outage_starts_again) {
  save();
  run_until(11, false);
  step_down();
  pass_until(100);
  become_leader();
  expect_deletion_at(120);
}

TEST_F(JobExpiryTest, an_outage_does_not_keep_a_job_that_succeeded) {
  save();
  run_until(11, true);
  step_down();
  pass_until(100);
  become_leader();
  EXPECT_EQ(jobs_at(102), 0U);
}

TEST_F(UndoneJobExpiry, a_forward_clock_step_is_an_outage) {
  save();
  run_until(11, false);
  pass_until(15);
  leader_.clock.wall_now = at(kStart + 1'000);
  expect_deletion_at(1'021);
}

TEST_F(UndoneJobExpiry, a_recovery_starts_the_period_again) {
  save();
  run_until(11, false);
  step_down();
  pass_until(30);
  store::RecordRecoveryCommand command;
  model::set_time(command.mutable_recovery()->mutable_at(), leader_.clock.wall());
  ASSERT_EQ(bench_.apply(state::Kind::RecordRecovery, command).code, ErrorCode::Ok);
  become_leader();
  expect_deletion_at(50);
}

TEST_F(UndoneJobExpiry, a_job_in_a_paused_pool_counts_from_the_resume) {
  store::Pool pool;
  pool.set_name("db");
  bench_.apply(state::Kind::SetPool, pool);
  job_.set_pool("db");
  save();
  set_pool_paused(true);
  pass_until(200);
  become_leader();
  EXPECT_EQ(jobs_at(300), 1U);
  EXPECT_EQ(rows(), Texts{"10+1 outside window"});
  set_pool_paused(false);
  expect_deletion_at(320);
}

TEST_F(UndoneJobExpiry, a_child_waits_for_its_parent_and_then_goes_first) {
  save();
  job_.set_name("b");
  job_.set_parent_job("a");
  save(false);
  run_until(50, false);
  EXPECT_EQ(jobs_at(69), 2U);
  EXPECT_EQ(jobs_at(74), 0U);
}

TEST_F(JobExpiryTest, an_edit_overtakes_a_proposed_deletion) {
  save();
  run_until(11, true);
  pass_until(30);
  leader_.loop.pass(seconds(2));
  leader_.work();
  ASSERT_EQ(leader_.proposals.size(), 1U);
  job_.set_owner("ann");
  save(false);
  expect_deletion_at(52);
}

TEST_F(JobExpiryTest, waits_for_a_backfill) {
  save();
  run_until(11, true);
  store::StartBackfillCommand command;
  command.set_name("a");
  command.mutable_request()->set_parallel(1);
  model::set_time(command.mutable_request()->mutable_from(), at(kStart));
  model::set_time(command.mutable_request()->mutable_to(), at(kStart + 10));
  const auto prepared =
      state::find_command(state::Kind::StartBackfill)
          ->prepare({bench_.store.reader(), leader_.clock.wall(), TimeZone::utc(), "ann"},
                    command.SerializeAsString());
  ASSERT_TRUE(prepared && command.ParseFromString(*prepared));
  leader_.nodes.backlogs["n2"].waiting = Backfiller::kWaitingRunsLimit;
  bench_.apply(state::Kind::StartBackfill, command);
  EXPECT_EQ(jobs_at(60), 1U);
  leader_.nodes.backlogs.clear();
  pass_until(65);
  finish(1, true);
  expect_deletion_at(85);
}

}  // namespace
}  // namespace dkron::runner
