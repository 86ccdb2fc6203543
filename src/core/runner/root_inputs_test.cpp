// Which of the variables of a pipeline's root its steps get (docs/values.md).
#include "core/runner/pipeline_fixture.h"
#include "security.pb.h"

namespace dkron::runner {
namespace {

std::string target_default(const std::string& value) {
  return "inputs <key: 'TARGET' value <default_value: '" + value + "'>>";
}

std::string shell_command(const std::string& command) {
  return "executor: 'shell' executor_config <entries <key: 'command' value: '" + command + "'>>";
}

class RootInputsTest : public testing_support::PipelineFixture {
 protected:
  using PipelineFixture::PipelineFixture;

  void start(const std::string& name, const std::string& fields) {
    apply<store::ManualRunCommand>(state::Kind::ManualRun,
                                   "name: '" + name + "' targets: 'n1' group: " +
                                       std::to_string(groups_.next()) + " " + fields);
  }
  void give(const std::string& variable, const std::string& value) {
    start("a", "inputs <env <key: '" + variable + "' value: '" + value + "'>>");
  }
  // As the API does: with the ID and the inputs of the job's latest execution.
  void replay(const std::string& name) {
    const auto rows = state::list_messages<store::Execution>(
        bench_.store.reader(), store::keys::executions_of(bench_.state(name).uid()));
    const store::Execution& row = rows.value().front();
    start(name, "repeats: '" + model::to_execution(row, {}).id() + "' inputs <" +
                    row.inputs().ShortDebugString() + ">");
  }
  void add_team(const std::string& name, const std::string& jobs, const std::string& capability) {
    apply<store::SetPolicyCommand>(state::Kind::SetPolicy,
                                   "policy <name: '" + name + R"(' rules: '{"job": {")" + jobs +
                                       R"(": {"capabilities": [")" + capability + R"("]}}}'>)");
  }
  state::AttemptOpened latest(const std::string& name) const {
    state::AttemptOpened found;
    for (const state::AttemptOpened& attempt : leader_.nodes.dispatched) {
      if (attempt.job->name == name) found = attempt;
    }
    EXPECT_NE(found.job, nullptr) << name;
    return found;
  }
  model::Values variables(const std::string& name) const {
    const model::RunInputsPtr inputs = latest(name).inputs;
    return inputs == nullptr ? model::Values() : inputs->env;
  }
  std::string target(const std::string& name) const { return variables(name)["TARGET"]; }
  model::Values values(const std::string& name) const { return latest(name).pipeline->values; }
  std::string warning(const std::string& name) const {
    return pipeline().step(pipeline().graph().find(name).value())->warning();
  }
};

const model::Values kPassword{{"PASSWORD", "x"}};

TEST_F(RootInputsTest, a_step_keeps_its_default_unless_a_user_gives_the_input) {
  save("a", target_default("production"), 1);
  step("b", "a", target_default("scratch"));
  pass_until(1);
  end("ab");
  EXPECT_EQ(target("b"), "scratch");
  EXPECT_EQ(values("b").at("TARGET"), "production");
  run("a");
  end("ab");
  EXPECT_EQ(target("b"), "scratch");
  give("TARGET", "production");  // The same as the default, but given.
  end("ab");
  EXPECT_EQ(target("b"), "production");
  EXPECT_THAT(latest("b").pipeline->fallback_inputs, testing::IsEmpty());
}

TEST_F(RootInputsTest, a_default_of_the_root_is_only_a_fallback_for_a_step_without_one) {
  save("a", target_default("production"));
  step("b", "a", "inputs <key: 'TARGET' value <>>");
  step("c", "a", shell_command("echo $TARGET"));
  run("a");
  EXPECT_THAT(latest("a").pipeline->fallback_inputs, testing::IsEmpty());
  end("a");
  for (const char* name : {"b", "c"}) {
    EXPECT_EQ(target(name), "production");
    EXPECT_THAT(latest(name).pipeline->fallback_inputs, testing::ElementsAre("TARGET"));
  }
}

TEST_F(RootInputsTest, a_default_stays_a_default_in_a_replay_and_a_resume) {
  save("a", target_default("production"));
  step("b", "a", target_default("scratch"));
  run("a");
  end("ab");
  save("a", target_default("edited"));
  replay("a");
  fail_over();
  end("a");
  EXPECT_EQ(target("a"), "production");
  EXPECT_EQ(target("b"), "scratch");
  fail("b");
  resume_run("", 1);
  EXPECT_EQ(started(), "ababb");
  EXPECT_EQ(target("b"), "scratch");
}

TEST_F(RootInputsTest, the_default_of_a_replayed_step_does_not_override_those_below_it) {
  save("a", "");
  step("b", "a", target_default("middle"));
  step("c", "b", target_default("scratch"));
  run("a");
  end("abc");
  replay("b");
  end("b");
  EXPECT_EQ(started(), "abcbc");
  EXPECT_EQ(target("c"), "scratch");
}

TEST_F(RootInputsTest, an_undeclared_variable_reaches_a_request_only_if_the_job_names_it) {
  save("a", "");
  step("b", "a", "executor: 'http'");
  step("c", "a", "executor: 'http' inputs <key: 'PASSWORD' value <>>");
  step("d", "b", shell_command("true"));
  give("PASSWORD", "x");
  end("abcd");
  EXPECT_THAT(values("b"), testing::IsEmpty());
  EXPECT_THAT(warning("b"), testing::HasSubstr("PASSWORD, which that job does not declare"));
  EXPECT_EQ(values("c"), kPassword);
  EXPECT_EQ(values("d"), kPassword);
  replay("b");
  end("b");
  EXPECT_EQ(started(), "abcdbd");
  EXPECT_THAT(values("b"), testing::IsEmpty());
  EXPECT_EQ(values("d"), kPassword);
}

TEST_F(RootInputsTest, an_undeclared_variable_stays_out_of_requests_below_a_replay) {
  save("a", "");
  step("b", "a", shell_command("true"));
  step("c", "b", "executor: 'http'");
  give("PASSWORD", "x");
  end("abc");
  replay("b");
  end("b");
  EXPECT_EQ(started(), "abcbc");
  EXPECT_THAT(values("c"), testing::IsEmpty());
}

TEST_F(RootInputsTest, the_resume_of_a_replay_withholds_what_the_replay_did) {
  save("a", "");
  step("b", "a", "executor: 'http'");
  step("c", "b", shell_command("true"));
  give("PASSWORD", "x");
  end("abc");
  replay("b");
  fail("b");
  resume_run("", 1);
  end("b");
  EXPECT_EQ(started(), "abcbbc");
  EXPECT_THAT(values("b"), testing::IsEmpty());
  EXPECT_EQ(values("c"), kPassword);
}

TEST_F(RootInputsTest, a_fallback_stays_one_in_the_resume_of_a_replay) {
  save("a", target_default("production"));
  step("b", "a", shell_command("echo $TARGET"));
  step("c", "b");
  run("a");
  end("abc");
  replay("b");
  fail("b");
  resume_run("", 1);
  EXPECT_EQ(started(), "abcbb");
  EXPECT_THAT(latest("b").pipeline->fallback_inputs, testing::ElementsAre("TARGET"));
}

TEST_F(RootInputsTest, a_given_input_passes_through_the_replay_of_a_step_that_does_not_use_it) {
  save("a", target_default("production"));
  step("b", "a");
  step("c", "b", target_default("scratch"));
  give("TARGET", "given");
  end("abc");
  replay("b");
  end("b");
  EXPECT_EQ(started(), "abcbc");
  EXPECT_EQ(target("c"), "given");
}

TEST_F(RootInputsTest, an_undeclared_variable_stays_in_the_team_of_the_root) {
  add_team("owners", "{a,b,d}", "write");
  add_team("others", "c", "write");
  add_team("readers", "d", "logs");
  add_team("dashboard", "b", "read");
  save("a", "");
  for (const char* name : {"b", "c", "d"})
    step(name, "a", shell_command("true") + " inputs <key: 'PASSWORD' value <>>");
  give("PASSWORD", "x");
  end("a");
  EXPECT_EQ(values("b"), kPassword);
  EXPECT_EQ(variables("b"), kPassword);
  for (const char* name : {"c", "d"}) {
    EXPECT_THAT(values(name), testing::IsEmpty());
    EXPECT_THAT(variables(name), testing::IsEmpty());
    EXPECT_THAT(open_runs(name).at(0).DebugString(), testing::Not(testing::HasSubstr("PASSWORD")));
    EXPECT_THAT(warning(name), testing::HasSubstr("does not declare"));
  }
}

TEST_F(RootInputsTest, a_declared_input_reaches_requests_and_other_teams) {
  add_team("others", "b", "write");
  save("a", target_default("production"));
  step("b", "a", "executor: 'http'");
  give("TARGET", "test");
  end("a");
  EXPECT_EQ(values("b"), (model::Values{{"TARGET", "test"}}));
}

class RootInputsOfVersion10 : public RootInputsTest {
 protected:
  RootInputsOfVersion10() : RootInputsTest(10) {}
  void upgrade() {
    apply<store::SetClusterVersionCommand>(state::Kind::SetClusterVersion, "version: 11");
  }
};

TEST_F(RootInputsOfVersion10, a_run_in_progress_follows_the_new_rule_once_the_version_has_risen) {
  save("a", target_default("production"));
  step("b", "a", target_default("scratch"));
  step("c", "b", target_default("scratch"));
  run("a");
  end("a");
  EXPECT_EQ(target("b"), "production");
  upgrade();
  end("bc");
  EXPECT_EQ(target("c"), "scratch");
  replay("a");
  end("a");
  EXPECT_EQ(target("b"), "scratch");
}

TEST_F(RootInputsOfVersion10, the_replay_of_an_earlier_execution_withholds_an_undeclared_variable) {
  save("a", "");
  step("b", "a", "executor: 'http'");
  step("c", "b", "executor: 'http'");
  give("PASSWORD", "x");
  end("abc");
  EXPECT_EQ(values("c"), kPassword);
  upgrade();
  replay("b");
  end("b");
  EXPECT_EQ(started(), "abcbc");
  EXPECT_THAT(values("b"), testing::IsEmpty());
  EXPECT_THAT(values("c"), testing::IsEmpty());
}

TEST_F(RootInputsOfVersion10, an_undeclared_variable_of_a_run_in_progress_is_withheld) {
  save("a", "");
  step("b", "a", "executor: 'http'");
  give("PASSWORD", "x");
  upgrade();
  end("a");
  EXPECT_THAT(values("b"), testing::IsEmpty());
}

}  // namespace
}  // namespace dkron::runner
