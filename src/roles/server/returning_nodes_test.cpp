#include "roles/server/returning_nodes.h"

#include "coordination/cluster/test_support.h"
#include "core/runner/test_support.h"

namespace dkron::server {
namespace {

class ReturningNodesTest : public testing::Test {
 protected:
  ReturningNodesTest() { set_status(gossip::MemberStatus::Failed); }
  void set_status(gossip::MemberStatus status) {
    gossip::Member member = cluster::testing_support::member("a");
    member.status = status;
    peers_.apply(member);
  }
  void deliver(char result, const std::string& node = "a") {
    returning_.when_alive(node, [this, result] { recorded_ += result; });
  }

  runner::testing_support::ManualClock clock_;
  runner::testing_support::ManualLoop loop_{clock_};
  cluster::PeerTable peers_{clock_, "global"};
  ReturningNodes returning_{loop_, clock_, peers_};
  std::string recorded_;
};

TEST_F(ReturningNodesTest, the_result_of_a_live_node_is_not_delayed) {
  deliver('1');
  peers_.apply(cluster::testing_support::member("b"));
  deliver('2', "b");
  EXPECT_EQ(recorded_, "2");
}

TEST_F(ReturningNodesTest, results_wait_in_order_until_gossip_shows_their_node) {
  deliver('1');
  loop_.pass(seconds(1));
  set_status(gossip::MemberStatus::Alive);
  deliver('2');
  EXPECT_EQ(recorded_, "");
  loop_.pass(ReturningNodes::kPoll);
  deliver('3');
  EXPECT_EQ(recorded_, "123");
}

TEST_F(ReturningNodesTest, a_node_that_gossip_never_shows_waits_only_once) {
  deliver('1', "unknown");
  EXPECT_EQ(recorded_, "");
  loop_.pass(ReturningNodes::kGossipWait);
  deliver('2', "unknown");
  EXPECT_EQ(recorded_, "12");
}

TEST_F(ReturningNodesTest, each_return_waits_again) {
  deliver('1');
  loop_.pass(ReturningNodes::kGossipWait);
  set_status(gossip::MemberStatus::Alive);
  loop_.pass(ReturningNodes::kPoll);
  set_status(gossip::MemberStatus::Left);
  deliver('2');
  EXPECT_EQ(recorded_, "1");
}

}  // namespace
}  // namespace dkron::server
