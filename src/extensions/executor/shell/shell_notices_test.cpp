#include "extensions/executor/shell/shell_notices.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace dkron::executor {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

std::vector<std::string> shell_notices(const std::string& command, bool has_shell,
                                       const std::string& env = "") {
  model::Job job;
  job.executor = "shell";
  job.executor_config = {{{"command", command}, {"shell", has_shell ? "true" : ""}, {"env", env}}};
  return find_shell_notices(job);
}

TEST(ShellNotices, a_pipe_hides_a_failure) {
  const auto gives_the_fix = ElementsAre(HasSubstr("bash -o pipefail -c"));
  for (const char* command : {"pg_dump db | gzip > x", "a || b|c", "x=$(a | b)", "(a | b)",
                              "echo \"$(a | b)\"", "case $x in a|b) c | d;; esac"})
    EXPECT_THAT(shell_notices(command, true), gives_the_fix) << command;
  for (const char* command : {"sh -c 'a | b'", "sudo /bin/bash -ec \"a | b\""})
    EXPECT_THAT(shell_notices(command, false), gives_the_fix) << command;
  for (const char* command :
       {"a || b", "grep 'a|b' x", "grep \"a|b\" x", "echo a\\|b", "a >| b", "a # | b",
        "case $x in a|b) c;; esac", "set -o pipefail; a | b", "bash -o pipefail -c 'a | b'"})
    EXPECT_THAT(shell_notices(command, true), IsEmpty()) << command;
}

TEST(ShellNotices, the_path_of_a_job_does_not_find_its_program) {
  for (const char* env : {"A=1,PATH=/venv/bin", R"({"PATH": "/venv/bin"})"}) {
    EXPECT_THAT(shell_notices("python3 x.py", false, env),
                ElementsAre(HasSubstr("\"python3\" is looked up in the node's PATH")));
  }
  for (const char* command : {"/venv/bin/python3 x.py", "env python3 x.py", "sh -c 'python3 x'"})
    EXPECT_THAT(shell_notices(command, false, "PATH=/venv/bin"), IsEmpty()) << command;
  EXPECT_THAT(shell_notices("python3 x.py", true, "PATH=/venv/bin"), IsEmpty());
  EXPECT_THAT(shell_notices("python3 x.py", false, "PYTHONPATH=/x"), IsEmpty());
}

}  // namespace
}  // namespace dkron::executor
