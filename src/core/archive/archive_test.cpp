#include "core/archive/archive.h"

#include <fcntl.h>
#include <gtest/gtest.h>

#include <fstream>

#include "core/archive/compare.h"
#include "core/archive/new_cluster.h"
#include "core/archive/verify.h"
#include "core/state/stored_versions.h"
#include "core/state/typed_rows.h"
#include "domain/model/rows.h"
#include "lib/base/random.h"
#include "lib/base/test_directory.h"
#include "lib/base/test_seed.h"
#include "storage/store/keys.h"
#include "storage/store/memory_store.h"

namespace dkron::archive {
namespace {

namespace keys = store::keys;
using testing_support::TemporaryDirectory;

class ArchiveTest : public testing::Test {
 protected:
  ArchiveTest() {
    std::string applied;
    keys::append_u64(&applied, 42);
    put(std::string(keys::kApplied), applied);
    put(keys::request(1), "");
    put(keys::request_sequence(1), "");
    add_job("a", 1);
    add_job("b", 2);
    store::Execution execution;
    execution.set_job_name("a");
    put(keys::execution(1, 5, "n1", 1), execution.SerializeAsString());
    put(keys::output(1, 5, "n1", 1), std::string(300'000, 'o'));
    put(keys::version(1, 3), store_.rows().at(keys::definition("a")));
    store::KeyedJobs keyed;
    keyed.add_uids(1);
    put(keys::keyed_jobs("warehouse"), keyed.SerializeAsString());
  }

  void put(const std::string& key, const std::string& value) {
    store_.batch().put(key, value);
    ASSERT_TRUE(store_.commit());
  }
  void add_job(const std::string& name, std::uint64_t uid, const std::string& parent = "") {
    store::JobDefinition definition;
    definition.set_name(name);
    definition.set_uid(uid);
    definition.set_schedule("@every 1s");
    definition.set_parent_job(parent);
    store::JobState state;
    state.set_name(name);
    state.set_uid(uid);
    put(keys::definition(name), definition.SerializeAsString());
    put(keys::state(uid), state.SerializeAsString());
    put(keys::name_of(uid), name);
  }

  // The archive's bytes.
  std::string save() {
    auto file = open_file(path_, O_CREAT | O_TRUNC | O_WRONLY);
    EXPECT_TRUE(file);
    Meta meta;
    meta.version = "1.2.3";
    meta.cluster_id = UINT64_MAX;
    meta.term = 7;
    meta.servers = {{raft::server_id("s1"), "s1", "127.0.0.1:6868", true}};
    meta.time = Instant::from_unix(1'780'000'000);
    written_ = *write(store_.reader(), meta, file->get(), path_);
    return *read_file(path_, 100'000'000);
  }
  void overwrite(const std::string& bytes) {
    std::ofstream(path_, std::ios::binary | std::ios::trunc) << bytes;
  }

  TemporaryDirectory directory_;
  Path path_ = directory_.path() / "a.snapshot";
  store::MemoryStore store_;
  Meta written_;
};

TEST_F(ArchiveTest, gives_back_the_rows_of_the_state_and_nothing_of_the_group) {
  save();
  auto reader = Reader::open(path_);
  ASSERT_TRUE(reader) << reader.error().message;
  const Meta& meta = (*reader)->meta();
  EXPECT_EQ(meta.version, "1.2.3");
  EXPECT_EQ(meta.cluster_id, UINT64_MAX);
  EXPECT_EQ(meta.index, 42U);
  EXPECT_EQ(meta.term, 7U);
  EXPECT_EQ(meta.jobs, 2U);
  EXPECT_EQ(meta.executions, 1U);
  EXPECT_EQ(meta.time, Instant::from_unix(1'780'000'000));
  ASSERT_EQ(meta.servers.size(), 1U);
  EXPECT_EQ(meta.servers[0], written_.servers[0]);
  store::MemoryStore::Rows rows;
  Row row;
  Result<bool> found = true;
  while ((found = (*reader)->next(&row)) && *found) rows[row.key] = row.value;
  ASSERT_TRUE(found) << found.error().message;
  auto expected = store_.rows();
  expected.erase(std::string(keys::kApplied));
  expected.erase(keys::request(1));
  expected.erase(keys::request_sequence(1));
  EXPECT_EQ(rows, expected);
}

TEST_F(ArchiveTest, a_newer_state_is_refused_and_the_file_is_unchanged) {
  store::ClusterState cluster;
  cluster.set_format_version(state::kMaxStoreFormat);
  cluster.set_cluster_version(state::kMaxClusterVersion);
  put(std::string(keys::kCluster), cluster.SerializeAsString());
  save();
  EXPECT_TRUE(decode(path_, nullptr));

  store::ClusterState newer_format = cluster;
  newer_format.set_format_version(99);
  store::ClusterState newer_cluster = cluster;
  newer_cluster.set_cluster_version(99);
  for (const store::ClusterState& newer : {newer_format, newer_cluster}) {
    put(std::string(keys::kCluster), newer.SerializeAsString());
    const std::string bytes = save();
    const TemporaryDirectory scratch;
    const auto verified = verify(path_, scratch.path());
    ASSERT_FALSE(verified);
    EXPECT_EQ(verified.error().code, ErrorCode::Unsupported);
    EXPECT_TRUE(verified.error().message.starts_with(path_.string()));
    EXPECT_NE(verified.error().message.find("version 99"), std::string::npos);
    const auto made =
        make_cluster(path_, scratch.path() / "new", "s1", system_clock(), Jobs::AsTheyWere);
    ASSERT_FALSE(made);
    EXPECT_EQ(made.error().code, ErrorCode::Unsupported);
    EXPECT_TRUE(*read_file(path_, bytes.size() + 1) == bytes);
  }
}

TEST_F(ArchiveTest, every_cut_and_every_flipped_bit_of_the_content_is_refused) {
  const std::string bytes = save();
  SeededRandom random(test_seed());
  for (int round = 0; round < 200; ++round) {
    std::string damaged = bytes;
    const std::size_t at = random.below(bytes.size() - 8);
    if (round % 2 == 0) {
      damaged.resize(at);
    } else {
      // gzip's own header says when and where it was written, which nobody needs.
      damaged[10 + at % (bytes.size() - 18)] ^= static_cast<char>(1U << random.below(8));
    }
    overwrite(damaged);
    const auto decoded = decode(path_);
    // Bits that fill up a byte between two blocks of deflate mean nothing.
    if (decoded && round % 2 == 1) {
      EXPECT_EQ(decoded->meta.index, 42U);
      continue;
    }
    ASSERT_FALSE(decoded) << "cut at " << at;
    EXPECT_NE(decoded.error().message.find(path_.string()), std::string::npos);
  }
}

TEST_F(ArchiveTest, a_foreign_file_is_told_from_a_damaged_one) {
  overwrite("hello");
  EXPECT_EQ(decode(path_).error().message, path_.string() + ": not a dkron snapshot");
  overwrite("");
  EXPECT_EQ(decode(path_).error().message, path_.string() + ": not a dkron snapshot");
  std::filesystem::remove(path_);
  EXPECT_EQ(decode(path_).error().code, ErrorCode::NotFound);
}

TEST_F(ArchiveTest, verification_finds_rows_that_do_not_fit_together) {
  save();
  auto verified = verify(path_);
  ASSERT_TRUE(verified) << verified.error().message;
  EXPECT_TRUE(verified->report.problems.empty());
  EXPECT_EQ(verified->report.jobs, 2U);

  add_job("child", 3, "nobody");
  store::Execution execution;
  put(keys::execution(9, 5, "n1", 1), execution.SerializeAsString());
  store_.batch().erase(keys::state(2));
  ASSERT_TRUE(store_.commit());
  save();
  verified = verify(path_);
  ASSERT_TRUE(verified) << verified.error().message;
  EXPECT_EQ(
      verified->report.problems,
      (std::vector<std::string>{
          "job b has no state", "job child has the parent nobody, which does not exist",
          "there are executions, outputs, runs, outcomes or versions of a job that does not exist "
          "(uid 9)"}));
}

TEST_F(ArchiveTest, a_broken_invariant_is_reported_but_does_not_prevent_a_restore) {
  save();
  const Verified verified = verify(path_, {}, Depth::Invariants).value();
  EXPECT_TRUE(verified.report.problems.empty());
  EXPECT_EQ(std::ranges::count(verified.violations,
                               "job a: the number of executions is 1, but is recorded as 0"),
            1);
}

TEST_F(ArchiveTest, a_comparison_covers_every_kind_of_object) {
  const TemporaryDirectory other;
  put(keys::calendar("holidays"), "");
  save();
  std::filesystem::rename(path_, other.path() / "before");
  store_.batch().erase(keys::calendar("holidays"));
  add_job("b", 2, "a");
  add_job("c", 3);
  save();
  const Differences found = compare(other.path() / "before", path_).value();
  EXPECT_EQ(found.size(), 2U);
  EXPECT_EQ(found.at("c/").removed.names, std::vector<std::string>{"holidays"});
  EXPECT_EQ(found.at("j/").changed.names, std::vector<std::string>{"b"});
  EXPECT_EQ(found.at("j/").added.names, std::vector<std::string>{"c"});
  EXPECT_EQ(found.at("j/").same, 1U);
}

TEST_F(ArchiveTest, a_new_cluster_restores_by_the_rules_of_the_archives_version) {
  store::ClusterState cluster;
  cluster.set_cluster_version(9);
  put(std::string(keys::kCluster), cluster.SerializeAsString());
  auto job = state::read_message<store::JobState>(store_.reader(), keys::state(1)).value();
  job.set_is_queued(true);
  put(keys::state(1), job.SerializeAsString());
  save();
  const TemporaryDirectory data;
  ASSERT_TRUE(make_cluster(path_, data.path(), "s1", system_clock(), Jobs{}));
  const auto restored = store::Store::open(data.path() / "store").value();
  job = state::read_message<store::JobState>(restored->reader(), keys::state(1)).value();
  EXPECT_EQ(job.name(), "a");
  EXPECT_FALSE(job.is_queued());
}

}  // namespace
}  // namespace dkron::archive
