// The launcher and the runner together, while the scheduler is paused.
#include "core/runner/due_jobs.h"
#include "core/runner/leader_fixture.h"

namespace dkron::runner {
namespace {

using store::LedgerRow;
using testing_support::at;
using testing_support::kStart;

class PauseTest : public testing_support::LeaderFixture {
 protected:
  // The job "a" is due every ten seconds.
  void start(const std::string& concurrency, std::int64_t next_second,
             const Decided& decided = {}) {
    store::JobDefinition job = testing_support::job_named("a");
    job.set_schedule("@every 10s");
    job.set_concurrency(concurrency);
    job.mutable_missed_runs()->set_policy(policy_);
    job.mutable_missed_runs()->set_window_ns(Duration(hours(1)).count());
    bench_.set_job(job);
    bench_.aim_at("a", next_second);
    become_leader(decided);
  }

  store::MissedRuns::Policy policy_ = store::MissedRuns::LATEST;
};

TEST_F(PauseTest, the_policy_decides_at_resume_and_only_paused_times_get_that_reason) {
  bench_.pause(0);
  start("allow", -15);
  pass_until(33);
  EXPECT_EQ(rows(), Texts{});
  bench_.resume(33);
  pass_until(35);
  EXPECT_EQ(rows(), (Texts{"-15+2 superseded", "5+2 paused", "25+1 paused run", "35+1  run"}));
}

TEST_F(PauseTest, a_pause_and_a_resume_in_one_entry_leave_the_scheduler_running) {
  start("allow", 5);
  ASSERT_TRUE(bench_.try_apply(
      {state::make_command(state::Kind::PauseScheduler, store::PauseSchedulerCommand()),
       state::make_command(state::Kind::ResumeScheduler, store::ResumeSchedulerCommand())}));
  pass_until(6);
  EXPECT_EQ(rows(), Texts{"5+1  run"});
}

TEST_F(PauseTest, a_resume_that_skips_launches_nothing_that_was_due) {
  start("allow", 5);
  bench_.pause(0);
  pass_until(26);
  bench_.resume(26, true);
  pass_until(35);
  EXPECT_EQ(rows(), (Texts{"5+3 paused", "35+1  run"}));
}

TEST_F(PauseTest, with_policy_all_the_last_time_of_the_pause_also_waits_for_its_turn) {
  policy_ = store::MissedRuns::ALL;
  bench_.pause(0);
  start("forbid", 5);
  pass_until(16);
  bench_.resume(16);
  pass_until(18);
  store::DoneCommand done = bench_.done_of("a", 1, true);
  done.set_group(leader_.nodes.dispatched.at(0).group);
  bench_.apply(state::Kind::Done, done);
  settle();
  EXPECT_EQ(rows(), (Texts{"5+1 paused run", "15+1  run"}));
}

TEST_F(PauseTest, times_that_nodes_have_run_are_recorded_during_the_pause) {
  bench_.pause(0);
  start("allow", -25, {at(kStart - 15)});
  pass_until(1);
  EXPECT_EQ(rows(), Texts{"-25+2 restored"});
}

class QueuedPauseTest : public PauseTest {
 protected:
  void SetUp() override {
    start("queue", 5);
    pass_until(16);
    bench_.pause(16);
    settle();
    store::DoneCommand done = bench_.done_of("a", 1, true);
    done.set_group(leader_.nodes.dispatched.at(0).group);
    bench_.apply(state::Kind::Done, done);
    pass_until(18);
    ASSERT_EQ(leader_.nodes.dispatched.size(), 1U);
  }
};

TEST_F(QueuedPauseTest, a_queued_run_waits_for_the_resume) {
  const auto due = list_due_jobs(bench_.store.reader(), at(kStart + 18), TimeZone::utc());
  EXPECT_EQ(due.value().at(0).runs, 1U);
  bench_.resume(18);
  settle();
  EXPECT_EQ(rows(), (Texts{"5+1  run", "15+1 queued run"}));
}

TEST_F(QueuedPauseTest, a_queued_run_is_skipped_with_the_others) {
  bench_.resume(18, true);
  settle();
  EXPECT_EQ(rows(), (Texts{"5+1  run", "15+1 paused"}));
}

}  // namespace
}  // namespace dkron::runner
