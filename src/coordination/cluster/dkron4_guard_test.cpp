#include "coordination/cluster/dkron4_guard.h"

#include "coordination/cluster/server_tags.h"
#include "coordination/cluster/test_support.h"

namespace dkron::cluster {
namespace {

using namespace testing_support;

class Dkron4GuardTest : public testing::Test {
 protected:
  Dkron4GuardTest() { raft_.own.cluster_id = 0; }
  void see(const std::vector<gossip::Member>& members) {
    for (const gossip::Member& member : members) {
      peers_.apply(member);
      guard_.on_peer_change();
    }
    loop_.pass(seconds(1));
  }
  ManualClock clock_;
  ManualLoop loop_{clock_};
  PeerTable peers_{clock_, "global"};
  FakeGroup raft_;
  int refreshes_ = 0;
  int stops_ = 0;
  Dkron4Guard guard_{
      {loop_, raft_, peers_, false, [this] { ++refreshes_; }, [this](const Error&) { ++stops_; }}};
  const gossip::Member dkron4_ = without_tag(server("old"), kLedgerTag);
};

TEST_F(Dkron4GuardTest, a_server_is_hidden_until_it_has_a_cluster) {
  see({server("s2")});
  EXPECT_TRUE(guard_.is_hidden());
  raft_.own.cluster_id = 7;
  EXPECT_FALSE(guard_.is_hidden());
}

TEST_F(Dkron4GuardTest, a_server_with_a_cluster_shows_its_port_only_to_agents_without_a_server) {
  raft_.own.cluster_id = 7;
  EXPECT_FALSE(guard_.shows_port());
  const gossip::Member worker = without_tag(without_tag(server("w"), kLedgerTag), "server");
  see({worker});
  EXPECT_TRUE(guard_.shows_port());
  see({dkron4_});
  EXPECT_TRUE(guard_.is_hidden());
  EXPECT_FALSE(guard_.shows_port());
  gossip::Member failed = dkron4_;
  failed.status = gossip::MemberStatus::Failed;
  see({failed});
  EXPECT_FALSE(guard_.is_hidden() || guard_.shows_port());
  EXPECT_EQ(refreshes_, 3);
  EXPECT_EQ(stops_, 0);
}

TEST_F(Dkron4GuardTest, our_nodes_recognize_a_hidden_server) {
  gossip::Member hidden = server("s2");
  const gossip::Tags tags = hidden.tags();
  hidden.meta = gossip::encode_tags(hide_server(tags));
  EXPECT_NE(tag_of(hidden.tags(), "server"), "true");
  EXPECT_FALSE(hidden.tags().contains("region"));
  peers_.apply(hidden);
  ASSERT_TRUE(peers_.is_alive_server("s2"));
  EXPECT_EQ(peers_.find("s2")->tags, reveal_server(tags));
}

TEST_F(Dkron4GuardTest, a_server_that_meets_dkron4_stays_hidden_and_stops_once) {
  see({server("s2"), dkron4_});
  see({server("s3")});
  EXPECT_TRUE(guard_.is_hidden());
  EXPECT_EQ(refreshes_, 0);
  EXPECT_EQ(stops_, 1);
}

TEST_F(Dkron4GuardTest, a_server_that_also_meets_one_of_our_clusters_waits_to_be_added) {
  see({dkron4_, server("s2", "7")});
  EXPECT_EQ(stops_, 0);
}

}  // namespace
}  // namespace dkron::cluster
