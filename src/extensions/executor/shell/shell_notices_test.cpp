#include "extensions/executor/shell/shell_notices.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace dkron::executor {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

std::vector<std::string> shell_notices(const std::string& command) {
  model::Job job;
  job.executor = "shell";
  job.executor_config = model::StringMap{{"command", command}};
  return find_shell_notices(job);
}

TEST(ShellNotices, a_shell_that_the_command_starts_hides_the_failure_of_a_pipe) {
  for (const char* command : {"sh -c 'a | b'", "sudo /bin/bash -ec \"a | b\""})
    EXPECT_THAT(shell_notices(command), ElementsAre(HasSubstr("-o pipefail"))) << command;
  for (const char* command : {"sh -c 'a || b'", "grep 'a|b' x", "bash -o pipefail -c 'a | b'"})
    EXPECT_THAT(shell_notices(command), IsEmpty()) << command;
}

}  // namespace
}  // namespace dkron::executor
