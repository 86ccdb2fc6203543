#include "agent/setting_changes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "lib/base/scratch.h"

namespace dkron::agent {
namespace {

TEST(SettingChanges, the_data_decides_whether_a_plain_node_would_start) {
  const auto directory = Scratch::make().value();
  const Path data = directory->path() / "dkron.data";
  ASSERT_TRUE(write_file(directory->path() / "dkron.yml", "server: true"));
  config::Sources sources;
  sources.flags.given["config"] = {"dkron.yml"};
  sources.working_directory = directory->path();
  const auto refusal = [&sources] {
    const auto checked = find_setting_changes(sources);
    for (const config::SettingChange& change : checked.value().settings) {
      if (change.prevents_start) return change.change;
    }
    return std::string();
  };
  EXPECT_THAT(refusal(), testing::HasSubstr("its private address"));
  ASSERT_TRUE(make_directories(data / "runs"));
  ASSERT_TRUE(write_file(data / "members.snapshot", "alive: a 10.0.0.1:8946\nnot-alive: a\n"));
  EXPECT_THAT(refusal(), testing::HasSubstr("10.0.0.1"));
  ASSERT_TRUE(append_to_file(data / "members.snapshot", "alive: a 127.0.0.1:8946\n"));
  EXPECT_EQ(refusal(), "");
}

}  // namespace
}  // namespace dkron::agent
