#include "agent/temporary_data_dir.h"

#include <gtest/gtest.h>
#include <sys/stat.h>

#include "lib/base/test_directory.h"

namespace dkron::agent {
namespace {

TEST(TemporaryDataDir, is_the_same_after_a_restart_and_differs_between_agents) {
  const testing_support::TemporaryDirectory parent;
  const std::vector<Path> parents{parent.path() / "missing", parent.path()};
  const Path first = open_temporary_data_dir(parents, "a").value().path;
  EXPECT_EQ(first.parent_path(), parent.path());
  EXPECT_EQ(open_temporary_data_dir(parents, "a").value().path, first);
  EXPECT_NE(open_temporary_data_dir(parents, "b").value().path, first);
}

TEST(TemporaryDataDir, is_never_a_link_or_open_to_other_users) {
  const testing_support::TemporaryDirectory parent;
  const Path path = open_temporary_data_dir({parent.path()}, "a").value().path;
  ASSERT_EQ(::chmod(path.c_str(), 0777), 0);
  EXPECT_FALSE(open_temporary_data_dir({parent.path()}, "a"));
  std::filesystem::remove(path);
  std::filesystem::create_directory_symlink(parent.path(), path);
  EXPECT_FALSE(open_temporary_data_dir({parent.path()}, "a"));
}

}  // namespace
}  // namespace dkron::agent
