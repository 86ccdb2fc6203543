// What a node does with a run's secrets, and with executors that it does not allow.
#include "roles/node/node_runs_fixture.h"

namespace dkron::node {
namespace {

class RunSecrets : public testing_support::NodeRunsTest {
 protected:
  model::Execution result_of(RunOrder run) {
    node_.runs->resume();
    node_.runs->start(std::move(run));
    node_.wait_for_results(1);
    return node_.finished.at(0).second;
  }

  testing_support::Node node_{runs_directory()};
};

TEST_F(RunSecrets, reach_the_process_but_neither_its_output_nor_the_journal) {
  RunOrder run = order(1, "");
  run.secrets = executor::SecretValues{
      {{"PASSWORD", "hunter2"}},
      {{"command", "echo ${#PASSWORD} $PASSWORD; cat; printf ' hunt' # hidden-command"},
       {"payload", "c3dvcmRmaXNo"}}};
  EXPECT_EQ(result_of(std::move(run)).output, "7 ***\n*** hunt");
  const std::string journal = read_file(journal_path(), 1'000'000).value();
  EXPECT_EQ(journal.find("hunter2"), std::string::npos);
  EXPECT_EQ(journal.find("hidden-command"), std::string::npos);
}

TEST_F(RunSecrets, are_masked_in_errors) {
  RunOrder run = order(1, "true");
  run.secrets = executor::SecretValues{{}, {{"cwd", "/no/such/hunter2"}}};
  const model::Execution result = result_of(std::move(run));
  EXPECT_NE(result.output.find("***"), std::string::npos) << result.output;
  EXPECT_EQ(result.output.find("hunter2"), std::string::npos) << result.output;
  EXPECT_EQ(read_file(journal_path(), 1'000'000).value().find("hunter2"), std::string::npos);
}

TEST_F(RunSecrets, a_node_refuses_an_executor_that_it_does_not_allow) {
  node_.executors().allow_only({"http"});
  const model::Execution result = result_of(order(1, "echo started"));
  EXPECT_FALSE(result.success);
  EXPECT_TRUE(
      result.output.starts_with("not started: node node1 does not allow the shell executor"))
      << result.output;
}

TEST_F(RunSecrets, are_masked_in_traces_and_when_a_shell_runs_them) {
  RunOrder run = order(1, R"sh(for shell in sh bash; do
      $shell -xc ': "$P"; : $P; export Q="$P"; export -p | grep " Q="; printf %q "$P"; $P'
      done)sh");
  run.secrets = executor::SecretValues{{{"P", "hunter$2 it's swordfish"}}, {}};
  const std::string output = result_of(std::move(run)).output;
  EXPECT_NE(output.find("not found"), std::string::npos) << output;
  for (const char* part : {"hunter", "swordfish"})
    EXPECT_EQ(output.find(part), std::string::npos) << output;
}

TEST_F(RunSecrets, a_missing_program_of_a_secret_command_is_not_named) {
  node_.runs->resume();
  const std::vector<std::string> commands{"hunter2 --flag", "zq --flag", "/hunter2/x y",
                                          "/etc/passwd/x y"};
  for (std::size_t i = 0; i < commands.size(); ++i) {
    RunOrder run = order(i + 1, "");
    run.config.clear();
    run.secrets = executor::SecretValues{{}, {{"command", commands[i]}}};
    node_.runs->start(std::move(run));
  }
  node_.wait_for_results(commands.size());
  for (const auto& [key, result] : node_.finished) {
    EXPECT_NE(result.output.find("***"), std::string::npos) << result.output;
    for (const char* part : {"hunter2", "zq", "passwd"})
      EXPECT_EQ(result.output.find(part), std::string::npos) << result.output;
  }
}

}  // namespace
}  // namespace dkron::node
