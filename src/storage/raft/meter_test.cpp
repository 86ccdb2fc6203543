// What an Observer is told while a group grows, works and changes its leader.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <mutex>
#include <set>

#include "storage/raft/observer.h"
#include "storage/raft/test_cluster.h"

namespace dkron::raft {
namespace {

using ::testing::IsSupersetOf;

// Remembers everything, from the raft thread for that of the test.
class Recorder final : public Observer {
 public:
  using Call = Observer::Call;

  void count(Count what) override {
    const std::lock_guard lock(mutex_);
    counts_.insert(what);
  }
  void set(Level what, double value) override {
    const std::lock_guard lock(mutex_);
    levels_[what] = value;
  }
  void took(Work what, Duration length) override {
    const std::lock_guard lock(mutex_);
    EXPECT_GT(length, Duration(0));
    works_.insert(what);
  }
  void took(Call what, const std::string& node_name, Duration length) override {
    const std::lock_guard lock(mutex_);
    EXPECT_GT(length, Duration(0));
    calls_.emplace(what, node_name);
  }
  void sent_entries(const std::string& node_name, std::uint64_t count) override {
    const std::lock_guard lock(mutex_);
    sent_[node_name] += count;
  }
  void was_busy(double share) override {
    EXPECT_GE(share, 0);
    EXPECT_LE(share, 1);
  }

  template <class Value>
  Value read(Value Recorder::*member) const {
    const std::lock_guard lock(mutex_);
    return this->*member;
  }

  std::set<Count> counts_;
  std::map<Level, double> levels_;
  std::set<Work> works_;
  std::set<std::pair<Call, std::string>> calls_;
  std::map<std::string, std::uint64_t> sent_;

 private:
  mutable std::mutex mutex_;
};

TEST(Meter, tells_of_entries_snapshots_and_elections) {
  // At most 16 MiB of entries stay behind a snapshot, so who comes later needs that.
  constexpr std::size_t kValues = 24;
  constexpr std::size_t kValueBytes = std::size_t{900} * 1000;
  using Work = Observer::Work;
  using Call = Observer::Call;
  Recorder first;
  Recorder second;
  testing::TestNetwork network;
  testing::Cluster cluster(2, &network);
  cluster.node(0).options.observer = &first;
  cluster.node(1).options.observer = &second;
  cluster.node(0).options.snapshot_threshold_bytes = std::uint64_t{1} << 40;
  ASSERT_TRUE(cluster.start(0));
  ASSERT_TRUE(cluster.node(0).ask([](Node& n, Node::OnDone done) { n.found(std::move(done)); }));
  for (std::size_t i = 0; i < kValues; ++i)
    ASSERT_TRUE(cluster.node(0).propose(std::string(kValueBytes, 'x')));
  ASSERT_TRUE(cluster.node(0).snapshot());
  EXPECT_EQ(first.read(&Recorder::levels_)[Observer::Level::CommittedCommands], 1);
  EXPECT_THAT(first.read(&Recorder::works_),
              IsSupersetOf({Work::WriteOwnEntries, Work::Apply, Work::TakeSnapshot,
                            Work::StoreSnapshot, Work::WholeSnapshot}));
  EXPECT_TRUE(first.read(&Recorder::calls_).empty());

  ASSERT_TRUE(cluster.start(1));
  ASSERT_TRUE(cluster.adopt(1));
  ASSERT_TRUE(cluster.add(0, 1));
  ASSERT_TRUE(cluster.wait_for_values(1, kValues));
  ASSERT_TRUE(cluster.promote(0, 1));
  ASSERT_TRUE(cluster.node(0).propose("one more"));
  ASSERT_TRUE(cluster.wait_for_values(1, kValues + 1));
  const std::set<std::pair<Call, std::string>> all_calls{
      {Call::Heartbeat, "server1"}, {Call::Entries, "server1"}, {Call::Snapshot, "server1"}};
  EXPECT_TRUE(cluster.run_until([&] { return first.read(&Recorder::calls_) == all_calls; }));
  EXPECT_GT(first.read(&Recorder::sent_)["server1"], 0U);
  EXPECT_THAT(second.read(&Recorder::works_),
              IsSupersetOf({Work::StoreEntries, Work::AnswerHeartbeat, Work::AnswerEntries,
                            Work::AnswerSnapshot, Work::Restore}));
  EXPECT_FALSE(second.read(&Recorder::works_).contains(Work::WriteOwnEntries));

  cluster.kill(0);
  EXPECT_TRUE(cluster.run_until([&] {
    return second.read(&Recorder::counts_).contains(Observer::Count::HeartbeatTimeouts);
  }));
  ASSERT_TRUE(cluster.start(0));
  ASSERT_TRUE(cluster.wait_for_leader());
  const auto asked = [&](Work what) {
    return first.read(&Recorder::works_).contains(what) ||
           second.read(&Recorder::works_).contains(what);
  };
  EXPECT_TRUE(asked(Work::AskForPreVote));
  EXPECT_TRUE(asked(Work::AskForVote));
  EXPECT_TRUE(asked(Work::AnswerVote));

  const std::size_t leader = *cluster.wait_for_leader();
  cluster.kill(1 - leader);
  EXPECT_TRUE(cluster.run_until([&] {
    return (leader == 0 ? first : second)
        .read(&Recorder::counts_)
        .contains(Observer::Count::LeaseTimeouts);
  }));
}

}  // namespace
}  // namespace dkron::raft
