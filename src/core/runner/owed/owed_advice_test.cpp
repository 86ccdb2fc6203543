#include "core/runner/owed/owed_advice.h"

#include "core/runner/owed/owed_fixture.h"

namespace dkron::runner {
namespace {

class AdviceOnOwed : public testing_support::OwedFixture {
 protected:
  using Action = OwedAdvice::Action;

  // For the first entry.
  OwedAdvice advice() const {
    const store::Reader& reader = bench_.store.reader();
    const state::FoundJob job{bench_.definition("a"), bench_.state("a")};
    const auto running = state::TimesInProgress::read(reader, job.state).value();
    return advise_on_owed(reader, job, running, entries().at(0), leader_.clock.wall()).value();
  }
};

TEST_F(AdviceOnOwed, names_a_hung_run_with_the_same_concurrency_key) {
  each("concurrency: 'forbid' concurrency_key: 'k'");
  save("x", "concurrency: 'forbid' concurrency_key: 'k'");
  pass_on_hold(11);
  run("x");
  pass_until(75);
  EXPECT_EQ(advice().action, Action::CancelRun);
  EXPECT_EQ(advice().target, "x");
}

TEST_F(AdviceOnOwed, an_older_healthy_pipeline_run_does_not_hide_a_hung_run_on_the_key) {
  save("a", "max_active_runs: 1 concurrency: 'forbid' concurrency_key: 'k'", 10, "@every 100s");
  step("b", "a");
  save("x", "concurrency: 'forbid' concurrency_key: 'k'");
  pass_until(10);
  end("a");
  pass_until(100);
  end("b");
  pass_until(110);
  end("a");
  pass_until(120);
  run("x");
  pass_until(225);
  EXPECT_TRUE(bench_.state("a").has_hung_run());
  pass_until(315);
  ASSERT_EQ(owed(), "310+1 missed");
  EXPECT_EQ(advice().target, "x");
}

TEST_F(AdviceOnOwed, does_not_count_the_wait_for_a_slot_as_hanging) {
  fill_pool();
  each("concurrency: 'forbid' pool: 'p'");
  pass_until(60);
  end("x");
  pass_until(115);
  EXPECT_EQ(advice().action, Action::Finish);
  pass_until(125);
  EXPECT_EQ(advice().action, Action::CancelRun);
}

TEST_F(AdviceOnOwed, first_enables_a_job_that_has_reached_its_failure_limit) {
  each("stop_on_failure: true");
  pass_until(10);
  fail("a");
  EXPECT_EQ(advice().action, Action::Enable);
}

TEST_F(AdviceOnOwed, names_the_hold_that_keeps_a_backfill_from_running_the_time) {
  each();
  pass_on_hold(21);
  backfill_time(10, "missed_only: true");
  end("a");
  hold("a");
  backfill_time(20, "missed_only: true");
  EXPECT_EQ(advice().action, Action::Release);
}

TEST_F(AdviceOnOwed, names_what_keeps_a_repair_from_taking_a_slot) {
  fill_pool();
  each("pool: 'p'");
  pass_on_hold(11);
  finish_owed();
  ASSERT_EQ(open_runs("a").size(), 1U);
  EXPECT_EQ(advice().action, Action::Wait);
  hold("a");
  EXPECT_EQ(advice().action, Action::Release);
  release("a");
  pause();
  EXPECT_EQ(advice().action, Action::ResumeScheduler);
}

TEST_F(AdviceOnOwed, lets_a_job_that_has_never_succeeded_finish_a_time) {
  each();
  pass_on_hold(11);
  finish_owed();
  pass_until(79);
  EXPECT_EQ(advice().action, Action::Wait);
}

TEST_F(AdviceOnOwed, but_does_not_wait_for_that_run_without_a_limit) {
  each("concurrency: 'forbid'");
  pass_on_hold(11);
  finish_owed();
  leader_.loop.pass(hours(5));
  settle();
  EXPECT_EQ(advice().action, Action::Wait);
  leader_.loop.pass(hours(2));
  settle();
  EXPECT_EQ(advice().action, Action::CancelRun);
}

}  // namespace
}  // namespace dkron::runner
