#include <gmock/gmock.h>

#include "coordination/cluster/sites/leader_steering.h"
#include "coordination/cluster/sites/site_tolerance.h"
#include "coordination/cluster/sites/site_watch.h"
#include "coordination/cluster/test_support.h"
#include "coordination/cluster/voters.h"

namespace dkron::cluster {
namespace {

using namespace testing_support;

// The first letter of a name is its site. Site a is preferred, and w has the witness.
class ThreeSites : public testing::Test {
 protected:
  static gossip::Member site_server(const std::string& name) {
    gossip::Tags tags{{"server", "true"}, {"dc", name.substr(0, 1)}};
    if (name[0] == 'a') tags[std::string(kPriorityTag)] = "10";
    if (name[0] == 'w') tags[std::string(kWitnessTag)] = "1";
    return member(name, tags);
  }
  void lead(const std::string& leader) {
    loop_.pass(minutes(1));
    raft_.state.commit_index = 100;
    for (const std::string name : {"a1", "a2", "b1", "b2", "w"}) {
      peers_.apply(site_server(name));
      raft_.state.configuration.push_back({raft::server_id(name), name, name, true});
      if (name != leader) raft_.state.followers.push_back({raft::server_id(name)});
    }
    steering_.emplace(LeaderSteering::Services{loop_, clock_, raft_, peers_, hand_over_, leader,
                                               milliseconds(500), [this](const std::string& name) {
                                                 return LeaderSteering::Health{
                                                     !keyless_.contains(name)};
                                               }});
    steering_->start();
  }
  void pass(Duration time) {
    for (; time > Duration(0); time -= LeaderSteering::kWitnessTick) {
      for (raft::Status::Follower& follower : raft_.state.followers) {
        if (std::ranges::count(silent_, follower.id, raft::server_id) > 0) continue;
        follower.heard_at = clock_.steady();
        follower.match_index = match_index_;
      }
      loop_.pass(LeaderSteering::kWitnessTick);
    }
  }

  ManualClock clock_;
  ManualLoop loop_{clock_};
  PeerTable peers_{clock_, "global"};
  FakeGroup raft_;
  std::set<std::string> silent_;
  std::set<std::string> keyless_;
  std::uint64_t match_index_ = 100;
  std::vector<std::string> transfers_;
  std::vector<std::string> excepted_;
  HandOver hand_over_{{loop_, clock_, peers_, [] { return std::nullopt; },
                       [this](const raft::Successor& successor, const HandOver::OnDone& done) {
                         transfers_.push_back(successor.node_name);
                         excepted_ = successor.except;
                         done({});
                       }}};
  std::optional<LeaderSteering> steering_;
};

TEST_F(ThreeSites, a_witness_transfers_as_soon_as_a_voter_is_current_and_tries_each_in_turn) {
  match_index_ = 99;
  lead("w");
  pass(seconds(5));
  EXPECT_TRUE(transfers_.empty());
  match_index_ = 100;
  pass(5 * LeaderSteering::kWitnessTick);
  EXPECT_THAT(transfers_, testing::ElementsAre("a1", "a2", "b1", "b2", "a1"));
}

TEST_F(ThreeSites, a_site_that_keeps_failing_does_not_get_the_leadership) {
  lead("b1");
  for (int round = 0; round < 5; ++round) {
    pass(seconds(9));
    silent_ = {"a1", "a2"};
    pass(seconds(1));
    silent_.clear();
  }
  EXPECT_TRUE(transfers_.empty());
  pass(seconds(11));
  EXPECT_THAT(transfers_, testing::ElementsAre("a1"));
}

TEST_F(ThreeSites, each_transfer_doubles_the_wait_until_a_calm_period) {
  lead("b1");
  const auto seconds_to_transfer = [this] {
    steering_->stop();
    steering_->start();
    int waited = -1;
    for (transfers_.clear(); transfers_.empty() && waited < 999; ++waited) pass(milliseconds(1000));
    return (waited + 5) / 10 * 10;
  };
  for (const int expected : {10, 20, 40, 80, 160, 320, 320})
    EXPECT_EQ(seconds_to_transfer(), expected);
  steering_->stop();
  loop_.pass(minutes(15));
  EXPECT_EQ(seconds_to_transfer(), 10);
}

TEST_F(ThreeSites, the_secrets_key_counts_more_than_the_priority) {
  lead("a1");
  pass(seconds(30));
  EXPECT_TRUE(transfers_.empty());
  keyless_ = {"a1", "a2"};
  pass(seconds(6));
  EXPECT_THAT(transfers_, testing::ElementsAre("b1"));
}

TEST_F(ThreeSites, a_shutdown_prefers_the_priority_and_never_takes_the_witness) {
  lead("a1");
  pass(seconds(1));
  hand_over_.start("", [](const auto&) {});
  EXPECT_THAT(excepted_, testing::ElementsAre("b1", "b2", "w"));
  silent_ = {"a2"};
  pass(seconds(1));
  hand_over_.start("", [](const auto&) {});
  EXPECT_THAT(excepted_, testing::ElementsAre("w"));
}

TEST_F(ThreeSites, a_transfer_just_after_a_promotion_avoids_a_server_without_the_keys) {
  keyless_ = {"a2"};
  lead("a1");
  for (raft::Server& server : raft_.state.configuration) server.is_voter = server.node_name == "a1";
  pass(seconds(1));
  for (raft::Server& server : raft_.state.configuration) server.is_voter = true;
  hand_over_.start("", [](const auto&) {});
  EXPECT_THAT(excepted_, testing::ElementsAre("a2", "w"));
}

TEST_F(ThreeSites, agents_are_cut_off_while_all_servers_of_their_site_are_silent) {
  lead("a1");
  peers_.apply(member("agent", {{"dc", "b"}}));
  const SiteWatch watch(clock_, raft_, peers_, milliseconds(500));
  silent_ = {"b1"};
  pass(seconds(1));
  EXPECT_FALSE(watch.is_cut_off("agent"));
  silent_.insert("b2");
  pass(minutes(1));
  EXPECT_TRUE(watch.is_cut_off("agent"));
  for (const std::string& name : silent_) peers_.apply(failed(site_server(name)));
  pass(seconds(29));
  EXPECT_TRUE(watch.is_cut_off("agent"));
  pass(seconds(2));
  EXPECT_FALSE(watch.is_cut_off("agent"));
  EXPECT_TRUE(watch.is_cut_off("agent", seconds(1)));
  pass(SiteWatch::kLongestBackoff);
  EXPECT_FALSE(watch.is_cut_off("agent", seconds(1)));
}

TEST_F(ThreeSites, a_witness_gets_no_runs_and_cannot_remain_alone) {
  lead("b2");
  EXPECT_THAT(peers_.select(std::nullopt, system_random()),
              testing::UnorderedElementsAre("a1", "a2", "b1", "b2"));
  auto& servers = raft_.state.configuration;
  servers.erase(servers.begin(), servers.end() - 2);
  EXPECT_FALSE(check_can_lead(count_voters(raft_.state, peers_, "b2", "b2")));
  EXPECT_TRUE(check_can_lead(count_voters(raft_.state, peers_, "b2", "w")));
}

// Each letter is a voter of that site, and the first leads. From v on, they are witnesses.
ClusterHealth assess_layout(const std::string& layout, std::size_t down = std::string::npos) {
  ClusterFacts facts;
  for (std::size_t i = 0; i < layout.size(); ++i) {
    model::RaftServer& voter = facts.peers.servers.emplace_back();
    voter.id = std::to_string(i);
    voter.is_voter = true;
    voter.is_leader = i == 0;
    voter.member_status = i == down ? "failed" : "alive";
    facts.server_placements[voter.id] = {layout.substr(i, 1), layout[i] >= 'v'};
  }
  return assess_cluster(facts);
}

std::string losable_sites(const ClusterHealth& health) {
  std::string text;
  for (const SiteHealth& site : health.sites) text += site.can_be_lost ? site.name : "";
  return text + (has_finding(health.findings, "site_holds_quorum", "") ? " warning" : "");
}

TEST(SiteTolerance, names_the_sites_that_can_be_lost_and_warns_about_the_layout) {
  EXPECT_EQ(losable_sites(assess_layout("aaa")), "");
  EXPECT_EQ(losable_sites(assess_layout("aabbw")), "abw");
  EXPECT_EQ(losable_sites(assess_layout("aabbw", 2)), "bw");
  EXPECT_EQ(losable_sites(assess_layout("aab")), "b warning");
  EXPECT_EQ(losable_sites(assess_layout("aabb")), " warning");
  EXPECT_EQ(losable_sites(assess_layout("avw")), "vw warning");
  EXPECT_EQ(assess_layout("avw").failure_tolerance, 0U);
}

TEST(SiteTolerance, a_leading_witness_counts_as_no_leader) {
  const ClusterHealth health = assess_layout("wab");
  EXPECT_EQ(health.status, ClusterHealth::Status::NoLeader);
  EXPECT_TRUE(has_finding(health.findings, "witness_leading", "0"));
  EXPECT_EQ(losable_sites(health), "");
}

}  // namespace
}  // namespace dkron::cluster
