#include "lib/base/file.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <thread>

namespace dkron {
namespace {

class FileTest : public testing::Test {
 protected:
  FileTest() {
    char name[] = "/tmp/dkron-file-XXXXXX";
    directory_ = ::mkdtemp(name);
  }
  ~FileTest() override { std::filesystem::remove_all(directory_); }
  Path directory_;
};

TEST_F(FileTest, replaces_a_file_as_a_whole) {
  const Path path = directory_ / "a";
  ASSERT_TRUE(write_file_durably(path, "one"));
  ASSERT_TRUE(write_file_durably(path, "two"));
  EXPECT_EQ(*read_file(path, 10), "two");
  EXPECT_EQ(read_file(path, 2).error().code, ErrorCode::TooLarge);
  EXPECT_EQ(read_file(directory_ / "b", 2).error().code, ErrorCode::NotFound);
}

TEST_F(FileTest, leaves_nothing_behind_when_it_cannot_replace) {
  ASSERT_TRUE(make_directories(directory_ / "taken/x"));
  EXPECT_FALSE(write_file_durably(directory_ / "taken", "one"));
  EXPECT_FALSE(std::filesystem::exists(directory_ / "taken.tmp"));
}

TEST_F(FileTest, concurrent_writers_all_succeed_and_leave_one_whole_content) {
  const Path path = directory_ / "shared";
  const auto keep_writing = [&path](char letter) {
    for (int round = 0; round < 500; ++round) {
      ASSERT_TRUE(write_file(path, std::string(1000, letter)));
      const std::string content = read_file(path, 1000).value_or("");
      ASSERT_TRUE(content == std::string(1000, 'a') || content == std::string(1000, 'b'));
    }
  };
  const std::jthread other(keep_writing, 'a');
  keep_writing('b');
}

TEST_F(FileTest, the_draft_of_a_crashed_writer_is_replaced) {
  ASSERT_TRUE(append_to_file(directory_ / "a.tmp", "a longer draft"));
  ASSERT_TRUE(write_file(directory_ / "a", "new"));
  EXPECT_EQ(*read_file(directory_ / "a", 100), "new");
  EXPECT_FALSE(std::filesystem::exists(directory_ / "a.tmp"));
}

TEST_F(FileTest, a_draft_that_cannot_be_opened_fails_only_one_write) {
  std::filesystem::create_symlink("missing/file", directory_ / "a.tmp");
  EXPECT_FALSE(write_file(directory_ / "a", "one"));
  EXPECT_TRUE(write_file(directory_ / "a", "two"));
}

TEST_F(FileTest, a_second_lock_is_refused) {
  auto first = lock_file(directory_ / "LOCK");
  ASSERT_TRUE(first);
  EXPECT_EQ(lock_file(directory_ / "LOCK", milliseconds(10)).error().code, ErrorCode::Conflict);
  first->reset();
  EXPECT_TRUE(lock_file(directory_ / "LOCK"));
}

TEST_F(FileTest, makes_the_whole_path) {
  ASSERT_TRUE(make_directories(directory_ / "x/y/z"));
  ASSERT_TRUE(make_directories(directory_ / "x/y/z"));
  ASSERT_TRUE(write_file_durably(directory_ / "x/f", ""));
  EXPECT_FALSE(make_directories(directory_ / "x/f/g"));
}

}  // namespace
}  // namespace dkron
