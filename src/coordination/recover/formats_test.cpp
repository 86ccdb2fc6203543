#include "coordination/recover/formats.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <filesystem>
#include <map>
#include <string>

#include "core/state/backup/manifest.h"
#include "core/state/stored_versions.h"
#include "lib/base/test_directory.h"
#include "storage/raft/log/offline_log.h"
#include "storage/store/keys.h"
#include "storage/store/store.h"

namespace dkron::recover {
namespace {

class FormatsTest : public testing::Test {
 protected:
  const Path& data() const { return directory_.path(); }

  void write_store(std::uint64_t format, std::uint64_t cluster_version) const {
    store::ClusterState cluster;
    cluster.set_cluster_id(7);
    cluster.set_format_version(format);
    cluster.set_cluster_version(cluster_version);
    const auto opened = store::Store::open(data() / "store");
    ASSERT_TRUE(opened);
    (*opened)->batch().put(store::keys::kCluster, cluster.SerializeAsString());
    ASSERT_TRUE((*opened)->commit());
    ASSERT_TRUE((*opened)->flush());
  }

  void write_snapshot(std::uint32_t format) const {
    store::SnapshotManifest manifest;
    manifest.set_format(format);
    manifest.set_checkpoint("5");
    raft::LoggedSnapshot snapshot;
    snapshot.index = 5;
    snapshot.term = 1;
    snapshot.configuration_index = 5;
    snapshot.configuration = {{raft::server_id("s1"), "s1", "127.0.0.1:6868", true}};
    snapshot.manifest = manifest.SerializeAsString();
    ASSERT_TRUE(raft::write_fresh_log(data() / "raft", 1, snapshot));
  }

  // Also expects that the check creates, changes and removes nothing.
  Result<void> check() const {
    const auto before = contents();
    auto checked = check_formats(data());
    EXPECT_TRUE(contents() == before);
    return checked;
  }

  void expect_refusal(const Path& file, const std::string& kind, std::uint64_t supported) const {
    const auto checked = check();
    ASSERT_FALSE(checked);
    EXPECT_EQ(checked.error().code, ErrorCode::Unsupported);
    const std::string& message = checked.error().message;
    for (const std::string& part : {file.string(), kind + " 99",
                                    "up to " + std::to_string(supported), std::string("upgrade")}) {
      EXPECT_NE(message.find(part), std::string::npos) << message;
    }
  }

 private:
  std::map<Path, std::string> contents() const {
    constexpr std::size_t kLimitBytes = std::size_t{64} * 1024 * 1024;
    std::map<Path, std::string> files;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(data())) {
      files[entry.path()] =
          entry.is_directory() ? "" : read_file(entry.path(), kLimitBytes).value();
    }
    return files;
  }

  dkron::testing_support::TemporaryDirectory directory_;
};

TEST_F(FormatsTest, accepts_a_missing_or_empty_directory) {
  EXPECT_TRUE(check_formats(data() / "missing"));
  EXPECT_FALSE(std::filesystem::exists(data() / "missing"));
  EXPECT_TRUE(check());
}

TEST_F(FormatsTest, accepts_absent_and_current_versions) {
  write_store(0, 0);
  EXPECT_TRUE(check());
  write_store(state::kMaxStoreFormat, state::kMaxClusterVersion);
  write_snapshot(state::kManifestFormat);
  ASSERT_TRUE(write_file(data() / "format-version", "1\n"));
  EXPECT_TRUE(check());
}

TEST_F(FormatsTest, refuses_a_newer_directory) {
  write_store(1, 1);
  ASSERT_TRUE(write_file(data() / "format-version", "99\n"));
  expect_refusal(data() / "format-version", "format version", kDataDirectoryFormat);
}

TEST_F(FormatsTest, refuses_a_version_file_without_a_number) {
  for (const char* text : {"", "\n", "one", "1.5", "-1", "99999999999999999999999"}) {
    ASSERT_TRUE(write_file(data() / "format-version", text));
    const auto checked = check();
    ASSERT_FALSE(checked) << text;
    EXPECT_EQ(checked.error().code, ErrorCode::Corrupt) << text;
  }
}

TEST_F(FormatsTest, refuses_a_newer_store) {
  write_store(99, 1);
  expect_refusal(data() / "store" / "db", "format version", state::kMaxStoreFormat);
}

TEST_F(FormatsTest, refuses_a_newer_cluster_version) {
  write_store(1, 99);
  expect_refusal(data() / "store" / "db", "cluster version", state::kMaxClusterVersion);
}

TEST_F(FormatsTest, refuses_a_newer_snapshot) {
  write_snapshot(99);
  expect_refusal(data() / "raft" / "snapshot-", "format version", state::kManifestFormat);
}

TEST_F(FormatsTest, leaves_damage_to_the_code_that_opens_the_data) {
  write_store(1, 1);
  ASSERT_TRUE(write_file(data() / "store" / "db" / "CURRENT", "damaged"));
  ASSERT_TRUE(make_directories(data() / "raft"));
  ASSERT_TRUE(write_file(data() / "raft" / "snapshot-1-5-1", "damaged"));
  EXPECT_TRUE(check());
}

}  // namespace
}  // namespace dkron::recover
