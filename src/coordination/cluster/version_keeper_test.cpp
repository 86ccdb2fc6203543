#include "coordination/cluster/version_keeper.h"

#include <fmt/format.h>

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
  static constexpr state::ClusterVersion kOld = state::kOldestLiveVersion;
  static constexpr state::ClusterVersion kNew = state::kMaxClusterVersion;

  static gossip::Member upgraded(const std::string& name) {
    return testing_support::server(name, "7");
  }
  static gossip::Member at(state::ClusterVersion version, const std::string& name,
                           gossip::Tags tags = {}) {
    tags["dkron_cv"] = std::to_string(version);
    return testing_support::member(name, tags);
  }
  static gossip::Member old_server(const std::string& name) {
    return at(kOld, name, {{"server", "true"}, {"dkron:cluster_id", "7"}});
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
  std::string refusal() const { return gate_.check({kNew, "this"}).error().message; }

  testing_support::ManualClock clock_;
  testing_support::ManualLoop loop_{clock_};
  testing_support::FakeGroup raft_;
  testing_support::FakeClient client_;
  PeerTable peers_{clock_, "global"};
  state::ClusterVersion committed_ = kOld;
  int proposals_ = 0;
  VersionGate gate_{raft_, peers_, [this] { return committed_; }};
  VersionKeeper keeper_{
      {loop_, gate_, peers_, client_, "s1", [this](const auto&, const auto&) { ++proposals_; }}};
};

TEST_F(ClusterVersionTest, rises_when_every_server_has_confirmed_it) {
  peers_.apply(at(kOld, "old-agent"));
  keeper_.start();
  EXPECT_EQ(gate_.check({kNew, "this"}).error().code, ErrorCode::Unavailable);
  EXPECT_EQ(proposals_, 0);
  confirm(kNew);
  EXPECT_EQ(proposals_, 1);
  EXPECT_EQ(keeper_.required_to_join(), kNew);
  committed_ = kNew;
  EXPECT_TRUE(gate_.check({kNew, "this"}));
}

TEST_F(ClusterVersionTest, stays_when_a_server_was_rolled_back_before_gossip_noticed) {
  keeper_.start();
  confirm(kOld);
  EXPECT_EQ(proposals_, 0);
}

TEST_F(ClusterVersionTest, stays_for_old_failed_and_joining_servers_and_names_them) {
  peers_.apply(old_server("s2"));
  peers_.apply(testing_support::failed(upgraded("s3")));
  peers_.apply(at(kOld, "s4", {{"server", "true"}}));
  EXPECT_EQ(
      refusal(),
      fmt::format("this requires cluster version {}, but the cluster is at version {}. Upgrade "
                  "these servers, or raise their max-cluster-version: s2, s4. Start or remove "
                  "these servers: s3.",
                  kNew, kOld));
  keeper_.start();
  for (const char* name : {"s2", "s4", "s3"}) {
    confirm(kNew);
    EXPECT_EQ(proposals_, 0) << "before the upgrade of " << name;
    peers_.apply(upgraded(name));
    loop_.pass(VersionKeeper::kCheckInterval);
  }
  confirm(kNew);
  EXPECT_EQ(proposals_, 1);
}

TEST_F(ClusterVersionTest, a_server_that_is_too_old_is_not_added) {
  const std::map<std::string, Duration> missed_since;
  const GroupView view{raft_.state, peers_, "s1", "7", "", clock_.steady(), missed_since, {}, kNew};
  const auto skip_none = [](const std::string&) { return false; };
  peers_.apply(old_server("s4"));
  EXPECT_FALSE(next_step(view, skip_none));
  peers_.apply(upgraded("s4"));
  EXPECT_TRUE(next_step(view, skip_none));
}

TEST_F(ClusterVersionTest, a_run_that_needs_a_newer_node_is_not_given_to_an_older_one) {
  peers_.apply(at(kOld, "old-agent"));
  EXPECT_EQ(peers_.select(std::nullopt, system_random()).size(), 4U);
  EXPECT_EQ(peers_.select(std::nullopt, system_random(), nullptr, {{.what = "x", .since = kNew}}),
            (std::vector<std::string>{"s1", "s2", "s3"}));
}

TEST_F(ClusterVersionTest, a_node_below_the_floor_gets_no_run) {
  peers_.apply(at(kOld - 1, "outdated", {{"kind", "old"}}));
  peers_.apply(testing_support::without_tag(at(1, "dkron4"), kLedgerTag));
  EXPECT_EQ(peers_.select(std::nullopt, system_random()),
            (std::vector<std::string>{"dkron4", "s1", "s2", "s3"}));
  EXPECT_THAT(peers_.explain_no_match({{"kind", "old"}}),
              testing::HasSubstr("outdated supports only cluster version"));
}

TEST_F(ClusterVersionTest, the_floor_is_met_before_it_is_applied_here) {
  committed_ = state::kFirstClusterVersion;
  EXPECT_TRUE(gate_.check({kOld, "this"}));
  EXPECT_FALSE(gate_.check({kNew, "this"}));
}

}  // namespace
}  // namespace dkron::cluster
