#include "agent/directories/data_watch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "lib/base/test_directory.h"
#include "lib/net/loop.h"

namespace dkron::agent {
namespace {

using ::testing::ElementsAre;
using ::testing::EndsWith;
using ::testing::IsEmpty;

class DataWatchTest : public ::testing::Test {
 protected:
  Path path(const char* name) const { return directory_.path() / name; }
  void write(const char* name) const { ASSERT_TRUE(write_file(path(name), "")); }
  void watch(const DataWatch::Entry& entry) { watch_.add({entry}); }
  const std::vector<std::string>& losses() {
    watch_.check_now();
    return losses_;
  }

 private:
  testing_support::TemporaryDirectory directory_;
  net::Loop loop_;
  std::vector<std::string> losses_;
  DataWatch watch_{loop_, directory_.path(),
                   [this](const std::string& cause) { losses_.push_back(cause); }};
};

TEST_F(DataWatchTest, a_new_file_of_the_same_name_is_a_loss_that_is_reported_once) {
  write("lock");
  watch({"lock"});
  EXPECT_THAT(losses(), IsEmpty());
  write("lock");
  EXPECT_THAT(losses(), ElementsAre(EndsWith("lock was replaced or unmounted")));
  EXPECT_EQ(losses().size(), 1U);
}

TEST_F(DataWatchTest, the_changes_that_a_node_makes_itself_are_no_loss) {
  watch({"db", true, "db.next"});
  EXPECT_THAT(losses(), IsEmpty());
  for (const char* name : {"db", "db", "db.next"}) {
    write(name);
    EXPECT_THAT(losses(), IsEmpty());
  }
  std::filesystem::remove(path("db"));
  EXPECT_THAT(losses(), IsEmpty());
  std::filesystem::rename(path("db.next"), path("db"));
  EXPECT_THAT(losses(), IsEmpty());
  std::filesystem::remove(path("db"));
  EXPECT_THAT(losses(), ElementsAre(EndsWith("db was removed or unmounted")));
}

}  // namespace
}  // namespace dkron::agent
