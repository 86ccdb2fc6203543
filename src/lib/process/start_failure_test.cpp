#include "lib/process/start_failure.h"

#include <gmock/gmock.h>
#include <link.h>
#include <sys/stat.h>

#include "lib/process/program_file.h"
#include "lib/process/test_support.h"

namespace dkron::process {
namespace {

using ::testing::EndsWith;
using ::testing::HasSubstr;

class StartFailureTest : public ::testing::Test {
 protected:
  std::string path_of(const std::string& name) const { return directory_.path() / name; }
  std::string make_file(const std::string& name, const std::string& content, unsigned mode = 0755) {
    EXPECT_TRUE(write_file(path_of(name), content, mode));
    return path_of(name);
  }
  static std::string error_of(const std::string& program, const std::string& cwd = "",
                              const std::string& user = "") {
    Command command;
    command.argv = {program};
    command.working_directory = cwd;
    command.user = user;
    const auto prepared = prepare(std::move(command));
    if (!prepared) return prepared.error().message;
    const auto started = Launcher().start(*prepared, STDERR_FILENO, STDERR_FILENO);
    return started ? "started" : started.error().message;
  }

  testing_support::TemporaryDirectory directory_;
};

TEST_F(StartFailureTest, names_the_working_directory) {
  EXPECT_EQ(
      error_of("true", "/no/such"),
      "chdir /no/such: no such file or directory: the working directory (cwd) does not exist");
  const std::string file = make_file("file", "");
  EXPECT_THAT(error_of("true", file), EndsWith("(cwd) is not a directory"));
  EXPECT_THAT(error_of("true", file + "/x"), EndsWith("file\" is not a directory"));
  EXPECT_THAT(error_of("true", "~/work"), EndsWith("are not expanded in it"));
  EXPECT_THAT(error_of("true", "no-such"), HasSubstr("does not exist; it is relative to \"/"));
}

TEST_F(StartFailureTest, names_the_directory_that_the_user_cannot_enter) {
  if (::geteuid() != 0) {
    EXPECT_THAT(error_of("true", "", "root"), EndsWith("su requires a node that runs as root"));
    return;
  }
  const std::string program = make_file("program", "#!/bin/sh\n");
  ASSERT_EQ(::chmod(directory_.path().c_str(), 0700), 0);
  EXPECT_THAT(error_of("true", directory_.path(), "nobody"),
              EndsWith("is not accessible to user \"nobody\""));
  EXPECT_THAT(error_of(program, "", "nobody"), HasSubstr("the program cannot be reached: \"/"));
}

TEST_F(StartFailureTest, names_the_interpreter_of_a_script) {
  const std::string script = make_file("script", "#! /no/python -u\n");
  EXPECT_EQ(error_of(script),
            "fork/exec " + script +
                ": no such file or directory: the interpreter \"/no/python\" of \"" + script +
                "\" does not exist");
  EXPECT_THAT(error_of("./script", directory_.path()), HasSubstr("\"/no/python\""));
  EXPECT_THAT(error_of(make_file("outer", "#!" + script + "\n")), HasSubstr("\"/no/python\""));
  EXPECT_THAT(error_of(make_file("crlf", "#!/bin/sh\r\ntrue\r\n")), HasSubstr("(CRLF)"));
  EXPECT_THAT(error_of(make_file("denied", "#!" + make_file("plain", "x", 0644) + "\n")),
              HasSubstr("denied\" is not executable by"));
}

TEST_F(StartFailureTest, names_the_loader_of_a_binary) {
  const std::string loader = read_program_file("/bin/true").interpreter;
  ASSERT_TRUE(loader.starts_with("/l"));
  std::string binary = testing_support::content_of("/bin/true");
  binary[binary.find(loader) + 1] = 'X';
  EXPECT_THAT(error_of(make_file("foreign", binary)),
              HasSubstr("the ELF loader \"/X" + loader.substr(2)));
  binary[offsetof(ElfW(Ehdr), e_machine) + 1] = 'X';
  EXPECT_THAT(error_of(make_file("other", binary)), HasSubstr("another architecture"));
}

TEST_F(StartFailureTest, says_what_is_wrong_with_the_program) {
  EXPECT_THAT(error_of(make_file("plain", "#!/bin/sh\n", 0644)), EndsWith("see chmod +x"));
  EXPECT_THAT(error_of(directory_.path()), EndsWith("the program is a directory"));
  EXPECT_THAT(error_of(make_file("empty", "")), EndsWith("the program is empty"));
  EXPECT_THAT(error_of(make_file("bare", "echo\n")), HasSubstr("has no #! line"));
  EXPECT_THAT(error_of(make_file("bom", "\xEF\xBB\xBF#!/bin/sh\n")), HasSubstr("byte order mark"));
  EXPECT_THAT(error_of("./gone", directory_.path()), EndsWith("/./gone\" does not exist"));
  std::filesystem::create_symlink("/no/target", path_of("link"));
  EXPECT_THAT(error_of(path_of("link")), HasSubstr("symbolic link to \"/no/target\""));
}

}  // namespace
}  // namespace dkron::process
