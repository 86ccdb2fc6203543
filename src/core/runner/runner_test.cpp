#include "core/runner/runner.h"

#include "core/runner/report.h"

#include "core/runner/test_support.h"

namespace dkron::runner {
namespace {

using testing_support::job_named;
using testing_support::Leader;

constexpr std::size_t kPage = Runner::kPageRuns;

class RunnerTest : public testing::Test {
 protected:
  void open_runs(std::size_t count) {
    leader_.bench.set_job(job_named("a"));
    for (std::size_t i = 1; i <= count; ++i) leader_.bench.launch("a", static_cast<int>(i));
  }
  state::OpenWork open_work() { return *state::list_open_work(leader_.bench.store.reader()); }
  void take_over() {
    runner_.start();
    runner_.take_over(open_work(), [this](const Result<void>& taken) {
      ++answers_;
      taken_ = taken;
    });
  }

  Leader leader_;
  GroupIds groups_{leader_.clock};
  Runner runner_{leader_.services(), groups_};
  int answers_ = 0;
  Result<void> taken_;
};

TEST_F(RunnerTest, takes_open_runs_over_in_pages_that_workers_read) {
  open_runs(2 * kPage + 3);
  take_over();
  EXPECT_TRUE(leader_.nodes.dispatched.empty());  // Nothing is read on the loop.
  leader_.work();
  EXPECT_EQ(leader_.nodes.dispatched.size(), kPage);
  leader_.work();
  EXPECT_EQ(leader_.nodes.dispatched.size(), 2 * kPage);
  EXPECT_EQ(answers_, 0);
  leader_.work();
  EXPECT_EQ(leader_.nodes.dispatched.size(), 2 * kPage + 3);
  EXPECT_EQ(answers_, 1);
  EXPECT_TRUE(taken_);
  EXPECT_TRUE(leader_.workers.tasks.empty());
}

TEST_F(RunnerTest, a_retry_leaves_a_drained_node) {
  store::JobDefinition job = job_named("a");
  job.set_retries(1);
  leader_.bench.set_job(job);
  leader_.bench.launch("a", 1, {"n2"});
  leader_.bench.finish("a", 1, false, "n2");
  leader_.nodes.drained = {"n2"};
  runner_.start();
  runner_.on_change(leader_.bench.changes_of<state::RetryScheduled>().at(0));
  leader_.loop.run();
  leader_.work();
  leader_.commit();
  EXPECT_EQ(leader_.bench.changes_of<state::AttemptOpened>().at(0).node, "n1");
}

TEST_F(RunnerTest, has_taken_over_at_once_when_nothing_is_open) {
  take_over();
  EXPECT_EQ(answers_, 1);
  EXPECT_TRUE(leader_.workers.tasks.empty());
}

TEST_F(RunnerTest, says_when_the_workers_are_too_busy) {
  open_runs(kPage + 1);
  take_over();
  leader_.workers.is_busy = true;
  leader_.work();
  EXPECT_EQ(answers_, 1);
  EXPECT_EQ(taken_.error().code, ErrorCode::Overloaded);
}

TEST_F(RunnerTest, leaves_the_rest_out_when_it_is_stopped_meanwhile) {
  open_runs(2 * kPage);
  take_over();
  leader_.work();
  runner_.stop();
  leader_.work();
  EXPECT_EQ(leader_.nodes.dispatched.size(), kPage);
  EXPECT_EQ(answers_, 1);
  EXPECT_TRUE(leader_.workers.tasks.empty());
}

TEST_F(RunnerTest, leaves_out_the_runs_of_a_job_that_is_gone) {
  open_runs(2);
  take_over();
  store::DeleteJobCommand removal;
  removal.set_name("a");
  leader_.bench.apply(state::Kind::DeleteJob, removal);
  leader_.work();
  EXPECT_TRUE(leader_.nodes.dispatched.empty());
  EXPECT_EQ(answers_, 1);
  EXPECT_TRUE(taken_);
}

TEST_F(RunnerTest, a_cancellation_outlasts_the_deletion_of_the_job_and_an_election) {
  leader_.bench.raise_version(state::kMaxClusterVersion);
  open_runs(1);
  store::CancelRunsCommand cancel;
  cancel.set_uid(leader_.bench.state("a").uid());
  cancel.set_by("me");
  leader_.bench.apply(state::Kind::CancelRuns, cancel);
  store::DeleteJobCommand removal;
  removal.set_name("a");
  leader_.bench.apply(state::Kind::DeleteJob, removal);
  take_over();
  ASSERT_EQ(leader_.nodes.dispatched.size(), 1U);
  EXPECT_EQ(leader_.nodes.dispatched[0].canceled_by, "me");
  ASSERT_EQ(leader_.nodes.canceled.size(), 1U);
  EXPECT_EQ(leader_.nodes.canceled[0].by, "me");
}

TEST_F(RunnerTest, retries_and_children_that_wait_are_taken_over_too) {
  auto parent = job_named("p");
  parent.set_retries(1);
  leader_.bench.set_job(parent);
  leader_.bench.set_job(job_named("c", "p"));
  leader_.bench.launch("p", 1);
  leader_.bench.finish("p", 1, true);
  leader_.bench.launch("p", 2);
  leader_.bench.finish("p", 2, false);
  take_over();
  leader_.work();
  EXPECT_EQ(answers_, 1);
  leader_.work();  // The children's jobs.
  leader_.loop.pass(kRetryCap * 2);
  EXPECT_EQ(leader_.proposals.size(), 2U);
}

TEST_F(RunnerTest, a_limit_runs_on_through_a_pause_that_is_taken_over) {
  auto job = job_named("a");
  job.set_retries(1);
  job.set_max_run_time_ns(Duration(minutes(1)).count());
  job.mutable_retry_pauses()->set_delay_ns(Duration(hours(6)).count());
  job.mutable_retry_pauses()->set_max_delay_ns(Duration(hours(6)).count());
  leader_.bench.set_job(job);
  leader_.bench.launch("a", leader_.clock.wall().unix_nanos());
  leader_.bench.finish("a", leader_.clock.wall().unix_nanos(), false);
  take_over();
  leader_.work();
  leader_.loop.pass(minutes(1));
  ASSERT_EQ(leader_.proposals.size(), 1U);
  leader_.commit();
  EXPECT_TRUE(open_work().groups.empty());
}

TEST_F(RunnerTest, dispatches_a_run_that_is_past_its_limit_only_as_canceled) {
  for (const char* name : {"a", "b"}) {
    auto job = job_named(name);
    job.set_max_run_time_ns(Duration(minutes(1)).count());
    leader_.bench.set_job(job);
  }
  const std::int64_t expired = (leader_.clock.wall() - seconds(61)).unix_nanos();
  leader_.bench.launch("a", expired);
  leader_.bench.launch("b", (leader_.clock.wall() - seconds(59)).unix_nanos());
  take_over();
  leader_.work();
  ASSERT_EQ(leader_.nodes.dispatched.size(), 1U);
  EXPECT_NE(leader_.nodes.dispatched[0].group, expired);

  leader_.loop.pass(milliseconds(1));
  leader_.commit();
  runner_.on_change(leader_.bench.changes_of<state::CancelOrdered>().at(0));
  ASSERT_EQ(leader_.nodes.dispatched.size(), 2U);
  EXPECT_EQ(leader_.nodes.dispatched[1].group, expired);
  EXPECT_EQ(leader_.nodes.dispatched[1].canceled_by, "its max_run_time of 1m0s");
  EXPECT_EQ(leader_.nodes.canceled.size(), 1U);

  runner_.stop();
  take_over();
  leader_.work();
  ASSERT_EQ(leader_.nodes.dispatched.size(), 4U);
  EXPECT_EQ(leader_.nodes.dispatched[2].canceled_by, "its max_run_time of 1m0s");
  EXPECT_EQ(leader_.nodes.canceled.size(), 2U);
}

TEST_F(RunnerTest, chooses_no_nodes_for_a_child_that_it_cannot_read_and_tries_again) {
  take_over();
  leader_.bench.store.batch().put(store::keys::definition("child"), "\xff");
  ASSERT_TRUE(leader_.bench.store.commit());
  state::FollowUpOpened opened;
  opened.follow_up.add_children("child");
  runner_.on_change(opened);
  leader_.work();
  EXPECT_TRUE(leader_.proposals.empty());
  leader_.loop.pass(Runner::kAgain);
  EXPECT_EQ(leader_.workers.tasks.size(), 1U);
}

TEST_F(RunnerTest, tries_delayed_children_again_and_forgets_them_when_it_stops) {
  take_over();
  leader_.workers.is_busy = true;
  for (const char* parent : {"a", "b"}) {
    state::FollowUpOpened opened;
    opened.follow_up.set_job_name(parent);
    opened.follow_up.add_children("child");
    runner_.on_change(opened);
  }
  leader_.workers.is_busy = false;
  leader_.loop.pass(Runner::kAgain);
  leader_.work();
  EXPECT_EQ(leader_.proposals.size(), 2U);

  leader_.workers.is_busy = true;
  state::FollowUpOpened opened;
  opened.follow_up.add_children("child");
  runner_.on_change(opened);
  leader_.workers.is_busy = false;
  runner_.stop();
  runner_.start();
  leader_.loop.pass(2 * Runner::kAgain);
  EXPECT_TRUE(leader_.workers.tasks.empty());
}

}  // namespace
}  // namespace dkron::runner
