#include "coordination/recover/recovery.h"

#include <gtest/gtest.h>

#include "coordination/recover/committed_state.h"
#include "coordination/recover/full_report.h"
#include "coordination/recover/inspect.h"
#include "coordination/recover/outdated_mark.h"
#include "core/state/commands.h"
#include "core/state/machine.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "storage/raft/log/log_files.h"
#include "storage/raft/test_support.h"
#include "storage/store/generations.h"
#include "storage/store/keys.h"

namespace dkron::recover {
namespace {

using raft::testing::TemporaryDirectory;
using raft::testing::TestLoop;

// A server of a group of one, as the program puts it together.
class TestServer {
 public:
  explicit TestServer(Path data, std::string name = "a") : data_(std::move(data)) {
    options_.directory = data_ / "raft";
    options_.node_name = std::move(name);
    options_.address = "127.0.0.1:1";
    options_.bootstrap = true;
    options_.post = loop_.post();
  }
  ~TestServer() { kill(); }

  Result<void> start() {
    auto store = store::Store::open(data_ / "store");
    if (!store) return fail(store.error());
    store_ = std::move(*store);
    auto machine = state::Machine::open(*store_, [](state::Changes, std::uint64_t) {});
    if (!machine) return fail(machine.error());
    machine_ = std::move(*machine);
    auto node = raft::Node::open(options_, *machine_);
    if (!node) return fail(node.error());
    node_ = std::move(*node);
    return {};
  }
  void stop() {
    node_->close();
    kill();
  }
  void flush() { ASSERT_TRUE(store_->flush()); }
  void kill() {
    node_.reset();
    machine_.reset();
    store_.reset();
  }

  Result<void> set_job(const std::string& name) {
    store::SetJobCommand command;
    command.mutable_definition()->set_name(name);
    command.mutable_definition()->set_schedule("@manually");
    return propose(state::make_command(state::Kind::SetJob, command));
  }
  Result<void> propose(const raft::Command& command) {
    std::optional<Result<std::vector<raft::Outcome>>> answer;
    node_->propose(
        {command},
        [&answer](Result<std::vector<raft::Outcome>> outcomes) { answer = std::move(outcomes); });
    if (!loop_.run_until([&] { return answer.has_value(); })) {
      return fail(ErrorCode::Unavailable, "no answer");
    }
    if (!*answer) return fail(answer->error());
    return {};
  }
  Result<void> snapshot() {
    std::optional<Result<void>> done;
    node_->snapshot([&done](Result<void> result) { done = std::move(result); });
    loop_.run_until([&] { return done.has_value(); });
    return *done;
  }
  Result<void> add_server(const std::string& name) {
    std::optional<Result<void>> done;
    node_->add_server(name, "127.0.0.1:2", [&done](const Result<void>& added) { done = added; });
    loop_.run_until([&] { return done.has_value(); });
    return done.value_or(fail(ErrorCode::Unavailable, "no answer"));
  }
  std::vector<std::string> jobs() const {
    std::vector<std::string> names;
    const auto visited = state::visit_jobs(store_->reader(), [&names](const model::Job& job) {
      names.push_back(job.name);
      return true;
    });
    EXPECT_TRUE(visited);
    return names;
  }
  store::Recoveries recoveries() const {
    store::Recoveries recoveries;
    auto row = store_->reader().get(store::keys::kRecoveries);
    if (row && *row) recoveries.ParseFromString(**row);
    return recoveries;
  }
  raft::Node& node() { return *node_; }

 private:
  const Path data_;
  TestLoop loop_;
  raft::Options options_;
  std::unique_ptr<store::Store> store_;
  std::unique_ptr<state::Machine> machine_;
  std::unique_ptr<raft::Node> node_;
};

class RecoveryTest : public testing::Test {
 protected:
  RecoveryTest() : data_(directory_.path() / "data") {
    order_.data_directory = data_;
    order_.node_name = "a";
    order_.address = "127.0.0.1:1";
    order_.way = "test";
    order_.peers = {{raft::server_id("a"), "a", "127.0.0.1:1", true}};
  }
  void write(const std::vector<std::string>& jobs, std::size_t snapshot_after = 1'000) {
    TestServer server(data_);
    ASSERT_TRUE(server.start());
    for (std::size_t i = 0; i < jobs.size(); ++i) {
      ASSERT_TRUE(server.set_job(jobs[i]));
      if (i + 1 == snapshot_after) {
        ASSERT_TRUE(server.snapshot());
      }
    }
  }
  // What is applied is on disk when the store is closed; a kill of the machine leaves less.
  void lose_state() { std::filesystem::remove_all(data_ / "store"); }
  Report prepared() {
    auto report = prepare(order_, clock_);
    EXPECT_TRUE(report) << report.error().message;
    EXPECT_TRUE(decide(order_.data_directory));
    return report.value_or(Report());
  }
  Path recover() {
    prepared();
    auto backup = finish(data_);
    EXPECT_TRUE(backup) << backup.error().message;
    return backup.value_or(Path());
  }

  TemporaryDirectory directory_;
  const Path data_;
  ManualClock clock_{Instant::from_unix(1'780'000'000)};
  Order order_;
};

TEST_F(RecoveryTest, the_committed_state_survives_the_erasure_that_follows_a_restore) {
  TestServer server(data_);
  ASSERT_TRUE(server.start());
  const auto restore_step = [&server](state::Kind kind, auto command) {
    command.set_id(1);
    ASSERT_TRUE(server.propose(state::make_command(kind, command)));
  };
  restore_step(state::Kind::BeginRestore, store::BeginRestoreCommand());
  restore_step(state::Kind::SettleRestore, store::SettleRestoreCommand());
  restore_step(state::Kind::FinishRestore, store::FinishRestoreCommand());
  ASSERT_TRUE(server.set_job("kept"));
  server.stop();
  const Path behind = data_.parent_path() / "behind";
  std::filesystem::copy(data_ / "store", behind, std::filesystem::copy_options::recursive);
  ASSERT_TRUE(server.start());
  ASSERT_TRUE(
      server.propose(state::make_command(state::Kind::EraseRows, store::EraseRowsCommand())));
  server.stop();

  const auto live = store::Store::open(behind).value();
  ASSERT_EQ(store::read_generation(live->reader()).value(), 1U);
  const auto committed = read_committed_state(*live, data_, LogExtent::Whole).value();
  std::size_t jobs = 0;
  ASSERT_TRUE(state::visit_jobs(*committed, [&jobs](const model::Job&) { return ++jobs > 0; }));
  EXPECT_EQ(jobs, 1U);
}

TEST_F(RecoveryTest, keeps_everything_and_begins_a_new_time) {
  write({"one", "two", "three"});
  lose_state();
  const Report report = prepared();
  EXPECT_EQ(report.kept_index, report.last_index);
  EXPECT_EQ(report.replayed_entries, 3U);
  EXPECT_NE(report.epoch, 0U);
  EXPECT_TRUE(is_decided(data_));
  auto backup = finish(data_);
  ASSERT_TRUE(backup) << backup.error().message;
  EXPECT_TRUE(std::filesystem::exists(*backup / "raft"));
  EXPECT_FALSE(is_decided(data_));

  TestServer server(data_);
  ASSERT_TRUE(server.start());
  EXPECT_EQ(server.jobs(), (std::vector<std::string>{"one", "three", "two"}));
  EXPECT_EQ(server.node().identity().recovery_epoch, report.epoch);
  EXPECT_EQ(server.node().identity().cluster_id, report.old_identity.cluster_id);
  EXPECT_GE(server.node().status().term, kTermStep);
  ASSERT_TRUE(server.set_job("four"));
  ASSERT_EQ(server.recoveries().list_size(), 1);
  EXPECT_EQ(server.recoveries().list(0).kept_index(), report.last_index);
  EXPECT_EQ(server.recoveries().list(0).old_voters(0), "a");
}

TEST_F(RecoveryTest, can_be_done_again_and_again) {
  write({"one"}, 1);
  recover();
  write({"two"});
  recover();
  write({"three"}, 1);
  recover();
  TestServer server(data_);
  ASSERT_TRUE(server.start());
  EXPECT_EQ(server.jobs().size(), 3U);
  ASSERT_EQ(server.recoveries().list_size(), 3);
  EXPECT_NE(server.recoveries().list(0).epoch(), server.recoveries().list(1).epoch());
  EXPECT_GE(server.node().status().term, 3 * kTermStep);
}

TEST_F(RecoveryTest, a_directory_without_state_is_refused) {
  const std::string text =
      "refused to recover cluster with no initial state, this is probably an operator error";
  EXPECT_FALSE(prepare(order_, clock_));
  ASSERT_TRUE(make_directories(data_ / "raft"));
  auto refused = prepare(order_, clock_);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().message, text);
  EXPECT_FALSE(is_decided(data_));
  EXPECT_TRUE(finish(data_)->empty());
}

TEST_F(RecoveryTest, drops_what_the_order_drops_and_never_what_was_applied) {
  write({"one", "two", "three"});
  lose_state();
  const std::uint64_t last = prepared().last_index;
  order_.up_to = last - 1;
  const Report report = prepared();
  EXPECT_EQ(report.kept_index, last - 1);
  ASSERT_TRUE(finish(data_));
  TestServer server(data_);
  ASSERT_TRUE(server.start());
  EXPECT_EQ(server.jobs(), (std::vector<std::string>{"one", "two"}));
  server.stop();
  order_.up_to = 1;
  auto refused = prepare(order_, clock_);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, ErrorCode::InvalidArgument);
}

TEST_F(RecoveryTest, the_outlook_includes_entries_that_are_not_known_to_be_committed) {
  {
    TestServer server(data_);
    ASSERT_TRUE(server.start());
    for (const char* name : {"one", "two", "three"}) ASSERT_TRUE(server.set_job(name));
    // A sole voter's entries are all certain, unless the configuration changes after them.
    ASSERT_TRUE(server.add_server("b"));
  }
  lose_state();
  std::filesystem::remove(data_ / "raft" / "committed");
  const auto report = report_on_directory(data_, clock_.wall());
  ASSERT_TRUE(report) << report.error().message;
  ASSERT_LT(report->certain_index, report->last_index - 1);
  EXPECT_EQ(report->outlook.objects.at("jobs"), 3U);
}

TEST_F(RecoveryTest, gives_the_directory_to_another_name) {
  write({"one"});
  order_.node_name = "b";
  order_.peers[0] = {raft::server_id("b"), "b", "127.0.0.1:1", true};
  recover();
  TestServer server(data_, "b");
  ASSERT_TRUE(server.start());
  ASSERT_TRUE(server.set_job("two"));
  EXPECT_EQ(server.jobs().size(), 2U);
}

TEST_F(RecoveryTest, equal_orders_have_equal_digests_and_every_recovery_its_own_epoch) {
  write({"one"});
  order_.peers.push_back({raft::server_id("b"), "b", "127.0.0.2:1", true});
  const Report first = prepared();
  std::swap(order_.peers[0], order_.peers[1]);
  const Report second = prepared();
  EXPECT_EQ(second.digest, first.digest);
  EXPECT_NE(second.epoch, first.epoch);
  EXPECT_EQ(raft::recovery_count(second.epoch), 1U);
  order_.peers[0].is_voter = false;
  EXPECT_NE(prepared().digest, first.digest);
}

TEST_F(RecoveryTest, a_server_that_begins_empty_only_joins) {
  write({"one"});
  ASSERT_TRUE(prepare_empty(data_));
  ASSERT_TRUE(decide(data_));
  EXPECT_FALSE(joins_only(data_));
  EXPECT_EQ(inspect(data_).error().code, ErrorCode::Conflict) << "it is neither old nor new";
  const auto backup = finish(data_);
  ASSERT_TRUE(backup) << backup.error().message;
  EXPECT_TRUE(std::filesystem::exists(*backup / "identity.json"));
  EXPECT_FALSE(std::filesystem::exists(data_ / "identity.json"));
  EXPECT_TRUE(joins_only(data_));
}

TEST_F(RecoveryTest, a_reset_server_refuses_earlier_epochs_of_its_cluster) {
  write({"one"});
  const std::uint64_t cluster_id = inspect(data_).value().cluster_id;
  ASSERT_TRUE(reset(data_, "10.0.0.1:8946", 7));
  const JoinTarget target = read_join_target(data_);
  EXPECT_EQ(target.gossip_address, "10.0.0.1:8946");
  EXPECT_FALSE(target.check_leader(cluster_id, 6));
  EXPECT_TRUE(target.check_leader(cluster_id, 7));
  EXPECT_TRUE(target.check_leader(cluster_id + 1, 0));
}

TEST_F(RecoveryTest, a_lost_state_is_made_anew_from_the_log_or_from_the_snapshot) {
  write({"one", "two"});
  lose_state();
  recover();
  write({"three"}, 1);
  std::filesystem::remove_all(data_ / "store" / "db");
  recover();
  {
    TestServer server(data_);
    ASSERT_TRUE(server.start());
    EXPECT_EQ(server.jobs().size(), 3U);
  }
  lose_state();
  auto refused = prepare(order_, clock_);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, ErrorCode::Corrupt) << "nothing holds what the snapshot names";
}

// The files of the log whose name begins so.
std::vector<Path> log_files(const Path& raft, std::string_view head) {
  std::vector<Path> files;
  for (const auto& entry : std::filesystem::directory_iterator(raft)) {
    const std::string name = entry.path().filename();
    if (name.starts_with(head) && !name.ends_with(".meta")) files.push_back(entry.path());
  }
  std::sort(files.begin(), files.end());
  return files;
}

void flip_a_bit(const Path& file) {
  auto bytes = read_file(file, 1 << 24);
  ASSERT_TRUE(bytes);
  (*bytes)[bytes->size() / 2] ^= 1;
  ASSERT_TRUE(write_file_durably(file, *bytes));
}

TEST_F(RecoveryTest, a_damaged_snapshot_costs_nothing_while_the_state_is_whole) {
  for (const bool is_stopped : {false, true}) {
    SCOPED_TRACE(is_stopped);
    order_.data_directory = data_ / std::to_string(is_stopped);
    {
      TestServer server(order_.data_directory);
      ASSERT_TRUE(server.start());
      ASSERT_TRUE(server.set_job("one"));
      ASSERT_TRUE(server.snapshot());
      ASSERT_TRUE(server.set_job("two"));
      if (is_stopped) server.stop();  // The segment that is closed then begins behind the snapshot.
    }
    const auto snapshots = log_files(order_.data_directory / "raft", "snapshot-");
    ASSERT_EQ(snapshots.size(), 1U);
    flip_a_bit(snapshots[0]);
    const auto found = inspect(order_.data_directory);
    ASSERT_TRUE(found) << found.error().message;
    EXPECT_TRUE(is_usable(*found)) << verdict(*found);
    EXPECT_NE(found->start_problem.find(snapshots[0].filename().string()), std::string::npos)
        << found->start_problem;
    TestServer server(order_.data_directory);
    EXPECT_FALSE(server.start());
    server.kill();
    prepared();
    ASSERT_TRUE(finish(order_.data_directory));
    ASSERT_TRUE(server.start());
    EXPECT_EQ(server.jobs().size(), 2U);
  }
}

TEST_F(RecoveryTest, says_that_a_server_does_not_start_which_has_given_way) {
  {
    TestServer server(data_);
    ASSERT_TRUE(server.start());
    ASSERT_TRUE(server.set_job("one"));
  }
  mark_outdated(data_, "somebody else goes on");
  const auto found = inspect(data_);
  ASSERT_TRUE(found) << found.error().message;
  EXPECT_NE(found->start_problem.find("raft/outdated"), std::string::npos);
  recover();
  EXPECT_TRUE(check_not_outdated(data_));
  EXPECT_EQ(inspect(data_)->start_problem, "");
}

TEST_F(RecoveryTest, inspecting_a_missing_directory_points_to_a_restore) {
  const auto found = inspect(data_ / "missing");
  ASSERT_FALSE(found);
  EXPECT_EQ(found.error().code, ErrorCode::NotFound);
  EXPECT_NE(found.error().message.find("dkron init --restore"), std::string::npos);
}

// Those of the checkpoints, which share them on disk, stay as they are.
void damage_tables(const Path& database) {
  for (const auto& entry : std::filesystem::directory_iterator(database)) {
    if (entry.path().extension() == ".sst") flip_a_bit(entry.path());
  }
}

TEST_F(RecoveryTest, a_damaged_state_is_made_anew_from_the_snapshot_or_told) {
  {
    TestServer server(data_);
    ASSERT_TRUE(server.start());
    ASSERT_TRUE(server.set_job("one"));
    ASSERT_TRUE(server.snapshot());
    ASSERT_TRUE(server.set_job("two"));
    server.flush();
  }
  damage_tables(data_ / "store" / "db");
  auto found = inspect(data_);
  ASSERT_TRUE(found) << found.error().message;
  EXPECT_TRUE(is_usable(*found)) << verdict(*found);
  EXPECT_NE(found->start_problem.find("the state on disk is damaged"), std::string::npos);
  recover();
  {
    TestServer server(data_);
    ASSERT_TRUE(server.start());
    EXPECT_EQ(server.jobs().size(), 2U);
  }
  damage_tables(data_ / "store" / "db");
  std::filesystem::remove_all(data_ / "store" / "checkpoints");
  found = inspect(data_);
  ASSERT_TRUE(found) << found.error().message;
  EXPECT_FALSE(is_usable(*found));
  EXPECT_EQ(prepare(order_, clock_).error().code, ErrorCode::Corrupt);
}

TEST_F(RecoveryTest, a_hole_in_the_log_is_told_and_nothing_is_done) {
  for (const char* job : {"one", "two", "three"}) {
    TestServer server(data_);
    ASSERT_TRUE(server.start());
    ASSERT_TRUE(server.set_job(job));
    server.stop();  // Closes a segment.
  }
  lose_state();
  const auto segments = log_files(data_ / "raft", "0");
  ASSERT_GE(segments.size(), 3U);
  std::filesystem::remove(segments[segments.size() / 2]);
  const auto refused = prepare(order_, clock_);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, ErrorCode::Corrupt) << refused.error().message;
  EXPECT_FALSE(is_decided(data_));
}

// Every prefix of the moves, as a kill leaves it.
TEST_F(RecoveryTest, is_finished_after_a_kill_at_any_step) {
  for (int steps = 0; steps < 7; ++steps) {
    const Path data = directory_.path() / ("data" + std::to_string(steps));
    order_.data_directory = data;
    {
      TestServer server(data);
      ASSERT_TRUE(server.start());
      ASSERT_TRUE(server.set_job("one"));
    }
    prepared();
    const Path ready = data / "recovery.ready";
    int left = steps;
    if (left-- > 0) {
      ASSERT_TRUE(write_file_durably(ready / "backup", "recovery.backup-1"));
    }
    const Path backup = data / "recovery.backup-1";
    if (steps > 0) {
      ASSERT_TRUE(make_directories(backup));
    }
    for (const char* part : {"raft", "store", "identity.json"}) {
      if (left-- > 0) std::filesystem::rename(data / part, backup / part);
      if (left-- > 0) std::filesystem::rename(ready / part, data / part);
    }
    ASSERT_TRUE(finish(data)) << steps;
    TestServer server(data);
    ASSERT_TRUE(server.start()) << steps;
    EXPECT_EQ(server.jobs().size(), 1U);
    EXPECT_EQ(server.recoveries().list_size(), 1);
  }
}

}  // namespace
}  // namespace dkron::recover
