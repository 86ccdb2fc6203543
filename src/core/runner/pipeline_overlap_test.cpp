// Several runs of one pipeline: their order, their limit, and who runs a scheduled time.
#include "core/runner/pipeline_fixture.h"
#include "core/state/backfill/backfill_plan.h"
#include "core/state/backfill/backfill_rows.h"

namespace dkron::runner {
namespace {

using testing_support::at;
using testing_support::kStart;

const std::string kAllMissed = " missed_runs <policy: ALL window_ns: 3600000000000>";

class PipelineOverlap : public testing_support::PipelineFixture {
 protected:
  using Times = std::vector<std::int64_t>;

  void schedule(const std::string& fields) { save("a", fields, 10, "@every 10s"); }
  // The scheduled times for which the job has started, in seconds from the start.
  Times times_of(const std::string& name) const {
    Times times;
    for (const auto& attempt : published<state::AttemptOpened>()) {
      if (attempt.job->name == name)
        times.push_back(attempt.pipeline->scheduled_at.unix_seconds() - kStart);
    }
    return times;
  }
  // The root takes a second, and its child `length`.
  void work_until(std::int64_t last, std::int64_t length) {
    for (auto second = leader_.clock.wall().unix_seconds() - kStart; second <= last; ++second) {
      pass_until(second);
      if (!open_runs("b").empty() && second % length == 0) end("b");
      if (!open_runs("a").empty()) end("a");
    }
  }
  void pause_until(std::int64_t second) {
    pause();
    pass_until(second);
    resume();
  }
  state::Work work_at(std::int64_t second) const {
    return state::read_work(bench_.store.reader(), 1).value()[at(kStart + second)];
  }
  void catch_up(const std::string& request) {
    apply<store::StartBackfillCommand>(
        state::Kind::StartBackfill,
        "name: 'a' uid: 1 request <parallel: 1 missed_only: true " + request +
            "> times <steps_ns: " + std::to_string(at(kStart + 10).unix_nanos()) + ">");
  }
  void launch_without_node() {
    save("a", "", 10);
    step("b", "a");
    store::LaunchCommand launch = bench_.launch_of("a", 10, {});
    launch.clear_next();
    bench_.apply(state::Kind::Launch, launch);
    pass_until(20);
  }
};

class PipelineCatchUp : public PipelineOverlap, public testing::WithParamInterface<std::string> {};

TEST_P(PipelineCatchUp, each_time_passes_a_slower_step_in_order) {
  schedule("concurrency: 'queue'" + kAllMissed);
  step("b", "a", "concurrency: '" + GetParam() + "'");
  pause_until(75);
  work_until(90, 5);
  fail_over();
  work_until(149, 5);
  EXPECT_EQ(times_of("b"), (Times{10, 20, 30, 40, 50, 60, 70, 80, 90, 100, 110, 120, 130, 140}));
  EXPECT_TRUE(published<state::CancelOrdered>().empty());
}

INSTANTIATE_TEST_SUITE_P(Steps, PipelineCatchUp, testing::Values("queue", "forbid", "replace"));

TEST_F(PipelineOverlap, a_step_that_outlasts_the_period_does_not_fall_ever_further_behind) {
  schedule(kAllMissed);
  step("b", "a", "concurrency: 'queue'");
  pause_until(25);
  work_until(400, 20);
  EXPECT_GE(times_of("b").back(), 370);
  EXPECT_TRUE(std::ranges::is_sorted(times_of("b")));
}

TEST_F(PipelineOverlap, the_days_of_a_backfill_pass_a_queue_in_order) {
  save("a", "");
  step("b", "a", "concurrency: 'queue'");
  backfill("a", "parallel: 3 include_dependents: true");
  for (const std::size_t day : {2U, 1U, 0U}) finish(day, true);
  for (std::size_t day = 0; day < 3; ++day) {
    EXPECT_EQ(open_runs("b").at(0).root().group(), pipeline(day).run().root().group());
    end("b");
  }
}

TEST_F(PipelineOverlap, a_join_runs_for_each_of_many_waiting_runs) {
  save("a", "");
  step("b", "a");
  step("c", "a");
  step("d", "bc");
  for (int count = 0; count < 130; ++count) run("a");
  for (const char name : {'a', 'b', 'c', 'd'}) end(std::string(130, name));
  EXPECT_EQ(bench_.state("d").success_count(), 130);
  EXPECT_EQ(bench_.count("y/p/"), 102U);
  EXPECT_EQ(bench_.count("y/g/"), 1U);
}

TEST_F(PipelineOverlap, a_time_beyond_max_active_runs_is_skipped) {
  schedule("max_active_runs: 2");
  step("b", "a");
  work_until(45, 35);
  EXPECT_EQ(rows(), (Texts{"10+1  run", "20+1  run", "30+1 max active runs", "40+1  run"}));
}

TEST_F(PipelineOverlap, a_time_that_is_queued_at_the_limit_does_not_block_a_step_on_its_key) {
  const std::string locked = "concurrency: 'queue' concurrency_key: 'k'";
  schedule(locked + " max_active_runs: 1");
  step("b", "a", locked);
  step("c", "a", locked);
  pass_until(21);
  end("ab");
  fail_over();
  EXPECT_EQ(times_of("a"), Times{10});
  end("c");
  EXPECT_EQ(times_of("a"), (Times{10, 20}));
}

TEST_F(PipelineOverlap, a_catch_up_waits_for_the_limit) {
  schedule("max_active_runs: 1" + kAllMissed);
  step("b", "a");
  pause_until(35);
  work_until(58, 3);
  EXPECT_EQ(times_of("b"), (Times{10, 20, 30, 40, 50}));
  EXPECT_EQ(started(), "ababababab");
}

TEST_F(PipelineOverlap, a_mark_that_restarts_only_a_cleanup_respects_the_limit) {
  schedule("max_active_runs: 1");
  step("b", "a");
  step("c", "b", "on_parent: 'failure'");
  step("d", "c", "on_parent: 'finally'");
  pass_until(10);
  end("a");
  fail("bcd");
  EXPECT_THAT(plan("marked_step: 'b'").jobs, testing::IsEmpty());
  pass_until(20);
  resume_run("marked_step: 'b'");
  EXPECT_EQ(started(), "abcda");
  end("abd");
  pass_until(22);
  EXPECT_EQ(started(), "abcdabdd");
}

TEST_F(PipelineOverlap, a_backfill_at_the_limit_costs_no_regular_run) {
  schedule("max_active_runs: 1");
  step("b", "a");
  backfill("a", "parallel: 3 include_dependents: true");
  pass_until(11);
  end("ab");
  EXPECT_EQ(started(), "aba");
  EXPECT_EQ(times_of("a").back(), 10);
}

TEST_F(PipelineOverlap, a_step_of_a_backfill_does_not_wait_for_the_time_that_waits_for_it) {
  const std::string locked = "concurrency: 'queue' concurrency_key: 'k'";
  schedule(locked + " max_active_runs: 1");
  step("b", "a", locked);
  backfill("a", "parallel: 1 include_dependents: true");
  pass_until(11);
  end("ab");
  EXPECT_EQ(times_of("a").back(), 10);
}

TEST_F(PipelineOverlap, nothing_resumes_a_time_that_a_catch_up_is_about_to_run) {
  launch_without_node();
  pause();
  catch_up("include_dependents: true");
  for (const char* request : {"", "from_step: 'a'", "marked_step: 'a'"})
    EXPECT_THAT(plan(request).refusal, testing::HasSubstr("about to run")) << request;
}

TEST_F(PipelineOverlap, a_replaced_run_that_succeeds_is_not_repeated) {
  schedule("concurrency: 'replace'");
  step("b", "a");
  pass_until(21);
  end("a");
  EXPECT_EQ(outcome("a"), "SUCCESS");
  EXPECT_EQ(attention(), "a");
  resume_run();
  EXPECT_EQ(started(), "aab");
}

TEST_F(PipelineOverlap, a_replaced_step_that_has_lost_its_children_does_not_fail_a_backfill) {
  schedule("");
  step("b", "a", "concurrency: 'replace'");
  step("c", "b");
  for (const std::int64_t second : {10, 20}) {
    pass_until(second);
    end("a");
  }
  end("bbc");
  step("c", "a");
  apply<store::StartBackfillCommand>(
      state::Kind::StartBackfill,
      "name: 'a' uid: 1 request <parallel: 1 include_dependents: true from_step: 'c'> "
      "times <steps_ns: " +
          std::to_string(at(kStart + 10).unix_nanos()) + ">");
  end("c");
  EXPECT_EQ(state::find_backfill(bench_.store.reader(), 1).value()->succeeded(), 1U);
  EXPECT_EQ(attention(), "");
}

TEST_F(PipelineOverlap, a_caught_up_time_is_left_to_its_new_run) {
  launch_without_node();
  hold("b");
  catch_up("include_dependents: true");
  end("a");
  EXPECT_EQ(work_at(10), state::Work::Started);
  EXPECT_THAT(plan().refusal, testing::HasSubstr("taken over"));
  release("b");
  resume_run("", 1);
  end("b");
  EXPECT_EQ(attention(), "");
  EXPECT_EQ(bench_.state("b").blocked_by(), "");
}

TEST_F(PipelineOverlap, a_root_that_was_caught_up_alone_is_not_resumed) {
  launch_without_node();
  catch_up("");
  end("a");
  EXPECT_THAT(plan().refusal, testing::HasSubstr("pipeline mark"));
  resume_run("marked_step: 'a'");
  EXPECT_EQ(started(), "ab");
}

TEST_F(PipelineOverlap, a_resumed_time_is_not_missed_even_before_its_root_starts) {
  launch_without_node();
  EXPECT_EQ(work_at(10), state::Work::NotStarted);
  step_down();
  resume_run();
  EXPECT_EQ(work_at(10), state::Work::Started);
  hold("a");
  fail_over();
  EXPECT_EQ(work_at(10), state::Work::NotStarted);
}

TEST_F(PipelineOverlap, a_missed_time_blocks_the_steps_until_it_is_caught_up) {
  save("a", "missed_runs <policy: SKIP>", 10);
  step("b", "a");
  step_down();
  pass_until(30);
  fail_over();
  pass_until(31);
  EXPECT_EQ(bench_.state("b").blocked_by(), "a");
  catch_up("include_dependents: true");
  end("a");
  EXPECT_EQ(bench_.state("b").blocked_by(), "");
}

}  // namespace
}  // namespace dkron::runner
