#include "agent/ignored_plugins.h"

#include <gtest/gtest.h>

#include "base/test_directory.h"

namespace dkron::agent {
namespace {

TEST(IgnoredPlugins, are_executable_files_whose_work_is_not_part_of_this_program) {
  dkron::testing_support::TemporaryDirectory directory;
  const auto put = [&](const char* name, unsigned mode) {
    ASSERT_TRUE(write_file(directory.path() / name, "x", mode));
  };
  put("dkron-executor-nats", 0755);
  put("dkron-processor-mine", 0755);
  put("dkron-executor-http", 0755);
  put("dkron-processor-email.yml", 0644);
  put("dkron", 0755);
  ASSERT_TRUE(make_directories(directory.path() / "dkron-executor-directory"));
  EXPECT_EQ(find_plugins({directory.path(), directory.path() / "none"}),
            (std::vector<std::string>{(directory.path() / "dkron-executor-nats").string(),
                                      (directory.path() / "dkron-processor-mine").string()}));
}

}  // namespace
}  // namespace dkron::agent
