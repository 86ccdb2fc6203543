#include "coordination/cluster/leaderless.h"

#include "coordination/cluster/test_support.h"
#include "lib/base/test_directory.h"

namespace dkron::cluster {
namespace {

using namespace testing_support;

class LeaderlessTest : public testing::Test {
 protected:
  LeaderlessTest() { peers_.apply(server("s1")); }
  void know_group() {
    for (const char* name : {"s1", "s2", "s3"})
      group_.state.configuration.push_back({raft::server_id(name), name, std::string(name), true});
  }

  ManualClock clock_;
  ManualLoop loop_{clock_};
  PeerTable peers_{clock_, "global"};
  FakeGroup group_;
  std::vector<std::string> told_;
  Findings outdated_;
  Leaderless leaderless_{
      {.loop = loop_,
       .clock = clock_,
       .raft = group_,
       .peers = peers_,
       .own_name = "s1",
       .on_lasting = [this](std::string why) { told_.push_back(std::move(why)); },
       .outdated_nodes = [this] { return outdated_; }}};
};

TEST_F(LeaderlessTest, missing_voters_that_are_too_old_are_to_be_upgraded_and_not_recovered) {
  know_group();
  peers_.apply(member("agent"));
  outdated_ = {make_finding("node_outdated", "agent", "")};
  EXPECT_EQ(leaderless_.finding().code, "quorum_lost");
  outdated_.push_back(make_finding("node_outdated", "s3", ""));
  const Finding finding = leaderless_.finding();
  EXPECT_EQ(finding.code, "voters_unreachable");
  EXPECT_TRUE(finding.cause.ends_with("too old for it: s3")) << finding.cause;
  EXPECT_TRUE(finding.next_step.starts_with("Upgrade them")) << finding.next_step;
}

TEST_F(LeaderlessTest, a_server_that_finds_no_leader_behind_its_start_tells_it_once) {
  know_group();
  leaderless_.start();
  loop_.pass(Leaderless::kTellAfter - seconds(1));
  EXPECT_TRUE(told_.empty());
  for (int i = 0; i < 10; ++i) loop_.pass(Leaderless::kTellAfter);
  ASSERT_EQ(told_.size(), 1U);
  EXPECT_TRUE(told_[0].starts_with("no leader: quorum lost (1 of 3 voters reachable, 2 required)"))
      << told_[0];
}

TEST_F(LeaderlessTest, a_leader_that_came_and_went_between_two_looks_is_waited_for) {
  know_group();
  group_.state.last_log_index = 7;
  leaderless_.start();
  loop_.pass(seconds(10));
  EXPECT_FALSE(leaderless_.is_leader_near());
  group_.state.last_log_index = 450;
  EXPECT_TRUE(leaderless_.is_leader_near());
  loop_.pass(seconds(1));
  EXPECT_TRUE(leaderless_.is_leader_near());
  loop_.pass(Leaderless::kElectionLimit + seconds(1));
  EXPECT_FALSE(leaderless_.is_leader_near());
}

TEST_F(LeaderlessTest, every_reason_mentions_quorum_and_names_a_command) {
  std::set<std::string> reasons;
  const auto collect = [&] { reasons.insert(leaderless_.why()); };
  group_.state.role = raft::Status::Role::Outside;
  collect();
  peers_.apply(server("s2"));
  collect();
  group_.state.role = raft::Status::Role::Follower;
  collect();
  know_group();
  EXPECT_TRUE(leaderless_.why().starts_with("no leader: quorum is available (2 of 3 voters"));
  collect();
  gossip::Member failed = server("s2");
  failed.status = gossip::MemberStatus::Failed;
  peers_.apply(failed);
  loop_.pass(seconds(6));
  EXPECT_EQ(leaderless_.finding().code, "server_isolated");
  EXPECT_NE(leaderless_.why().find("cannot tell whether they are down"), std::string::npos);
  peers_.apply(member("agent"));
  EXPECT_EQ(leaderless_.finding().code, "quorum_lost");
  EXPECT_EQ(leaderless_.finding().cause,
            "no leader: quorum lost (1 of 3 voters reachable, 2 required): s2 (s2) was marked as "
            "failed 6s ago, s3 (s3) has not been seen since this server started");
  collect();
  group_.state.configuration.erase(group_.state.configuration.begin());
  collect();
  EXPECT_EQ(reasons.size(), 6U);
  for (const std::string& reason : reasons) {
    EXPECT_TRUE(reason.starts_with("no leader: ")) << reason;
    EXPECT_NE(reason.find("quorum"), std::string::npos) << reason;
    EXPECT_NE(reason.find("`dkron "), std::string::npos) << reason;
  }
}

TEST_F(LeaderlessTest, no_recovery_is_advised_while_a_missing_server_runs_with_its_data) {
  know_group();
  group_.state.silent = {raft::server_id("s2"), raft::server_id("s3")};
  peers_.apply(server("s2", "7"));
  EXPECT_EQ(leaderless_.finding().code, "voters_unreachable");
  EXPECT_EQ(leaderless_.why().find("recover"), std::string::npos);
  peers_.apply(server("s2"));
  EXPECT_EQ(leaderless_.finding().code, "quorum_lost");
}

TEST_F(LeaderlessTest, the_log_says_why_every_thirty_seconds) {
  know_group();
  leaderless_.start();
  for (int i = 0; i < 60; ++i) loop_.pass(seconds(1));
  testing::internal::CaptureStderr();
  for (int i = 0; i < 300; ++i) loop_.pass(seconds(1));
  const std::string lines = testing::internal::GetCapturedStderr();
  EXPECT_EQ(std::count(lines.begin(), lines.end(), '\n'), 10) << lines;
  EXPECT_NE(lines.find("level=warning"), std::string::npos);
  EXPECT_NE(lines.find("required): s2"), std::string::npos) << lines;
}

TEST_F(LeaderlessTest, a_server_that_waits_for_its_first_cluster_misses_nobody) {
  leaderless_.start();
  for (int i = 0; i < 10; ++i) loop_.pass(Leaderless::kTellAfter);
  EXPECT_TRUE(told_.empty());
}

}  // namespace
}  // namespace dkron::cluster
