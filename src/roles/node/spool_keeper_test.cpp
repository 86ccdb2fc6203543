#include "roles/node/spool_keeper.h"

#include <gtest/gtest.h>
#include <sys/stat.h>

#include <fstream>
#include <thread>

#include "lib/process/test_support.h"
#include "roles/node/node_runs.h"

namespace dkron::node {
namespace {

class SpoolKeeperTest : public testing::Test {
 protected:
  Path path() const { return directory_.path() / "spool"; }
  testing_support::TemporaryDirectory directory_;
};

class SparesTest : public SpoolKeeperTest {
 protected:
  struct Written {
    Path spare;
    ino_t inode = 0;
  };
  Written write(const std::string& text) {
    const Path spare = keeper_.take_spare();
    use_spare(spare, path());
    std::ofstream(path(), std::ios::app) << text;
    return {spare, status_of(path()).st_ino};
  }
  void remove(const Written& output) {
    keeper_.remove({path(), output.spare, true});
    while (std::filesystem::exists(path())) std::this_thread::yield();
  }
  static struct stat status_of(const Path& file) {
    struct stat status {};
    EXPECT_EQ(::stat(file.c_str(), &status), 0);
    return status;
  }
  SpoolKeeper keeper_{KeptOutputs(directory_.path() / "kept", {}), directory_.path() / "spare"};
};

TEST_F(SparesTest, the_file_of_an_output_becomes_that_of_a_later_one_and_is_empty) {
  const Written first = write("secret");
  remove(first);
  Written second = write("");
  while (second.spare != first.spare) {  // It was still being emptied.
    remove(second);
    second = write("");
  }
  EXPECT_EQ(second.inode, first.inode);
  EXPECT_EQ(status_of(path()).st_size, 0);
}

TEST_F(SparesTest, a_file_that_somebody_still_reads_is_not_used_again) {
  const Written first = write("old");
  std::ifstream reader(path());
  remove(first);
  for (int i = 0; i < 20; ++i) {
    const Written next = write("new");
    EXPECT_NE(next.inode, first.inode);
    remove(next);
  }
  std::string text;
  reader >> text;
  EXPECT_EQ(text, "old");
}

}  // namespace
}  // namespace dkron::node
