#include "roles/server/leader_locator.h"

#include "coordination/cluster/test_support.h"

namespace dkron::server {
namespace {

class LeaderLocatorTest : public testing::Test {
 protected:
  LeaderLocatorTest() {
    for (const char* name : {"s1", "s2", "s3"})
      peers_.apply(cluster::testing_support::server(name));
  }
  void elect(const std::string& name) {
    raft_.state.has_leader = true;
    raft_.state.leader_name = name;
    is_established_ = name == "s1";
  }
  // Where a request ends up, or its error.
  std::string route(bool was_forwarded) {
    std::string outcome;
    locator_.route(
        was_forwarded, [&](const Result<void>& result) { outcome = result.error().message; },
        [&](const auto&) { outcome = "here"; },
        [&](const std::string& address, const auto&) { outcome = address; });
    return outcome;
  }

  cluster::testing_support::ManualClock clock_;
  cluster::testing_support::FakeGroup raft_;
  cluster::testing_support::FakeClient client_;
  cluster::PeerTable peers_{clock_, "global"};
  bool is_established_ = false;
  bool is_disk_full_ = false;
  LeaderLocator locator_{{clock_, raft_, peers_, client_, "s1", [this] { return is_established_; },
                          [this] { return is_disk_full_; }, [] { return "quorum lost"; }}};
};

TEST_F(LeaderLocatorTest, handles_a_request_on_the_leader_and_forwards_it_once_elsewhere) {
  EXPECT_EQ(route(false), "quorum lost");
  elect("s1");
  EXPECT_EQ(route(false), "here");
  EXPECT_EQ(route(true), "here");
  elect("s2");
  EXPECT_EQ(route(false), "s2:6868");
  EXPECT_EQ(route(true), rpc::kNotTheLeader);
}

TEST_F(LeaderLocatorTest, a_leader_with_a_full_disk_asks_the_others_who_leads) {
  elect("s1");
  is_disk_full_ = true;
  EXPECT_NE(route(false).find("this server's disk is full"), std::string::npos);
  ASSERT_EQ(client_.configurations.size(), 2U);

  rpc::RaftConfiguration configuration;
  rpc::RaftServer& leader = configuration.servers.emplace_back();
  leader.id = "s3";
  leader.address = "s3:6868";
  leader.is_leader = true;
  client_.configurations[0].second(configuration);
  EXPECT_EQ(route(false), "s3:6868");
  EXPECT_EQ(client_.configurations.size(), 2U) << "it asked again within the interval";
}

}  // namespace
}  // namespace dkron::server
