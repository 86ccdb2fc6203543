#include "coordination/cluster/leave_queue.h"

#include <map>

#include "coordination/cluster/test_support.h"

namespace dkron::cluster {
namespace {

using namespace testing_support;

// s1 leads five voters. Gossip shows all of them as alive.
class LeaveQueueTest : public testing::Test {
 protected:
  LeaveQueueTest() {
    for (const char* name : {"s1", "s2", "s3", "s4", "s5"}) {
      raft_.state.configuration.push_back({raft::server_id(name), name, "", true});
      peers_.apply(server(name, "7"));
    }
  }
  void request(const std::string& name) {
    queue_.request(name, [this, name](const Result<void>& result) {
      results_[name] = result ? ErrorCode::Ok : result.error().code;
    });
  }
  // s5 reports this cluster ID, or does not respond.
  void run(std::optional<std::uint64_t> cluster_of_s5) {
    for (int step = 0; step < 10; ++step) {
      for (const auto& [address, done] : std::exchange(client_.standings, {})) {
        rpc::Standing standing;
        standing.node_name = address.substr(0, 2);
        standing.cluster_id = standing.node_name == "s5" ? cluster_of_s5.value_or(0) : 7;
        if (standing.node_name != "s5" || cluster_of_s5) done(standing);
        unanswered_.push_back(done);
      }
      loop_.pass(LeaveCheck::kResponseTimeout);
      if (const auto done = std::exchange(raft_.on_removed, nullptr)) {
        std::erase_if(raft_.state.configuration,
                      [this](const raft::Server& s) { return s.id == raft_.removed.back(); });
        done({});
      }
    }
  }
  using Results = std::map<std::string, ErrorCode>;
  ManualClock clock_;
  ManualLoop loop_{clock_};
  PeerTable peers_{clock_, "global"};
  FakeClient client_;
  FakeGroup raft_;
  LeaveQueue queue_{loop_, raft_, peers_, client_, "s1"};
  std::vector<rpc::Client::OnStanding> unanswered_;  // A real client keeps its pending calls too.
  Results results_;
};

TEST_F(LeaveQueueTest, servers_that_leave_together_do_not_count_on_each_other) {
  for (const char* name : {"s2", "s3", "s4"}) request(name);
  run(std::nullopt);
  EXPECT_EQ(results_,
            (Results{{"s2", ErrorCode::Ok}, {"s3", ErrorCode::Ok}, {"s4", ErrorCode::Conflict}}));
  request("s4");
  run(0);
  EXPECT_EQ(results_["s4"], ErrorCode::Conflict) << "s5 has lost its data";
  request("s4");
  run(7);
  EXPECT_EQ(results_["s4"], ErrorCode::Ok);
}

TEST_F(LeaveQueueTest, all_followers_of_a_healthy_cluster_can_leave_together) {
  for (const char* name : {"s2", "s3", "s4", "s5"}) request(name);
  run(7);
  EXPECT_EQ(raft_.state.configuration.size(), 1U);
}

TEST_F(LeaveQueueTest, a_repeated_request_removes_the_server_once) {
  request("s2");
  request("s2");
  EXPECT_EQ(results_["s2"], ErrorCode::Unavailable);
  run(7);
  request("s2");
  EXPECT_EQ(results_["s2"], ErrorCode::Ok);
  EXPECT_EQ(raft_.removed.size(), 1U);
}

}  // namespace
}  // namespace dkron::cluster
