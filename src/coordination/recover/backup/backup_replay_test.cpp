#include "coordination/recover/backup/backup_replay.h"

#include <gmock/gmock.h>

#include "core/state/cluster/regions.h"
#include "core/state/test_support.h"
#include "storage/raft/log/entry.h"

namespace dkron::recover {
namespace {

class BackupReplay : public testing::Test {
 protected:
  BackupReplay() { lost_.machine->set_tap(std::bind_front(&archive::EntryBuffer::add, &backup_)); }

  static raft::Command create(const std::string& name) {
    store::SetJobCommand command;
    *command.mutable_definition() = state::testing_support::job_named(name);
    return state::make_command(state::Kind::SetJob, command);
  }
  // The survivor has the entry, but does not know whether it is committed.
  void append(const raft::Command& command) {
    raft::LoggedEntry& entry = log_.entries.emplace_back();
    entry.index = log_.entries.size();
    entry.bytes.resize(raft::entry_size(raft::encoded_size(command)));
    raft::encode_entry(std::vector{&command}, {}, entry.bytes.data());
  }
  Result<BackupReport> run() {
    const auto slice = backup_.after(survivor_.machine->applied_index());
    std::vector<archive::BackupEntry> entries;
    entries.reserve(slice.entries.size());
    for (const auto& entry : slice.entries) entries.push_back(*entry);
    return replay_backup_entries(entries,
                                 {"west", {}, log_, *survivor_.machine, survivor_.store.reader()});
  }

  ManualClock clock_{Instant::from_unix(1'780'000'000)};
  archive::EntryBuffer backup_{clock_};
  state::testing_support::Bench lost_, survivor_;
  raft::LogContents log_;
};

TEST_F(BackupReplay, takes_nothing_from_a_backup_that_lags) {
  lost_.apply(create("a"));
  for (const char* name : {"a", "b"}) append(create(name));
  EXPECT_FALSE(run().value().is_newer());
  EXPECT_EQ(survivor_.machine->applied_index(), 0U);
}

TEST_F(BackupReplay, replaces_what_a_deposed_leader_never_committed) {
  for (const char* name : {"a", "b"}) lost_.apply(create(name));
  for (const char* name : {"a", "x", "y"}) append(create(name));
  const BackupReport report = run().value();
  EXPECT_THAT(report.changes, testing::ElementsAre("job \"b\" created"));
  EXPECT_EQ(report.replaced_entries, 2U);
  EXPECT_EQ(survivor_.store.rows(), lost_.store.rows());
}

TEST_F(BackupReplay, refuses_another_history) {
  for (const char* name : {"a", "b"}) lost_.apply(create(name));
  survivor_.apply(create("x"));
  EXPECT_EQ(run().error().code, ErrorCode::Corrupt);
}

TEST_F(BackupReplay, a_standby_that_the_lost_leader_removed_still_takes_over) {
  store::UpdateRegionsCommand update;
  update.set_leader_region("east");
  for (const char* name : {"east", "west"}) {
    store::Regions::Server& listed = *update.add_servers();
    listed.set_name(name);
    listed.set_region(name);
  }
  for (auto* bench : {&lost_, &survivor_}) bench->apply(state::Kind::UpdateRegions, update);
  update.mutable_servers()->RemoveLast();
  lost_.apply(state::Kind::UpdateRegions, update);
  ASSERT_TRUE(run().value().is_newer());
  EXPECT_TRUE(state::is_standby(state::read_regions(survivor_.store.reader()).value(), "west"));
}

}  // namespace
}  // namespace dkron::recover
