#include "extensions/plugin/discovery.h"

#include <gtest/gtest.h>

#include "lib/base/test_directory.h"

namespace dkron::plugin {
namespace {

TEST(PluginDiscovery, finds_executable_files_and_prefers_the_later_directory) {
  const testing_support::TemporaryDirectory directory;
  const Path first = directory.path() / "first";
  const Path second = directory.path() / "second";
  ASSERT_TRUE(make_directories(first / "dkron-executor-directory"));
  ASSERT_TRUE(make_directories(second));
  for (const Path& path :
       {first / "dkron-executor-my-thing.exe", first / "dkron-processor-a",
        first / "dkron-executor-", first / "dkron-other-b", second / "dkron-processor-a"})
    ASSERT_TRUE(write_file(path, "", 0700));
  ASSERT_TRUE(write_file(first / "dkron-processor-a.yml", "", 0600));
  ASSERT_TRUE(write_file(first / "dkron-executor-b", "", 0600));

  std::vector<std::string> warnings;
  const auto files = find_plugins({first, directory.path() / "missing", second, Path()}, &warnings);

  EXPECT_EQ(warnings, std::vector{(first / "dkron-executor-b").string() +
                                  " is ignored, because it is not executable"});
  ASSERT_EQ(files.size(), 2U);
  EXPECT_EQ(files[0].id(), "executor-my-thing");
  EXPECT_EQ(files[1].id(), "processor-a");
  EXPECT_EQ(files[1].path, second / "dkron-processor-a");
}

}  // namespace
}  // namespace dkron::plugin
