#include "storage/raft/log/offline_log.h"

#include <gtest/gtest.h>

#include "storage/raft/log/commit_mark.h"
#include "storage/raft/log/entry.h"
#include "storage/raft/test_cluster.h"
#include "storage/raft/test_support.h"

namespace dkron::raft {
namespace {

using namespace testing;

std::vector<std::uint64_t> indexes_of(const LogContents& log) {
  std::vector<std::uint64_t> indexes;
  for (const LoggedEntry& entry : log.entries) indexes.push_back(entry.index);
  return indexes;
}

TEST(OfflineLog, shows_what_a_server_has_left_and_changes_nothing) {
  TemporaryDirectory directory;
  TestNode server(directory.path());
  server.options.bootstrap = true;
  ASSERT_TRUE(server.open());
  for (int i = 0; i < 5; ++i) ASSERT_TRUE(server.propose("v" + std::to_string(i)));
  server.node.reset();  // As if it were killed.
  const Path raft = directory.path() / "raft";
  for (int round = 0; round < 2; ++round) {
    auto log = read_log(raft, directory.path() / "scratch");
    ASSERT_TRUE(log) << log.error().message;
    EXPECT_GT(log->term, 0U);
    EXPECT_FALSE(log->snapshot);
    ASSERT_EQ(log->entries.size(), log->last_index());
    EXPECT_EQ(log->entries.front().kind, LoggedEntry::Kind::Configuration);
    EXPECT_EQ(indexes_of(*log).front(), 1U);
    for (const LoggedEntry& entry : log->entries) {
      if (entry.kind != LoggedEntry::Kind::Commands) continue;
      EXPECT_TRUE(decode_entry(entry.bytes));
    }
    EXPECT_EQ(log->configuration,
              (std::vector<Server>{{server_id(server.options.node_name), server.options.node_name,
                                    server.options.address, true}}));
    EXPECT_FALSE(std::filesystem::exists(directory.path() / "scratch"));
  }
  ASSERT_TRUE(server.open());
  EXPECT_EQ(server.machine->values().size(), 5U);
}

TEST(OfflineLog, knows_a_snapshot_and_what_stands_behind_it) {
  TemporaryDirectory directory;
  TestNode server(directory.path());
  server.options.bootstrap = true;
  ASSERT_TRUE(server.open());
  ASSERT_TRUE(server.propose("before"));
  ASSERT_TRUE(server.snapshot());
  ASSERT_TRUE(server.propose("behind"));
  const std::uint64_t index = server.node->status().last_snapshot_index;
  server.node.reset();  // As if it were killed.
  auto log = read_log(directory.path() / "raft", directory.path() / "scratch");
  ASSERT_TRUE(log) << log.error().message;
  ASSERT_TRUE(log->snapshot);
  EXPECT_EQ(log->snapshot->index, index);
  EXPECT_EQ(log->configuration.size(), 1U);
  EXPECT_GT(log->last_index(), index);
  EXPECT_FALSE(log->snapshot->manifest.empty());
}

TEST(OfflineLog, a_killed_follower_knows_that_its_last_entry_was_committed) {
  Cluster cluster(3);
  const auto formed = cluster.form();
  ASSERT_TRUE(formed) << formed.error().message;
  ASSERT_EQ(cluster.wait_for_leader(), 0U);
  ASSERT_TRUE(cluster.node(0).propose("confirmed"));
  ASSERT_TRUE(cluster.wait_for_values(1, 1));
  // The status is published after the entry is applied, so it can still have the previous index.
  const std::uint64_t index = cluster.node(1).machine->applied_index();
  const Path raft = cluster.node(1).options.directory;
  EXPECT_TRUE(cluster.run_until([&] { return read_commit_mark(raft).index >= index; }));
  cluster.kill(1);
  const Path scratch = raft.parent_path() / "scratch";
  const auto log = read_log(raft, scratch);
  ASSERT_TRUE(log) << log.error().message;
  EXPECT_EQ(log->certain_index, log->last_index());
  ASSERT_TRUE(std::filesystem::remove(raft / "committed"));
  EXPECT_LT(read_log(raft, scratch)->certain_index, index) << "nothing else tells it";
}

TEST(OfflineLog, nothing_at_all_is_empty) {
  TemporaryDirectory directory;
  EXPECT_EQ(read_log(directory.path() / "raft", directory.path() / "scratch").error().code,
            ErrorCode::NotFound);
  ASSERT_TRUE(make_directories(directory.path() / "raft"));
  auto log = read_log(directory.path() / "raft", directory.path() / "scratch");
  ASSERT_TRUE(log) << log.error().message;
  EXPECT_TRUE(log->is_empty());
  EXPECT_EQ(log->last_index(), 0U);
}

TEST(OfflineLog, a_damaged_snapshot_and_a_hole_are_told) {
  TemporaryDirectory directory;
  const Path raft = directory.path() / "raft";
  TestNode server(directory.path());
  server.options.bootstrap = true;
  ASSERT_TRUE(server.open());
  ASSERT_TRUE(server.propose("before"));
  ASSERT_TRUE(server.snapshot());
  server.node->close();
  for (const auto& entry : std::filesystem::directory_iterator(raft)) {
    const std::string name = entry.path().filename();
    if (!name.starts_with("snapshot-") || name.ends_with(".meta")) continue;
    auto bytes = read_file(entry.path(), 1 << 20);
    ASSERT_TRUE(bytes);
    (*bytes)[bytes->size() / 2] ^= 1;
    ASSERT_TRUE(write_file_durably(entry.path(), *bytes));
  }
  const Path scratch = directory.path() / "scratch";
  EXPECT_EQ(read_log(raft, scratch).error().code, ErrorCode::Corrupt);
  auto snapshots = list_snapshots(raft, scratch);
  ASSERT_TRUE(snapshots) << snapshots.error().message;
  ASSERT_EQ(snapshots->size(), 1U);
  EXPECT_GT(snapshots->front().index, 0U);
  EXPECT_FALSE(snapshots->front().content);
  // The entries around it are still there.
  auto log = read_log_despite_damage(raft, scratch);
  ASSERT_TRUE(log) << log.error().message;
  ASSERT_TRUE(log->snapshot);
  EXPECT_NE(log->damage.find(snapshots->front().file_name), std::string::npos);
  EXPECT_EQ(log->snapshot->index, snapshots->front().index);
  EXPECT_EQ(log->entries.front().index, 1U);
}

TEST(OfflineLog, knows_what_was_committed_for_certain) {
  TemporaryDirectory directory;
  TestNode server(directory.path());
  server.options.bootstrap = true;
  ASSERT_TRUE(server.open());
  for (int i = 0; i < 5; ++i) ASSERT_TRUE(server.propose("v" + std::to_string(i)));
  ASSERT_TRUE(server.snapshot());
  server.node.reset();
  const Path raft = directory.path() / "raft";
  auto log = read_log(raft, directory.path() / "scratch");
  ASSERT_TRUE(log) << log.error().message;
  EXPECT_EQ(log->certain_index, log->last_index()) << "a group of one commits what it writes";
  EXPECT_EQ(standpoint_of(log->entries.back().bytes).committed, log->entries.back().index - 1);
  auto snapshots = list_snapshots(raft, directory.path() / "scratch");
  ASSERT_TRUE(snapshots) << snapshots.error().message;
  ASSERT_EQ(snapshots->size(), 1U);
  ASSERT_TRUE(snapshots->front().content) << snapshots->front().content.error().message;
  EXPECT_EQ(snapshots->front().content->manifest, log->snapshot->manifest);
}

TEST(OfflineLog, a_server_starts_from_a_fresh_one) {
  TemporaryDirectory directory;
  TestNode server(directory.path());
  server.options.bootstrap = true;
  ASSERT_TRUE(server.open());
  ASSERT_TRUE(server.propose("one"));
  ASSERT_TRUE(server.snapshot());
  server.node->close();
  const Path raft = directory.path() / "raft";
  auto log = read_log(raft, directory.path() / "scratch");
  ASSERT_TRUE(log) << log.error().message;
  LoggedSnapshot snapshot = *log->snapshot;
  std::filesystem::remove_all(raft);
  snapshot.term = 1 << 20;
  ASSERT_TRUE(write_fresh_log(raft, 1 << 20, snapshot));
  EXPECT_EQ(write_fresh_log(raft, 1 << 20, snapshot).error().code, ErrorCode::Conflict);
  auto fresh = read_log(raft, directory.path() / "scratch");
  ASSERT_TRUE(fresh) << fresh.error().message;
  EXPECT_EQ(fresh->term, 1U << 20);
  EXPECT_EQ(fresh->last_term(), 1U << 20);
  EXPECT_EQ(fresh->configuration, log->configuration);
  ASSERT_TRUE(server.open());
  ASSERT_TRUE(server.propose("two"));
  EXPECT_EQ(server.machine->values(), (std::vector<std::string>{"one", "two"}));
  EXPECT_GT(server.node->status().term, 1U << 20);
}

}  // namespace
}  // namespace dkron::raft
