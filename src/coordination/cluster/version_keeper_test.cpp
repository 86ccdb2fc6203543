#include "coordination/cluster/version_keeper.h"

#include "coordination/cluster/group_keeper.h"
#include "coordination/cluster/test_support.h"

namespace dkron::cluster {
namespace {

class ClusterVersionTest : public testing::Test {
 protected:
  ClusterVersionTest() {
    for (const std::string name : {"s1", "s2", "s3"}) {
      raft_.state.configuration.push_back({raft::server_id(name), name, name + ":6868", true});
      peers_.apply(upgraded(name));
    }
  }
  static gossip::Member upgraded(const std::string& name) {
    return testing_support::member(
        name, {{"server", "true"}, {"dkron:cluster_id", "7"}, {"dkron_cv", "2"}});
  }
  // Responds to the pending requests for confirmation.
  void confirm(state::ClusterVersion version) {
    for (auto& [address, done] : std::exchange(client_.standings, {})) {
      rpc::Standing standing;
      standing.node_name = address.substr(0, 2);
      standing.max_cluster_version = version;
      done(standing);
    }
  }
  std::string refusal() const { return gate_.check({2, "this"}).error().message; }

  testing_support::ManualClock clock_;
  testing_support::ManualLoop loop_{clock_};
  testing_support::FakeGroup raft_;
  testing_support::FakeClient client_;
  PeerTable peers_{clock_, "global"};
  state::ClusterVersion committed_ = 1;
  int proposals_ = 0;
  VersionGate gate_{raft_, peers_, [this] { return committed_; }};
  VersionKeeper keeper_{
      {loop_, gate_, peers_, client_, "s1", [this](const auto&, const auto&) { ++proposals_; }}};
};

TEST_F(ClusterVersionTest, rises_when_every_server_has_confirmed_it) {
  peers_.apply(testing_support::member("old-agent"));
  keeper_.start();
  EXPECT_EQ(gate_.check({2, "this"}).error().code, ErrorCode::Unavailable);
  EXPECT_EQ(proposals_, 0);
  confirm(2);
  EXPECT_EQ(proposals_, 1);
  EXPECT_EQ(keeper_.required_to_join(), 2U);
  committed_ = 2;
  EXPECT_TRUE(gate_.check({2, "this"}));
}

TEST_F(ClusterVersionTest, stays_when_a_server_was_rolled_back_before_gossip_noticed) {
  keeper_.start();
  confirm(0);
  EXPECT_EQ(proposals_, 0);
}

TEST_F(ClusterVersionTest, stays_for_old_failed_and_joining_servers_and_names_them) {
  peers_.apply(testing_support::server("s2", "7"));
  peers_.apply(testing_support::failed(upgraded("s3")));
  peers_.apply(testing_support::server("s4"));
  EXPECT_EQ(
      refusal(),
      "this requires cluster version 2, but the cluster is at version 1. Upgrade these servers, or "
      "raise their max-cluster-version: s2, s4. Start or remove these servers: s3.");
  keeper_.start();
  for (const char* name : {"s2", "s4", "s3"}) {
    confirm(2);
    EXPECT_EQ(proposals_, 0) << "before the upgrade of " << name;
    peers_.apply(upgraded(name));
    loop_.pass(VersionKeeper::kCheckInterval);
  }
  confirm(2);
  EXPECT_EQ(proposals_, 1);
}

TEST_F(ClusterVersionTest, a_server_that_is_too_old_is_not_added) {
  const std::map<std::string, Duration> missed_since;
  const GroupView view{raft_.state, peers_, "s1", "7", "", clock_.steady(), missed_since, {}, 2};
  const auto skip_none = [](const std::string&) { return false; };
  peers_.apply(testing_support::server("s4", "7"));
  EXPECT_FALSE(next_step(view, skip_none));
  peers_.apply(upgraded("s4"));
  EXPECT_TRUE(next_step(view, skip_none));
}

TEST_F(ClusterVersionTest, a_run_that_needs_a_newer_node_is_not_given_to_an_older_one) {
  peers_.apply(testing_support::member("old-agent"));
  EXPECT_EQ(peers_.select(std::nullopt, system_random()).size(), 4U);
  EXPECT_EQ(peers_.select(std::nullopt, system_random(), nullptr, {{.what = "x", .since = 2}}),
            (std::vector<std::string>{"s1", "s2", "s3"}));
}

}  // namespace
}  // namespace dkron::cluster
