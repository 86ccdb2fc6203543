#include "backfill.pb.h"
#include "core/runner/leader_fixture.h"
#include "core/state/command_table.h"

namespace dkron::runner {
namespace {

using testing_support::at;
using testing_support::kStart;

// The job "a" is due at second 10, and has a delete_after of 20 seconds.
class JobExpiryTest : public testing_support::LeaderFixture {
 protected:
  JobExpiryTest() {
    bench_.raise_version(state::kMaxClusterVersion);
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

  store::JobDefinition job_ = testing_support::job_named("a");
};

TEST_F(JobExpiryTest, counts_from_the_end_of_a_failed_run_under_the_next_leader_too) {
  job_.set_ephemeral(true);
  job_.set_stop_on_failure(true);
  save();
  run_until(50, false);
  step_down();
  pass_until(60);
  become_leader();
  expect_deletion_at(70);
}

TEST_F(JobExpiryTest, a_missed_time_counts_from_when_it_was_recorded) {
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

TEST_F(JobExpiryTest, a_child_waits_for_its_parent_and_then_goes_first) {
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
  backfiller_.stop();
  bench_.apply(state::Kind::StartBackfill, command);
  EXPECT_EQ(jobs_at(60), 1U);
  backfiller_.start();
  pass_until(65);
  finish(1, true);
  expect_deletion_at(85);
}

}  // namespace
}  // namespace dkron::runner
