// The failure limit, expect_success_within and wait_for_node.
#include <gmock/gmock.h>

#include "core/runner/leader_fixture.h"
#include "domain/model/run_limit.h"

namespace dkron::runner {
namespace {

using testing::ElementsAre;
using testing_support::at;
using testing_support::kStart;

class JobOptionsTest : public testing_support::LeaderFixture {
 protected:
  void save(const store::JobDefinition& job) {
    store::SetJobCommand command;
    *command.mutable_definition() = job;
    model::set_time(command.mutable_now(), leader_.clock.wall());
    if (job.parent_job().empty())
      model::set_time(command.mutable_next(), leader_.clock.wall() + seconds(10));
    ASSERT_EQ(bench_.apply(state::Kind::SetJob, command).code, ErrorCode::Ok);
    publish();
  }
  // The job "a" is due every ten seconds.
  void start() {
    job_.set_schedule("@every 10s");
    save(job_);
    become_leader();
  }
  void run_next(bool success) {
    pass_until(leader_.clock.wall().unix_seconds() - kStart + 10);
    finish(leader_.nodes.dispatched.size() - 1, success);
  }

  store::JobDefinition job_ = testing_support::job_named("a");
};

TEST_F(JobOptionsTest, consecutive_failures_disable_the_job_once_and_enabling_resets_the_count) {
  job_.set_disable_after_failures(2);
  start();
  for (const bool success : {false, true, false}) run_next(success);
  EXPECT_FALSE(bench_.definition("a").disabled());
  run_next(false);
  pass_until(100);
  EXPECT_THAT(dispatched(), ElementsAre(10, 20, 30, 40));
  EXPECT_EQ(bench_.definition("a").changed_by(), "disable_after_failures");
  ASSERT_EQ(published<state::JobAutoDisabled>().size(), 1U);
  EXPECT_EQ(bench_.state("a").disabled_reason(), "2 consecutive runs failed");

  save(job_);
  run_next(false);
  EXPECT_FALSE(bench_.definition("a").disabled());
  EXPECT_EQ(bench_.state("a").disabled_reason(), "");
}

TEST_F(JobOptionsTest, stop_on_failure_waits_for_retries_and_ignores_a_cancellation) {
  job_.set_stop_on_failure(true);
  job_.set_retries(1);
  start();
  pass_until(10);
  store::CancelRunsCommand cancel;
  cancel.set_uid(bench_.definition("a").uid());
  cancel.set_by("ann");
  bench_.apply(state::Kind::CancelRuns, cancel);
  finish(0, false);
  run_next(false);
  EXPECT_FALSE(bench_.definition("a").disabled());
  finish(2, false);
  EXPECT_TRUE(bench_.definition("a").disabled());
}

TEST_F(JobOptionsTest, a_run_canceled_while_it_waits_for_a_retry_is_no_failure) {
  job_.set_disable_after_failures(5);
  job_.set_retries(1);
  store::RetryPauses& pauses = *job_.mutable_retry_pauses();
  pauses.set_delay_ns(Duration(seconds(5)).count());
  pauses.set_max_delay_ns(pauses.delay_ns());
  pauses.set_factor_percent(100);
  start();
  bench_.raise_version(state::kMaxClusterVersion);
  run_next(false);
  store::CancelRunsCommand cancel;
  cancel.set_uid(bench_.definition("a").uid());
  cancel.set_by("ann");
  ASSERT_EQ(bench_.apply(state::Kind::CancelRuns, cancel).code, ErrorCode::Ok);
  EXPECT_EQ(bench_.state("a").consecutive_failures(), 0U);
}

TEST_F(JobOptionsTest, a_run_without_a_node_counts_as_a_failure) {
  job_.set_stop_on_failure(true);
  leader_.nodes.dead.insert("n1");
  start();
  pass_until(60);
  EXPECT_EQ(rows(), Texts{"10+1 no target"});
  state::JobSummary summary;
  ASSERT_TRUE(leader_.index.find(bench_.definition("a").uid(), &summary));
  EXPECT_TRUE(summary.disabled);
}

TEST_F(JobOptionsTest, the_failure_limit_records_the_times_that_were_waiting) {
  job_.set_stop_on_failure(true);
  job_.set_wait_for_node_ns(Duration(seconds(25)).count());
  leader_.nodes.dead.insert("n1");
  bench_.raise_version(state::kMaxClusterVersion);
  start();
  pass_until(100);
  EXPECT_EQ(rows(), (Texts{"10+1 no target", "20+1 edited"}));
  EXPECT_EQ(model::get_time(bench_.ledger("a").front().last()), at(kStart + 35));
}

TEST_F(JobOptionsTest, max_run_time_that_disables_a_job_records_the_times_due_since_the_launch) {
  job_.set_stop_on_failure(true);
  job_.set_retries(1);
  bench_.raise_version(state::kMaxClusterVersion);
  save(job_);
  ASSERT_TRUE(bench_.launch("a", 10).launched());
  bench_.finish("a", 10, false);
  store::CancelRunsCommand cancel;
  cancel.set_uid(bench_.definition("a").uid());
  cancel.set_by(model::name_run_limit(seconds(30)));
  model::set_time(cancel.mutable_now(), at(kStart + 40));
  ASSERT_EQ(bench_.apply(state::Kind::CancelRuns, cancel).code, ErrorCode::Ok);
  EXPECT_TRUE(bench_.definition("a").disabled());
  EXPECT_EQ(model::get_time(bench_.ledger("a").front().last()), at(kStart + 40));
}

TEST_F(JobOptionsTest, a_missing_success_is_reported_once_for_each_period_without_one) {
  job_.set_expect_success_within_ns(Duration(seconds(25)).count());
  start();
  run_next(true);
  pass_until(34);
  EXPECT_EQ(published<state::SuccessOverdue>().size(), 0U);
  pass_until(36);
  step_down();
  become_leader();
  pass_until(70);
  ASSERT_EQ(published<state::SuccessOverdue>().size(), 1U);
  EXPECT_EQ(published<state::SuccessOverdue>()[0].last_success, at(kStart + 10));

  run_next(true);
  EXPECT_FALSE(bench_.state("a").is_success_overdue());
  job_.set_disabled(true);
  save(job_);
  step_down();
  become_leader();
  pass_until(106);
  EXPECT_EQ(published<state::SuccessOverdue>().size(), 2U);
}

TEST_F(JobOptionsTest, a_time_waits_for_its_node_beyond_the_missed_run_window_and_a_failover) {
  job_.set_wait_for_node_ns(Duration(minutes(5)).count());
  job_.mutable_missed_runs()->set_policy(store::MissedRuns::ALL);
  job_.mutable_missed_runs()->set_window_ns(Duration(seconds(1)).count());
  leader_.nodes.dead.insert("n1");
  start();
  pass_until(15);
  step_down();
  become_leader();
  pass_until(35);
  EXPECT_EQ(rows(), Texts{});
  step_down();
  leader_.nodes.dead.clear();
  become_leader();
  pass_until(39);
  EXPECT_THAT(dispatched(), ElementsAre(10, 20, 30));
}

TEST_F(JobOptionsTest, each_time_fails_when_its_own_wait_is_over) {
  job_.set_wait_for_node_ns(Duration(seconds(45)).count());
  leader_.nodes.dead.insert("n1");
  start();
  pass_until(54);
  EXPECT_EQ(rows(), Texts{});
  pass_until(66);
  EXPECT_EQ(rows(), Texts{"10+2 no target"});
  leader_.nodes.dead.clear();
  pass_until(67);
  EXPECT_EQ(rows(), (Texts{"10+2 no target", "30+3 superseded", "60+1  run"}));
}

TEST_F(JobOptionsTest, a_dependent_job_waits_for_its_node) {
  start();
  store::JobDefinition child = testing_support::job_named("b", "a");
  (*child.mutable_tags()->mutable_entries())["node"] = "n2";
  child.set_wait_for_node_ns(Duration(seconds(5)).count());
  save(child);
  leader_.nodes.dead.insert("n2");
  run_next(true);
  pass_until(14);
  EXPECT_EQ(bench_.state("b").error_count(), 0);
  pass_until(16);
  EXPECT_EQ(bench_.state("b").error_count(), 1);
  pass_until(20);
  finish(1, true);
  leader_.nodes.dead.clear();
  pass_until(22);
  EXPECT_EQ(leader_.nodes.dispatched.back().node, "n2");
}

}  // namespace
}  // namespace dkron::runner
