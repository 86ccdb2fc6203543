#include "roles/node/kept_outputs.h"

#include <gtest/gtest.h>

#include <fstream>
#include <set>
#include <string>

#include "lib/process/test_support.h"

namespace dkron::node {
namespace {

constexpr std::uint64_t kFileBytes = 100'000;

class KeptOutputsTest : public testing::Test {
 protected:
  Path write(const std::string& name) {
    const Path file = directory_.path() / name;
    std::ofstream(file) << std::string(kFileBytes, 'x');
    return file;
  }
  std::set<std::string> kept() const {
    std::set<std::string> names;
    std::error_code error;
    for (const auto& entry : std::filesystem::directory_iterator(target(), error))
      names.insert(entry.path().filename());
    return names;
  }
  Path target() const { return directory_.path() / "outputs"; }

  dkron::testing_support::TemporaryDirectory directory_;
};

Instant written_at(const Path& file) {
  const auto time = std::chrono::file_clock::to_sys(std::filesystem::last_write_time(file));
  return Instant::from_unix(
      std::chrono::floor<std::chrono::seconds>(time).time_since_epoch().count());
}

TEST_F(KeptOutputsTest, hold_the_whole_file_and_the_last_words) {
  KeptOutputs outputs(target(), {10 * kFileBytes, minutes(60)});
  const Path file = write("1-2-1");
  outputs.take(file, "exit status 3", written_at(file));
  EXPECT_FALSE(std::filesystem::exists(file));
  EXPECT_EQ(read_file(target() / "1-2-1", 2 * kFileBytes).value_or(""),
            std::string(kFileBytes, 'x') + "\nexit status 3\n");
}

TEST_F(KeptOutputsTest, the_oldest_go_when_there_is_too_much) {
  KeptOutputs outputs(target(), {5 * kFileBytes, minutes(60)});
  const Instant now = written_at(write("any"));
  for (int i = 0; i < 9; ++i) {
    const Path file = write(std::to_string(i));
    std::filesystem::last_write_time(
        file, std::filesystem::last_write_time(file) - std::chrono::seconds(100 - i));
    outputs.take(file, "", now);
  }
  const auto names = kept();
  EXPECT_TRUE(names.contains("8"));
  EXPECT_FALSE(names.contains("0"));
  EXPECT_LE(names.size(), 5U);
  EXPECT_GE(names.size(), 3U);
}

TEST_F(KeptOutputsTest, what_is_too_old_goes) {
  KeptOutputs outputs(target(), {10 * kFileBytes, minutes(60)});
  const Path file = write("1");
  const Instant now = written_at(file);
  outputs.take(file, "", now);
  outputs.clean(now + minutes(50));
  EXPECT_EQ(kept().size(), 1U);
  outputs.clean(now + minutes(70));
  EXPECT_EQ(kept().size(), 0U);
}

TEST_F(KeptOutputsTest, without_a_limit_nothing_is_kept) {
  KeptOutputs outputs(target(), {});
  const Path file = write("1");
  outputs.take(file, "", written_at(file));
  EXPECT_FALSE(std::filesystem::exists(file));
  EXPECT_TRUE(kept().empty());
}

}  // namespace
}  // namespace dkron::node
