#include <gmock/gmock.h>

#include "coordination/cluster/group_keeper.h"
#include "coordination/cluster/regions/region_keeper.h"
#include "coordination/cluster/regions/region_status.h"
#include "coordination/cluster/test_support.h"
#include "domain/model/rows.h"

namespace dkron::cluster {
namespace {

using namespace testing_support;

// e1 leads e2 and e3 in the east. w1, w2 and w3 are current standbys in the west.
class RegionsTest : public testing::Test {
 protected:
  static constexpr Instant kWall = Instant::from_unix(1'800'000'000);
  static constexpr Duration kSteady = hours(1);

  RegionsTest() {
    regions_.set_active("east");
    model::set_time(regions_.mutable_updated_at(), kWall);
    raft_.role = raft::Status::Role::Leader;
    raft_.leader_name = "e1";
    for (const std::string name : {"e1", "e2", "e3", "w1", "w2", "w3"}) {
      store::Regions::Server& listed = *regions_.add_servers();
      listed.set_name(name);
      listed.set_region(region_of(name));
      set_lag(name, Duration(0));
      raft_.configuration.push_back({raft::server_id(name), name, name + ":6868", name[0] == 'e'});
      raft_.followers.push_back({.id = raft::server_id(name), .heard_at = kSteady});
      peers_.apply(regional(name));
      facts_.can_decrypt[name] = true;
    }
    facts_.jobs_without_node["west"] = {};
  }
  static std::string region_of(const std::string& name) { return name[0] == 'e' ? "east" : "west"; }
  static gossip::Member regional(const std::string& name, const std::string& cluster_id = "7") {
    return member(name, {{"server", "true"},
                         {"region", region_of(name)},
                         {std::string(kClusterIdTag), cluster_id}});
  }
  void set_lag(const std::string& name, Duration lag) {
    for (store::Regions::Server& listed : *regions_.mutable_servers()) {
      if (listed.name() == name) model::set_time(listed.mutable_synced_at(), kWall - lag);
    }
    peers_.set_regions(regions_);
  }
  void silence(const std::string& name, Duration length = minutes(1)) {
    for (raft::Status::Follower& follower : raft_.followers) {
      if (follower.id == raft::server_id(name)) follower.heard_at = kSteady - length;
    }
  }
  // Performs the steps, and returns them: + promotes, - demotes, and > transfers the leadership.
  std::string switch_to(const std::string& region, int limit = 20) {
    regions_.mutable_unfinished_switch()->set_to(region);
    model::set_time(regions_.mutable_unfinished_switch()->mutable_since(), kWall);
    peers_.set_regions(regions_);
    std::string steps;
    for (int i = 0; i < limit; ++i) {
      const auto step = next_region_step(regions_, raft_, kSteady);
      if (!step) return steps + "wait";
      if (step->kind == RegionStep::Kind::Complete) return steps + "done";
      if (step->kind == RegionStep::Kind::Transfer) {
        raft_.leader_name = region.substr(0, 1) + "1";
        steps += "> ";
        continue;
      }
      const bool votes = step->kind == RegionStep::Kind::Promote;
      std::ranges::find(raft_.configuration, step->server, &raft::Server::node_name)->is_voter =
          votes;
      steps += (votes ? "+" : "-") + step->server + " ";
    }
    return steps;
  }
  std::string findings() const {
    std::string codes;
    for (const Finding& finding : assess_regions(facts_).findings) codes += finding.code;
    return codes;
  }
  Region west() const { return assess_regions(facts_).regions.at("west"); }
  Result<SwitchPlan> plan(const std::string& to) const {
    return plan_switch(assess_regions(facts_), to);
  }
  // The server that GroupKeeper would change next.
  std::string next_changed() const {
    const std::map<std::string, Duration> missed_since;
    const GroupView view{raft_, peers_, "e1", "7", "", kSteady, missed_since, minutes(10)};
    return next_step(view, [](const std::string&) { return false; }).value_or(GroupStep()).server;
  }

  ManualClock clock_;
  PeerTable peers_{clock_, "east"};
  store::Regions regions_;
  raft::Status raft_;
  RegionFacts facts_{peers_, {"e1", "e2", "e3"}, true, kWall};
};

TEST_F(RegionsTest, a_switch_promotes_first_and_demotes_the_leader_last) {
  EXPECT_FALSE(next_region_step(regions_, raft_, kSteady));
  EXPECT_EQ(switch_to("west"), "+w1 +w2 +w3 -e2 -e3 > -e1 done");
}

TEST_F(RegionsTest, a_switch_skips_a_lagging_standby_and_demotes_a_silent_voter_first) {
  set_lag("w2", minutes(1));
  silence("e3");
  EXPECT_EQ(switch_to("west"), "+w1 +w3 -e3 -e2 > -e1 done");
}

TEST_F(RegionsTest, a_switch_waits_while_the_link_is_cut_and_can_be_reversed) {
  EXPECT_EQ(switch_to("west", 2), "+w1 +w2 ");
  for (const char* name : {"w1", "w2", "w3"}) silence(name, seconds(1));
  EXPECT_EQ(switch_to("west"), "wait");
  facts_.now = kWall + minutes(1);
  EXPECT_THAT(findings(), testing::HasSubstr("region_switch_unfinished"));
  EXPECT_TRUE(plan("east").value().is_change);
  EXPECT_EQ(switch_to("east"), "-w1 -w2 done");
}

TEST_F(RegionsTest, the_lag_is_that_of_the_best_live_server) {
  EXPECT_EQ(findings(), "");
  set_lag("w1", seconds(9));
  EXPECT_EQ(findings(), "standby_down");
  set_lag("w2", seconds(7));
  peers_.apply(failed(regional("w3")));
  EXPECT_EQ(west().lag, seconds(7));
  EXPECT_EQ(findings(), "standby_lagging");
}

TEST_F(RegionsTest, without_a_leader_the_lag_grows_but_a_failover_stays_possible) {
  facts_.has_leader = false;
  facts_.now = kWall + hours(2);
  EXPECT_EQ(west().lag, hours(2));
  EXPECT_TRUE(west().problems.empty());
  EXPECT_THAT(assess_regions(facts_).regions.at("east").problems,
              testing::ElementsAre(testing::HasSubstr("dkron recover")));
}

TEST_F(RegionsTest, a_switch_needs_a_ready_majority_and_only_warns_of_jobs) {
  EXPECT_EQ(plan("north").error().code, ErrorCode::NotFound);
  EXPECT_FALSE(plan("east").value().is_change);
  EXPECT_TRUE(plan("west").value().warnings.empty());
  facts_.jobs_without_node["west"] = {1, {"report"}};
  EXPECT_EQ(findings(), "standby_not_ready");
  EXPECT_EQ(plan("west").value().warnings.size(), 1U);
  facts_.can_decrypt["w1"] = false;
  EXPECT_TRUE(plan("west"));
  set_lag("w2", seconds(6));
  ASSERT_FALSE(plan("west"));
  EXPECT_THAT(plan("west").error().message,
              testing::HasSubstr("w1 cannot decrypt the secrets; w2 is lagging"));
}

TEST_F(RegionsTest, standby_nodes_are_reachable_but_get_no_runs) {
  SeededRandom random(1);
  EXPECT_THAT(peers_.select(std::nullopt, random), testing::ElementsAre("e1", "e2", "e3"));
  EXPECT_TRUE(peers_.can_run_in("west", {}, {}, {}));
  EXPECT_FALSE(peers_.can_run_in("west", {{"region", "east"}}, {}, {}));
  regions_.set_active("west");
  peers_.set_regions(regions_);
  EXPECT_THAT(peers_.select(std::nullopt, random), testing::ElementsAre("w1", "w2", "w3"));
  EXPECT_TRUE(peers_.is_alive("e2"));
}

TEST_F(RegionsTest, standbys_are_neither_promoted_nor_removed_as_dead) {
  peers_.apply(failed(regional("w3")));
  EXPECT_EQ(next_changed(), "");
  peers_.apply(failed(regional("e3")));
  EXPECT_EQ(next_changed(), "e3");
  switch_to("west", 0);
  EXPECT_EQ(next_changed(), "");
}

TEST_F(RegionsTest, a_standby_needs_the_setting_unless_its_region_has_been_active) {
  peers_.apply(regional("w4", ""));
  EXPECT_EQ(next_changed(), "");
  EXPECT_EQ(findings(), "standby_refused");
  const Peer& peer = peers_.all().at("w4");
  regions_.add_former("west");
  EXPECT_EQ(why_not_standby(peer, regions_), "");
  while (regions_.servers_size() < state::kRegionServersLimit) regions_.add_servers();
  EXPECT_NE(why_not_standby(peer, regions_), "");
}

}  // namespace
}  // namespace dkron::cluster
