// Replaying a step of a time that is owed. The pipeline begins with a -> b -> c.
#include "core/runner/owed/owed_fixture.h"
#include "core/state/pipelines/replay_check.h"
#include "core/state/pipelines/replay_plan.h"

namespace dkron::runner {
namespace {

class ReplayingOwed : public testing_support::OwedFixture {
 protected:
  ReplayingOwed() {
    each();
    step("b", "a");
    step("c", "b");
  }

  void fail_at_c() {
    pass_until(10);
    end("ab");
    fail("c");
  }
  void succeed_with(const std::string& name, const std::string& value) {
    end(name, "success: true values <key: '" + name + "' value: '" + value + "'>");
  }
  std::string first_execution(const std::string& name) const {
    const auto rows = state::list_messages<store::Execution>(
        bench_.store.reader(), store::keys::executions_of(bench_.state(name).uid()));
    return model::to_execution(rows->at(0), {}).id();
  }
  std::int64_t bypassed_run(const std::string& name) const {
    const store::Reader& reader = bench_.store.reader();
    const store::JobDefinition job = bench_.definition(name);
    const auto replayed = state::find_replayed_step(reader, job, first_execution(name)).value();
    const auto replay = state::plan_replay(reader, job, replayed).value();
    const auto run = state::find_bypassed_run(reader, job, replayed, replay).value();
    return run ? run->root().group() : 0;
  }
  std::size_t pipeline_runs() const { return bench_.count("y/p/"); }
};

TEST_F(ReplayingOwed, a_replay_above_the_failed_step_continues_its_run) {
  fail_at_c();
  EXPECT_EQ(bypassed_run("b"), 0);
  replay_first("b");
  fail_over();
  end("bc");
  EXPECT_EQ(started(), "abcbc");
  EXPECT_EQ(pipeline_runs(), 1U);
  EXPECT_EQ(owed(), "");
}

TEST_F(ReplayingOwed, another_branch_stays_owed_and_is_all_that_runs_next) {
  step("d", "a");
  fail_at_c();
  fail("d");
  replay_first("b");
  end("bc");
  EXPECT_EQ(owed(), "10+1 failed");
  finish_owed();
  end("d");
  EXPECT_EQ(started(), "abdcbcd");
  EXPECT_EQ(owed(), "");
}

TEST_F(ReplayingOwed, a_request_during_the_replay_runs_only_the_other_branch) {
  step("d", "a");
  fail_at_c();
  fail("d");
  replay_first("b");
  finish_owed();
  EXPECT_EQ(started(), "abdcb");
  end("bc");
  pass_second();
  end("d");
  EXPECT_EQ(started(), "abdcbcd");
  EXPECT_EQ(owed(), "");
}

TEST_F(ReplayingOwed, neither_a_resume_nor_a_mark_nor_a_replay_starts_a_step_beside_it) {
  fail_at_c();
  replay_first("b");
  EXPECT_THAT(plan().jobs, testing::IsEmpty());
  EXPECT_NE(plan("marked_step: 'c'").refusal, "");
  const auto job = state::find_job_rows(bench_.store.reader(), "c").value().value();
  EXPECT_THAT(state::check_duplicate_replay(bench_.store.reader(), job, first_execution("c"))->why,
              testing::HasSubstr("running or waiting"));
}

TEST_F(ReplayingOwed, a_mark_after_the_replay_has_failed_leaves_nothing_to_resume) {
  step("d", "c");
  fail_at_c();
  replay_first("b");
  end("b");
  fail("c");
  resume_run("marked_step: 'c'");
  end("d");
  EXPECT_EQ(started(), "abcbcd");
  EXPECT_EQ(bench_.state("b").pipelines().failed_step(), "");
  EXPECT_EQ(owed(), "");
}

TEST_F(ReplayingOwed, the_rest_gets_values_that_belong_together) {
  step("d", "c");
  pass_until(10);
  end("a");
  succeed_with("b", "old");
  succeed_with("c", "old");
  fail("d");
  replay_first("b");
  succeed_with("b", "new");
  fail("c");
  finish_owed();
  succeed_with("c", "new");
  EXPECT_EQ(started(), "abcdbccd");
  EXPECT_EQ(last_context().values, (model::Values{{"b", "new"}, {"c", "new"}}));
}

TEST_F(ReplayingOwed, the_handler_of_a_failure_that_was_made_up_for_is_not_owed) {
  step("d", "c", "on_parent: 'failure'");
  fail_at_c();
  fail("d");
  replay_first("b");
  end("bc");
  EXPECT_EQ(owed(), "");
}

TEST_F(ReplayingOwed, a_join_that_has_succeeded_does_not_run_again) {
  step("d", "a");
  step("e", "bd");
  fail_at_c();
  end("de");
  replay_first("b");
  end("bc");
  EXPECT_EQ(started(), "abdcebc");
  EXPECT_EQ(owed(), "");
}

TEST_F(ReplayingOwed, a_join_that_was_blocked_follows) {
  step("d", "a");
  step("e", "cd");
  fail_at_c();
  end("d");
  replay_first("b");
  end("bce");
  EXPECT_EQ(owed(), "");
}

TEST_F(ReplayingOwed, a_join_that_another_branch_blocks_gets_the_new_values_later) {
  step("d", "a");
  step("e", "cd");
  pass_until(10);
  end("a");
  succeed_with("b", "old");
  end("c");
  fail("d");
  replay_first("b");
  succeed_with("b", "new");
  end("c");
  finish_owed();
  end("d");
  EXPECT_EQ(started(), "abdcbcde");
  EXPECT_EQ(last_context().values.at("b"), "new");
}

TEST_F(ReplayingOwed, a_step_below_a_join_that_has_succeeded_keeps_the_values_of_that_join) {
  step("d", "a");
  step("e", "cd");
  step("f", "e");
  pass_until(10);
  end("a");
  succeed_with("b", "old");
  end("cde");
  fail("f");
  EXPECT_EQ(bypassed_run("b"), pipeline().run().root().group());
  replay_first("b");
  succeed_with("b", "new");
  end("c");
  finish_owed();
  EXPECT_EQ(started(), "abdcefbcf");
  EXPECT_EQ(last_context().values.at("b"), "old");
}

TEST_F(ReplayingOwed, an_execution_from_before_a_backfill_counts_with_its_own_values) {
  pass_until(10);
  end("a");
  succeed_with("b", "old");
  fail("c");
  backfill_time(10, "include_dependents: true");
  end("a");
  succeed_with("b", "new");
  fail("c");
  replay_first("c");
  EXPECT_EQ(last_context().values.at("b"), "old");
  end("c");
  EXPECT_EQ(owed(), "");
}

TEST_F(ReplayingOwed, a_dismissed_time_does_not_become_owed_again) {
  fail_at_c();
  change_owed("action: DISMISS");
  EXPECT_EQ(bypassed_run("b"), 0);
  replay_first("b");
  fail("b");
  EXPECT_EQ(owed(), "");
}

TEST_F(ReplayingOwed, a_disabled_step_is_no_work_that_is_left) {
  toggle("c");
  pass_until(10);
  end("ab");
  replay_first("b");
  fail("b");
  EXPECT_EQ(owed(), "");
}

TEST_F(ReplayingOwed, a_request_does_not_undo_the_cancellation_of_a_replay) {
  fail_at_c();
  replay_first("b");
  finish_owed();
  cancel_run();
  fail("b");
  pass_second();
  EXPECT_EQ(started(), "abcb");
}

TEST_F(ReplayingOwed, a_dependency_that_was_added_since_is_respected) {
  step("d", "b");
  fail_at_c();
  end("d");
  step("c", "bd");
  replay_first("b");
  end("b");
  EXPECT_THAT(open_runs("c"), testing::IsEmpty());
}

TEST_F(ReplayingOwed, it_is_not_refused_while_a_step_below_is_running) {
  fail_at_c();
  finish_owed();
  EXPECT_EQ(bypassed_run("b"), pipeline().run().root().group());
  EXPECT_EQ(replay_first("b"), ErrorCode::Ok);
  EXPECT_EQ(pipeline_runs(), 2U);
}

TEST_F(ReplayingOwed, a_step_that_was_added_since_still_follows_it) {
  fail_at_c();
  step("d", "b");
  EXPECT_EQ(bypassed_run("b"), pipeline().run().root().group());
  replay_first("b");
  end("bcd");
  EXPECT_EQ(pipeline_runs(), 2U);
}

TEST_F(ReplayingOwed, it_continues_the_run_that_has_taken_over_the_time) {
  fail_at_c();
  backfill_time(10, "include_dependents: true");
  end("ab");
  fail("c");
  replay_first("c");
  end("c");
  EXPECT_EQ(owed(), "");
}

TEST_F(ReplayingOwed, a_time_that_has_succeeded_is_not_owed_if_a_replay_fails) {
  pass_until(10);
  end("abc");
  EXPECT_EQ(bypassed_run("b"), 0);
  replay_first("b");
  fail("b");
  EXPECT_EQ(pipeline_runs(), 2U);
  EXPECT_EQ(owed(), "");
}

TEST_F(ReplayingOwed, a_failed_replay_is_not_resumed_after_a_backfill_has_done_its_work) {
  pass_until(10);
  end("abc");
  replay_first("b");
  end("b");
  fail("c");
  EXPECT_EQ(bench_.state("b").pipelines().failed_step(), "c");
  backfill_time(10, "include_dependents: true from_step: 'b'");
  end("bc");
  EXPECT_EQ(bench_.state("b").pipelines().failed_step(), "");
  EXPECT_EQ(bench_.state("c").settled_run(), bench_.state("c").status_group());
  EXPECT_THAT(plan("", 2).refusal, testing::HasSubstr("taken over"));
}

TEST_F(ReplayingOwed, a_failed_replay_needs_attention_while_any_of_its_failures_is_not_redone) {
  step("d", "b");
  pass_until(10);
  end("abcd");
  replay_first("b");
  end("b");
  fail("cd");
  resume_run("from_step: '" + bench_.state("b").pipelines().failed_step() + "'");
  end(bench_.state("b").pipelines().failed_step());
  EXPECT_NE(bench_.state("b").pipelines().failed_step(), "");
}

TEST_F(ReplayingOwed, it_runs_a_step_that_its_failure_limit_had_disabled_in_the_owed_run) {
  step("c", "b", "stop_on_failure: true");
  run("c");
  fail("c");
  pass_until(10);
  end("ab");
  EXPECT_EQ(owed(), "10+1 missed");
  toggle("c");
  replay_first("b");
  end("bc");
  EXPECT_EQ(owed(), "");
}

TEST_F(ReplayingOwed, a_backfill_makes_up_for_the_failed_replay_of_a_last_step) {
  pass_until(10);
  end("abc");
  replay_first("c");
  fail("c");
  backfill_time(10, "include_dependents: true");
  end("ab");
  EXPECT_NE(bench_.state("c").settled_run(), bench_.state("c").status_group());
  end("c");
  EXPECT_EQ(bench_.state("c").settled_run(), bench_.state("c").status_group());
}

}  // namespace
}  // namespace dkron::runner
