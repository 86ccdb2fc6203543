// The steps of one pipeline run: outcomes, resumes, marks, cancellation, edits and values.
#include "core/runner/pipeline_fixture.h"
#include "core/state/backfill/backfill_rows.h"
#include "security.pb.h"

namespace dkron::runner {
namespace {

const std::string kFinally = "on_parent: 'finally'";
const std::string kAnyParent = "parents_needed: 'any'";

// a -> b, c -> d
class PipelineSteps : public testing_support::PipelineFixture {
 protected:
  using PipelineFixture::PipelineFixture;
  void SetUp() override {
    save("a", "");
    step("b", "a");
    step("c", "a");
    step("d", "bc");
  }
  static std::string with_value(const std::string& name, const std::string& value) {
    return "success: true values <key: '" + name + "' value: '" + value + "'>";
  }
  model::Values last_values() const { return leader_.nodes.dispatched.back().pipeline->values; }
};

TEST_F(PipelineSteps, a_resume_repeats_no_step_that_succeeded) {
  step("e", "c", "on_parent: 'always'");
  step("f", "c", "on_parent: 'failure'");
  run("a");
  end("ab");
  fail("cf");
  end("e");
  EXPECT_EQ(bench_.state("d").blocked_by(), "c");
  EXPECT_EQ(attention(), "c");
  resume_run();
  EXPECT_EQ(bench_.state("d").blocked_by(), "");
  fail_over();
  end("cd");
  EXPECT_EQ(started(), "abcefcd");
  EXPECT_EQ(outcome("f"), "NOT_NEEDED");
  EXPECT_EQ(attention(), "");
  EXPECT_EQ(plan().jobs, Texts());
}

TEST_F(PipelineSteps, a_skipped_last_step_needs_attention_until_a_run_succeeds) {
  hold("d");
  run("a");
  end("abc");
  EXPECT_EQ(attention(), "d");
  EXPECT_EQ(plan().stopped["d"], "it is on hold");
  release("d");
  run("a");
  end("abc");
  EXPECT_EQ(attention(), "d");
  end("d");
  EXPECT_EQ(attention(), "");
}

TEST_F(PipelineSteps, resumed_steps_wait_for_their_key_and_for_each_other) {
  const std::string locked = "concurrency: 'forbid' concurrency_key: 'k'";
  step("b", "a", locked);
  step("c", "a", locked);
  save("x", locked);
  run("a");
  end("a");
  fail("bc");
  run("x");
  resume_run();
  std::int64_t second = 0;
  for (const char* name : {"x", "b", "c"}) {
    pass_until(second += 2);
    EXPECT_EQ(bench_.count("g/"), 1U);
    end(name);
  }
  EXPECT_EQ(started(), "abcxbcd");
}

TEST_F(PipelineSteps, a_lost_step_starts_again_only_on_request) {
  run("a");
  end("ab");
  const std::int64_t group = open_runs("c").at(0).group();
  end("c", "lost: true");
  EXPECT_EQ(plan().jobs, Texts());
  EXPECT_EQ(plan().uncertain, Texts{"c"});
  EXPECT_EQ(plan("include_may_have_run: true").jobs, Texts{"c"});
  EXPECT_EQ(plan("from_step: 'c'").jobs, Texts{"c"});
  EXPECT_THAT(plan("from_step: 'a'").refusal, testing::HasSubstr("may still be running"));
  report("c", group, with_value("rows", "7"));
  EXPECT_EQ(attention(), "d");
  resume_run();
  EXPECT_EQ(started(), "abcd");
  EXPECT_EQ(last_values(), (model::Values{{"rows", "7"}}));
}

TEST_F(PipelineSteps, finally_waits_for_everything_above_it_and_runs_again_after_a_resume) {
  step("z", "d", kFinally);
  run("a");
  end("a");
  fail("b");
  EXPECT_EQ(outcome("d"), "BLOCKED");
  EXPECT_EQ(outcome("z"), "WAITING");
  end("c");
  EXPECT_EQ(plan().jobs, Texts()) << "the cleanup is running";
  EXPECT_EQ(replay_first("b"), ErrorCode::Conflict);
  end("z");
  resume_run();
  end("bdz");
  EXPECT_EQ(started(), "abczbdz");
}

TEST_F(PipelineSteps, a_resume_waits_for_the_steps_that_follow_the_cleanup) {
  step("y", "a", kFinally);
  step("z", "y");
  run("a");
  fail("a");
  end("y");
  EXPECT_EQ(plan().jobs, Texts());
  end("z");
  EXPECT_EQ(plan().jobs, Texts{"a"});
}

TEST_F(PipelineSteps, a_resume_waits_until_the_handler_of_the_failure_has_started) {
  step("f", "a", "on_parent: 'failure' concurrency: 'queue'");
  run("f");
  run("a");
  fail("a");
  EXPECT_EQ(plan().jobs, Texts());
  end("f");
  EXPECT_EQ(plan().jobs, Texts{"a"});
}

TEST_F(PipelineSteps, a_resume_also_waits_for_the_handler_of_a_failure_further_down) {
  step("f", "a", "on_parent: 'failure'");
  step("g", "f", "on_parent: 'always' concurrency: 'queue'");
  run("g");
  run("a");
  fail("af");
  EXPECT_EQ(plan().jobs, Texts());
  EXPECT_NE(plan("marked_step: 'a'").refusal, "");
  end("g");
  EXPECT_EQ(plan().jobs, Texts{"a"});
}

TEST_F(PipelineSteps, a_last_step_that_succeeds_while_it_is_replaced_completes_its_run) {
  step("d", "bc", "concurrency: 'replace'");
  for (int count = 0; count < 2; ++count) {
    run("a");
    end("abc");
  }
  end("d");
  EXPECT_TRUE(state::has_succeeded(pipeline().run()));
}

TEST_F(PipelineSteps, a_finally_step_cannot_be_marked_while_a_step_above_it_runs_again) {
  step("t", "d", "on_parent: 'finally'");
  run("a");
  end("ab");
  fail("c");
  end("t", "lost: true");
  resume_run();
  EXPECT_THAT(plan("marked_step: 't'").refusal, testing::HasSubstr("above it has not finished"));
  end("cd");
  EXPECT_EQ(plan("marked_step: 't'").refusal, "");
}

TEST_F(PipelineSteps, a_cancellation_ends_steps_wherever_they_wait_and_spares_the_cleanup) {
  fill_pool();
  step("c", "a", "pool: 'p'");
  step("q", "a", "concurrency: 'queue'");
  step("f", "b", "on_parent: 'failure'");
  step("z", "dq", kFinally);
  run("q");
  run("a");
  end("a");
  cancel_run();
  fail("b");
  for (const char* name : {"b", "c", "d", "q"}) EXPECT_EQ(outcome(name), "CANCELED") << name;
  end("zxq");
  EXPECT_EQ(started(), "xqabz");
  resume_run();
  end("bcqdz");
  EXPECT_TRUE(state::has_succeeded(pipeline().run()));
}

TEST_F(PipelineSteps, a_cancellation_ends_triggers_that_a_recovery_pause_delays) {
  run("a");
  apply<store::PauseSchedulerCommand>(state::Kind::PauseScheduler, "holds_all: true");
  end("a");
  cancel_run();
  EXPECT_FALSE(state::is_running(pipeline().run()));
  EXPECT_EQ(bench_.ledger("b").at(0).reason(), store::LedgerRow::CANCELED);
}

TEST_F(PipelineSteps, resuming_from_a_step_repeats_it_and_those_below) {
  step("e", "bc", kAnyParent);
  run("a");
  end("abcee");
  EXPECT_NE(plan("from_step: 'b'").refusal, "");
  end("d");
  resume_run("from_step: 'b'");
  end("bde");
  EXPECT_EQ(started(), "abcedebde");
}

TEST_F(PipelineSteps, a_mark_continues_below_the_step_only) {
  step("e", "b");
  run("a");
  end("a");
  fail("bc");
  EXPECT_NE(plan("marked_step: 'a'").refusal, "");
  resume_run("marked_step: 'b' marked_values <key: 'k' value: 'v'>");
  EXPECT_EQ(last_values(), (model::Values{{"k", "v"}}));
  end("e");
  EXPECT_EQ(started(), "abce");
  EXPECT_EQ(bench_.state("d").blocked_by(), "c");
  EXPECT_EQ(attention(), "c");
}

TEST_F(PipelineSteps, a_step_below_a_mark_waits_for_the_values_of_a_lost_step_above_it) {
  step("e", "b");
  run("a");
  const std::int64_t group = open_runs("a").at(0).group();
  end("a", "lost: true");
  resume_run("marked_step: 'b'");
  EXPECT_EQ(started(), "a");
  EXPECT_EQ(bench_.state("e").blocked_by(), "a");
  report("a", group, with_value("k", "v"));
  resume_run();
  EXPECT_EQ(open_runs("e").at(0).step().received().at("k"), "v");
}

TEST_F(PipelineSteps, any_parent_triggers_a_run_in_a_backfill_and_a_canceled_one_counts) {
  step("d", "bc", kAnyParent);
  step("e", "d");
  backfill("a", "parallel: 1 include_dependents: true");
  end("abc");
  end("d", "canceled_by: 'max_run_time'");
  end("de");
  EXPECT_EQ(started(), "abcddea");
  EXPECT_EQ(outcome("d"), "CANCELED");
  EXPECT_EQ(state::find_backfill(bench_.store.reader(), 1).value()->failed(), 1U);
}

TEST_F(PipelineSteps, each_part_is_done_once_with_the_values_of_its_own_branch) {
  step("d", "bc", kAnyParent);
  step("e", "d");
  run("a");
  end("a");
  end("c", with_value("k", "c"));
  end("b", with_value("k", "b"));
  EXPECT_EQ(last_values().at("k"), "b");
  end("d");
  fail("de");
  resume_run();
  EXPECT_EQ(open_runs("d").at(0).step().received().at("k"), "b");
  EXPECT_EQ(open_runs("e").at(0).step().received().at("k"), "c");
  end("dee");
  EXPECT_EQ(started(), "abcddedee");
  EXPECT_TRUE(state::has_succeeded(pipeline().run()));
}

TEST_F(PipelineSteps, the_late_success_of_a_parent_leaves_its_part_for_a_resume) {
  step("d", "bc", kAnyParent);
  run("a");
  end("abd");
  const std::int64_t group = open_runs("c").at(0).group();
  end("c", "lost: true");
  report("c", group, "success: true");
  EXPECT_EQ(attention(), "d");
  resume_run();
  end("d");
  EXPECT_EQ(started(), "abcdd");
  EXPECT_EQ(attention(), "");
}

TEST_F(PipelineSteps, a_late_success_does_not_hide_the_failure_of_another_parent) {
  step("h", "bc", kAnyParent + " on_parent: 'failure'");
  run("a");
  end("a");
  const std::int64_t group = open_runs("b").at(0).group();
  end("b", "lost: true");
  report("b", group, "success: true");
  fail("c");
  EXPECT_EQ(started(), "abchh");
}

TEST_F(PipelineSteps, a_resume_by_the_lost_servers_decides_the_step) {
  run("a");
  end("ab");
  apply<store::RecallRunCommand>(state::Kind::RecallRun,
                                 "uid: 3 group: " + std::to_string(groups_.next()) +
                                     " attempts <node: 'n1' attempt: 1> " + root_text(0));
  fail("c");
  end("cd");
  EXPECT_TRUE(state::has_succeeded(pipeline().run()));
}

TEST_F(PipelineSteps, a_run_keeps_its_graph) {
  step("e", "d");
  run("a");
  step("n", "a");
  step("d", "bn");
  apply<store::DeleteJobCommand>(state::Kind::DeleteJob, "name: 'e'");
  end("abcd");
  EXPECT_EQ(started(), "abcd");
  EXPECT_EQ(plan().stopped["e"], "it was deleted");
  run("a");
  end("abndc");
  EXPECT_TRUE(state::has_succeeded(pipeline(1).run()));
}

TEST_F(PipelineSteps, the_nearest_value_wins_and_inputs_reach_the_steps_that_ask) {
  step("e", "d",
       "executor: 'shell' executor_config <entries <key: 'command' value: '$DAY $PATH'>>");
  apply<store::ManualRunCommand>(
      state::Kind::ManualRun, "name: 'a' targets: 'n1' group: " + std::to_string(groups_.next()) +
                                  " inputs <env <key: 'DAY' value: '1'> env <key: 'DA' value: '2'>"
                                  " env <key: 'PATH' value: '3'>>");
  end("a", with_value("k", "a"));
  end("b", with_value("k", "b"));
  end("cd");
  EXPECT_EQ(last_values(), (model::Values{{"DA", "2"}, {"DAY", "1"}, {"PATH", "3"}, {"k", "b"}}));
  EXPECT_EQ(leader_.nodes.dispatched.back().inputs->env, (model::Values{{"DAY", "1"}}));
}

TEST_F(PipelineSteps, with_policies_a_step_gets_only_the_variables_that_it_declares) {
  apply<store::SetPolicyCommand>(state::Kind::SetPolicy, "policy <name: 'team' rules: '{}'>");
  save("a", "inputs <key: 'TOOL' value <default_value: 'root'>>");
  step("b", "a", "executor: 'shell' executor_config <entries <key: 'command' value: '$TOOL'>>");
  step("c", "a", "inputs <key: 'TOOL' value <>>");
  run("a");
  end("a");
  EXPECT_FALSE(open_runs("b").at(0).has_inputs());
  EXPECT_THAT(pipeline().step(1)->warning(), testing::HasSubstr("must declare"));
  EXPECT_EQ(open_runs("c").at(0).inputs().env().at("TOOL"), "root");
}

TEST_F(PipelineSteps, a_step_says_if_distant_values_do_not_fit) {
  const std::string chain = "defghijklmn";
  for (std::size_t i = 1; i < chain.size(); ++i) step(chain.substr(i, 1), chain.substr(i - 1, 1));
  run("a");
  end("abc");
  for (const char name : chain) end({name}, with_value({name}, std::string(4'000, 'x')));
  EXPECT_EQ(last_values().begin()->first, "e");
  EXPECT_THAT(pipeline().step(*pipeline().graph().find("n"))->warning(),
              testing::HasSubstr("32 KiB"));
}

TEST_F(PipelineSteps, a_replay_has_its_values_and_leaves_nothing_for_a_resume) {
  run("a");
  end("a", with_value("folder", "17"));
  end("b");
  fail("c");
  replay_first("c");
  EXPECT_EQ(last_values(), (model::Values{{"folder", "17"}}));
  end("cd");
  EXPECT_TRUE(state::has_succeeded(pipeline().run()));
  replay_first("d");
  EXPECT_EQ(last_values(), (model::Values{{"folder", "17"}}));
  fail("d");
  EXPECT_EQ(outcome("d"), "SUCCESS");
  EXPECT_EQ(bench_.count("y/p/"), 1U);
}

TEST_F(PipelineSteps, a_backfill_from_a_step_has_the_values_of_the_earlier_run) {
  backfill("a", "parallel: 3 include_dependents: true");
  end("aaa", with_value("k", "v"));
  end("bbbcccddd");
  const std::size_t before = started().size();
  apply<store::StartBackfillCommand>(
      state::Kind::StartBackfill,
      "name: 'a' uid: 1 request <parallel: 1 include_dependents: true from_step: 'c'> "
      "times <steps_ns: [3, 1]> previous_id: " +
          std::to_string(state::find_backfill(bench_.store.reader(), 1).value()->id()));
  EXPECT_EQ(last_values(), (model::Values{{"k", "v"}}));
  end("cdcd");
  EXPECT_EQ(started().substr(before), "cdcd");
  EXPECT_EQ(outcome("b", 4), "NOT_NEEDED");
  EXPECT_EQ(state::find_backfill(bench_.store.reader(), 1).value()->succeeded(), 2U);
}

TEST_F(PipelineSteps, a_new_leader_continues_a_change_that_takes_several_entries) {
  steps_limit_ = 1'000;
  for (int number = 0; number < 600; ++number) step("n" + std::to_string(number), "a");
  run("a");
  step_down();
  fail("a");
  EXPECT_TRUE(pipeline().run().is_behind());
  EXPECT_EQ(outcome("n599"), "WAITING");
  fail_over();
  EXPECT_EQ(bench_.state("n599").blocked_by(), "a");
  resume_run();
  EXPECT_EQ(bench_.state("n599").blocked_by(), "");
  end("a");
  EXPECT_EQ(bench_.count("g/"), 602U);
}

TEST_F(PipelineSteps, the_steps_of_a_deleted_root_are_erased_over_several_entries) {
  store::Root root;
  root.set_uid(1);
  for (int number = 0; number < 13'000; ++number) {
    root.set_group(number / 100);
    bench_.store.batch().put(state::step_key(root, std::to_string(number)), "");
  }
  ASSERT_TRUE(bench_.store.commit());
  step_down();
  for (const std::string name : {"d", "c", "b", "a"})
    apply<store::DeleteJobCommand>(state::Kind::DeleteJob, "name: '" + name + "'");
  EXPECT_EQ(bench_.count("y/s/"), 7'000U);
  fail_over();
  EXPECT_EQ(bench_.count("y/s/") + bench_.count("f/"), 0U);
}

class UpgradedPipeline : public PipelineSteps {
 protected:
  UpgradedPipeline() : PipelineSteps(9) {}
};

TEST_F(UpgradedPipeline, runs_of_version_9_continue_and_can_be_resumed) {
  step("e", "bc", kAnyParent);
  run("a");
  fail("a");
  run("a");
  end("ab");
  apply<store::SetClusterVersionCommand>(state::Kind::SetClusterVersion, "version: 10");
  end("cdee");
  EXPECT_TRUE(state::has_succeeded(pipeline(1).run()));
  resume_run();
  end("abcdee");
  EXPECT_TRUE(state::has_succeeded(pipeline().run()));
}

TEST_F(UpgradedPipeline, a_backfill_from_a_step_finds_the_values_of_version_9) {
  save("a", "", 1, "@every 2h");
  pass_until(2);
  end("a", with_value("k", "v"));
  fail("bc");
  apply<store::SetClusterVersionCommand>(state::Kind::SetClusterVersion, "version: 10");
  apply<store::StartBackfillCommand>(
      state::Kind::StartBackfill,
      "name: 'a' uid: 1 request <parallel: 1 include_dependents: true from_step: 'c'> times "
      "<steps_ns: " +
          std::to_string(model::get_time(pipeline().run().scheduled_at()).unix_nanos()) + ">");
  EXPECT_EQ(started(), "abcc");
  EXPECT_EQ(last_values(), (model::Values{{"k", "v"}}));
  EXPECT_NE(plan().refusal, "");
  EXPECT_EQ(plan("", 1).jobs, Texts{"b"});
}

}  // namespace
}  // namespace dkron::runner
