#include "recover/online/left_behind_watch.h"

#include <gtest/gtest.h>

#include <utility>

#include "raft/identity.h"
#include "recover/recovery.h"
#include "rpc/fake_client.h"
#include "runner/test_support.h"

namespace dkron::recover {
namespace {

constexpr std::uint64_t kEpoch = std::uint64_t{1} << raft::kRecoveryCountShift;

rpc::Standing other(const std::string& name, std::uint64_t last_index, bool has_leader = true) {
  rpc::Standing standing;
  standing.node_name = name;
  standing.address = name + ":6868";
  standing.cluster_id = 7;
  standing.last_index = last_index;
  standing.has_leader = has_leader;
  standing.led = {{1, 0}};
  return standing;
}

class LeftBehindWatchTest : public testing::Test {
 protected:
  // Everybody who was asked answers; who is not there refuses.
  void all_answer() {
    for (auto& [to, done] : std::exchange(client.configurations, {})) {
      const auto server = there.find(to);
      if (server == there.end()) {
        done(fail(ErrorCode::Unavailable, "nobody there"));
      } else {
        rpc::RaftConfiguration configuration;
        if (!server->second.has_leader) configuration.why_no_leader = "none";
        done(configuration);
      }
    }
    for (auto& [to, done] : std::exchange(client.standings, {})) done(there.at(to));
  }
  void come(const rpc::Standing& server) { there[server.address] = server; }

  rpc::test::FakeClient client;
  runner::testing_support::ManualClock clock;
  runner::testing_support::ManualLoop loop{clock};
  std::map<std::string, rpc::Standing> there;  // By address.
  RecoveredGroup own{7, kEpoch, {{Instant::from_unix(1000), 100}}, 105 + recover::kIndexStep, true};
  std::vector<std::string> left_for;
  LeftBehindWatch watch{
      {loop, clock, client, [this] { return own; }, [] { return rpc::Standing(); },
       [] {
         return std::vector<raft::Server>{{1, "a", "a:6868", true}, {2, "b", "b:6868", true}};
       },
       [this](const FoundServer& led) { left_for.push_back(led.name); }}};
};

TEST_F(LeftBehindWatchTest, gives_way_to_a_majority_that_comes_back) {
  all_answer();
  EXPECT_TRUE(left_for.empty());
  come(other("b", 110));
  EXPECT_TRUE(watch.meet(there["b:6868"]));
  all_answer();
  EXPECT_EQ(left_for, std::vector<std::string>{"b (b:6868)"});
}

// An old server alone is to stop. That says nothing of those who come after it.
TEST_F(LeftBehindWatchTest, judges_only_those_that_it_has_looked_at) {
  own.last_index += 30;
  come(other("a", 100, false));
  all_answer();
  come(other("b", 140));
  EXPECT_TRUE(watch.meet(there["b:6868"])) << "b is to wait until it has been looked at";
  all_answer();
  EXPECT_EQ(left_for.size(), 1U);
}

TEST_F(LeftBehindWatchTest, keeps_its_word_to_those_that_it_has_told_to_stop) {
  own.last_index += 30;
  come(other("a", 100, false));
  all_answer();
  EXPECT_FALSE(watch.meet(there["a:6868"]));
  come(other("b", 140));
  EXPECT_TRUE(watch.meet(there["b:6868"]));
  all_answer();
  EXPECT_FALSE(watch.meet(there["b:6868"]));
  EXPECT_TRUE(left_for.empty());
}

// The answer of a server without a leader stops nobody, so it must not renew the verdict.
TEST_F(LeftBehindWatchTest, gives_way_after_losing_its_leader_although_the_others_keep_asking) {
  auto returned = other("a", 100);
  returned.led = {{5000, 0}};
  come(returned);
  all_answer();
  EXPECT_FALSE(watch.meet(returned));
  own.has_leader = false;
  for (Duration waited{}; waited <= LeftBehindWatch::kWordHolds; waited += seconds(1)) {
    loop.pass(seconds(1));
    watch.meet(returned);
    all_answer();
  }
  EXPECT_EQ(left_for.size(), 1U);
}

TEST_F(LeftBehindWatchTest, lets_a_server_be_that_waits_to_take_part_in_the_recovery) {
  auto survivor = other("a", 100, false);
  survivor.is_waiting = true;
  come(survivor);
  all_answer();
  EXPECT_FALSE(watch.meet(survivor));
  come(other("a", 100));
  EXPECT_TRUE(watch.meet(there["a:6868"])) << "nothing was decided";
}

}  // namespace
}  // namespace dkron::recover
