#include "roles/leader/roster/roster_keeper.h"

#include <gmock/gmock.h>

#include "coordination/cluster/test_support.h"
#include "core/state/start/doubt.h"
#include "core/state/typed_rows.h"

namespace dkron::leader {
namespace {

class RosterKeeperTest : public testing::Test {
 protected:
  RosterKeeperTest() {
    leader_.bench.raise_version(state::kSafeDefaultsVersion);
    for (const char* name : {"agent", "voter"})
      peers_.apply(cluster::testing_support::member(name, {{"kind", "worker"}}));
  }
  // Returns the number of log entries.
  int pass(Duration time) {
    int entries = 0;
    leader_.loop.pass(time);
    while (!leader_.workers.tasks.empty()) leader_.work();
    for (; !leader_.proposals.empty(); ++entries) leader_.commit();
    return entries;
  }
  std::vector<store::RosterNode> roster() {
    return state::list_messages<store::RosterNode>(leader_.bench.store.reader(), state::kRosterRows)
        .value();
  }

  runner::testing_support::Leader leader_;
  cluster::PeerTable peers_{leader_.clock, "global"};
  state::ClusterVersion version_ = state::kSafeDefaultsVersion;
  RosterKeeper keeper_{{leader_.services(), peers_, [this] { return version_; },
                        [](const std::string& node) { return node == "voter"; }}};
};

TEST_F(RosterKeeperTest, records_each_node_once_and_only_from_its_cluster_version) {
  version_ = state::kSafeDefaultsVersion - 1;
  keeper_.start();
  EXPECT_EQ(pass(seconds(1)), 0);
  ++version_;
  keeper_.on_change({});
  EXPECT_EQ(pass(seconds(1)), 1);
  ASSERT_EQ(roster().size(), 2U);
  EXPECT_EQ(roster()[0].journal(), 4711U);
  store::JobDefinition job;
  (*job.mutable_tags()->mutable_entries())["kind"] = "worker:1";
  EXPECT_TRUE(state::could_run(roster()[0], job));
  keeper_.start();
  EXPECT_EQ(pass(minutes(5)), 0);
}

TEST_F(RosterKeeperTest, forgets_an_absent_node_after_a_while_unless_it_is_in_raft) {
  keeper_.start();
  pass(seconds(1));
  for (const char* name : {"agent", "voter"})
    peers_.apply(cluster::testing_support::failed(cluster::testing_support::member(name)));
  keeper_.on_peer_change();
  EXPECT_EQ(pass(seconds(1)), 0);
  EXPECT_EQ(pass(RosterKeeper::kAbsenceLimit - minutes(1)), 0);
  EXPECT_EQ(pass(minutes(3)), 1);
  ASSERT_EQ(roster().size(), 1U);
  EXPECT_EQ(roster()[0].name(), "voter");
}

}  // namespace
}  // namespace dkron::leader
