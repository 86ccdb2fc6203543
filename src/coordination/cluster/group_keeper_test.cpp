#include "coordination/cluster/group_keeper.h"

#include "coordination/cluster/test_support.h"

namespace dkron::cluster {
namespace {

using namespace testing_support;
using Kind = GroupStep::Kind;

class NextStepTest : public testing::Test {
 protected:
  NextStepTest() {
    status_.role = raft::Status::Role::Leader;
    add_to_group("s1");
    peers_.apply(server("s1", "7"));
  }
  void add_to_group(const std::string& name, bool votes = true) {
    status_.configuration.push_back({raft::server_id(name), name, name + ":6868", votes});
  }
  std::optional<GroupStep> next(std::set<std::string> skip = {}) {
    std::map<std::string, Duration> missed_since;
    for (const raft::Server& known : status_.configuration) missed_since[known.node_name] = {};
    const GroupView view{status_, peers_,          "s1",         "7",
                         epoch_,  clock_.steady(), missed_since, minutes(10)};
    return next_step(view, [&skip](const std::string& name) { return skip.contains(name); });
  }
  ManualClock clock_;
  PeerTable peers_{clock_, "global"};
  raft::Status status_;
  std::string epoch_;
};

TEST_F(NextStepTest, leaves_a_server_alone_whose_data_are_from_before_a_recovery) {
  epoch_ = "99";
  peers_.apply(server("s2", "7"));
  EXPECT_FALSE(next());
  peers_.apply(member("s2", {{"server", "true"},
                             {std::string(kClusterIdTag), "7"},
                             {std::string(kRecoveryEpochTag), "99"}}));
  ASSERT_TRUE(next());
  EXPECT_EQ(next()->kind, Kind::Add);
}

TEST_F(NextStepTest, does_nothing_when_group_and_members_agree) {
  add_to_group("s2");
  peers_.apply(server("s2", "7"));
  peers_.apply(member("agent1"));
  EXPECT_FALSE(next());
}

TEST_F(NextStepTest, adopts_then_adds_then_promotes_a_new_server) {
  peers_.apply(server("s2"));
  auto step = next();
  ASSERT_TRUE(step);
  EXPECT_EQ(step->kind, Kind::Adopt);
  EXPECT_EQ(step->address, "s2:6868");
  peers_.apply(server("s2", "7"));
  step = next();
  ASSERT_TRUE(step);
  EXPECT_EQ(step->kind, Kind::Add);
  add_to_group("s2", false);
  step = next();
  ASSERT_TRUE(step);
  EXPECT_EQ(step->kind, Kind::Promote);
  EXPECT_EQ(step->server, "s2");
}

TEST_F(NextStepTest, takes_the_vote_of_a_server_that_lost_its_data_before_it_is_added_anew) {
  add_to_group("s2");
  add_to_group("s3");
  peers_.apply(server("s3", "7"));
  peers_.apply(server("s2"));
  const auto step = next();
  ASSERT_TRUE(step);
  EXPECT_EQ(step->kind, Kind::RemoveEmpty);
  EXPECT_EQ(step->id, raft::server_id("s2"));
  EXPECT_EQ(step->address, "s2:6868");
}

TEST_F(NextStepTest, removes_who_left_for_good_and_keeps_who_only_stopped) {
  add_to_group("s2");
  add_to_group("s3");
  peers_.apply(server("s3", "7"));
  gossip::Member stopped = server("s2", "7");
  stopped.status = gossip::MemberStatus::Left;
  peers_.apply(stopped);
  EXPECT_FALSE(next());
  gossip::Tags tags = stopped.tags();
  tags[std::string(kLeavingTag)] = "true";
  stopped.meta = gossip::encode_tags(tags);
  peers_.apply(stopped);
  const auto step = next();
  ASSERT_TRUE(step);
  EXPECT_EQ(step->kind, Kind::Remove);
}

TEST_F(NextStepTest, removes_a_dead_server_only_behind_the_limit_and_with_a_living_majority) {
  for (const char* name : {"s2", "s3", "s4"}) add_to_group(name);
  for (const char* name : {"s2", "s3"}) peers_.apply(server(name, "7"));
  peers_.apply(failed(server("s4", "7")));
  clock_.steady_now = minutes(9);
  EXPECT_FALSE(next());
  clock_.steady_now = minutes(11);
  const auto step = next();
  ASSERT_TRUE(step);
  EXPECT_EQ(step->server, "s4");
  // s1 alone would be no majority of s1, s2, s3.
  peers_.apply(failed(server("s2", "7")));
  peers_.apply(failed(server("s3", "7")));
  clock_.steady_now = minutes(40);
  EXPECT_FALSE(next());
}

TEST_F(NextStepTest, removes_the_old_voter_before_it_adds_a_new_name_on_its_address) {
  for (const char* name : {"s2", "s3"}) {
    add_to_group(name);
    peers_.apply(server(name, "7"));
  }
  peers_.apply(member("new", {{"server", "true"}, {"rpc_addr", "s3:6868"}}));
  EXPECT_FALSE(next()) << "gossip has not noticed the failure yet";
  peers_.apply(failed(server("s3", "7")));
  ASSERT_TRUE(next());
  EXPECT_EQ(next()->kind, Kind::Remove);
  EXPECT_EQ(next()->server, "s3");
  status_.configuration.pop_back();
  ASSERT_TRUE(next());
  EXPECT_EQ(next()->kind, Kind::Adopt);
}

TEST_F(NextStepTest, keeps_a_voter_whose_address_went_to_another_voter) {
  for (const char* name : {"s2", "s3"}) add_to_group(name);
  peers_.apply(failed(server("s3", "7")));
  peers_.apply(
      member("s2", {{"server", "true"}, {"dkron:cluster_id", "7"}, {"rpc_addr", "s3:6868"}}));
  EXPECT_FALSE(next());
}

TEST(Replacements, one_stable_new_voter_replaces_one_unreachable_voter) {
  using Names = std::set<std::string>;
  const raft::Server a{1, "a", "", true};
  const raft::Server b{2, "b", "", true};
  Replacements replacements;
  EXPECT_EQ(replacements.update({5, 3, {a, b}}, 1, minutes(1)), Names());
  EXPECT_EQ(replacements.update({5, 3, {a, b}}, 1, minutes(2)), Names());
  EXPECT_EQ(replacements.update({6, 4, {a, b}}, 2, minutes(3)), Names());
  EXPECT_EQ(replacements.update({6, 3, {a, b}}, 2, minutes(4)), Names()) << "it failed too";
  EXPECT_EQ(replacements.update({6, 4, {a, b}}, 2, minutes(5)), (Names{"a", "b"}));
  EXPECT_EQ(replacements.update({5, 4, {b}}, 3, minutes(6)), Names());
  EXPECT_EQ(replacements.update({5, 4, {b}}, 3, minutes(7)), Names());
}

TEST_F(NextStepTest, refuses_servers_of_other_products_and_clusters) {
  peers_.apply(without_tag(server("original"), kLedgerTag));
  peers_.apply(server("foreign", "8"));
  EXPECT_FALSE(next());
}

TEST_F(NextStepTest, goes_on_with_others_when_one_is_to_be_skipped) {
  peers_.apply(server("s2"));
  peers_.apply(server("s3"));
  const auto step = next({"s2"});
  ASSERT_TRUE(step);
  EXPECT_EQ(step->server, "s3");
}

// A leader that was elected a moment ago may have heard nothing new of a server that votes.
TEST(GroupKeeper, takes_no_vote_by_tags_that_are_old) {
  ManualClock clock;
  ManualLoop loop{clock};
  PeerTable peers{clock, "global"};
  FakeClient client;
  FakeGroup group;
  for (const char* name : {"s1", "s2", "s3"})
    group.state.configuration.push_back({raft::server_id(name), name, std::string(name), true});
  peers.apply(server("s2", "7"));
  peers.apply(server("s3"));
  GroupKeeper keeper{{loop, clock, group, peers, client, "s1", Duration(0)}};
  keeper.start();
  const auto answer = [&](std::uint64_t cluster_id) {
    ASSERT_EQ(client.standings.size(), 1U);
    rpc::Standing standing;
    standing.cluster_id = cluster_id;
    const auto done = std::move(client.standings.front().second);
    client.standings.pop_front();
    done(standing);
  };
  answer(7);
  EXPECT_TRUE(group.removed.empty());
  loop.pass(seconds(2));
  answer(0);
  EXPECT_EQ(group.removed, std::vector{raft::server_id("s3")});
}

// Otherwise the next server that leaves would count on its vote.
TEST(GroupKeeper, does_not_add_a_server_again_that_has_just_left_before_its_tags_show_it) {
  ManualClock clock;
  ManualLoop loop{clock};
  PeerTable peers{clock, "global"};
  FakeClient client;
  FakeGroup group;
  for (const char* name : {"s1", "s2", "s3"}) {
    group.state.configuration.push_back({raft::server_id(name), name, std::string(name), true});
    peers.apply(server(name, "7"));
  }
  GroupKeeper keeper{{loop, clock, group, peers, client, "s1", Duration(0)}};
  keeper.start();
  group.state.configuration.pop_back();
  keeper.look();
  loop.pass(GroupKeeper::kExitTimeout - seconds(1));
  EXPECT_TRUE(group.added.empty());
  loop.pass(seconds(3));
  EXPECT_EQ(group.added, std::vector<std::string>{"s3"});
}

TEST(GroupKeeper, a_dead_server_has_its_time_though_gossip_forgets_it_sooner) {
  ManualClock clock;
  ManualLoop loop{clock};
  PeerTable peers{clock, "global"};
  FakeClient client;
  FakeGroup group;
  for (const char* name : {"s1", "s2", "s3"}) {
    group.state.configuration.push_back({raft::server_id(name), name, std::string(name), true});
    peers.apply(server(name, "7"));
  }
  GroupKeeper keeper{{loop, clock, group, peers, client, "s1", hours(24)}};
  keeper.start();
  loop.pass(hours(48));
  peers.apply(failed(server("s3", "7")));
  keeper.look();
  peers.apply(gossip::MemberEvent{gossip::MemberEvent::Type::Reap, {server("s3", "7")}});
  loop.pass(hours(23));
  EXPECT_TRUE(group.removed.empty());
  loop.pass(hours(1));
  EXPECT_EQ(group.removed, std::vector{raft::server_id("s3")});
}

TEST(GroupKeeper, a_server_that_is_slow_to_catch_up_holds_up_no_other) {
  ManualClock clock;
  ManualLoop loop{clock};
  PeerTable peers{clock, "global"};
  FakeClient client;
  FakeGroup group;  // Its promotions never end.
  for (const char* name : {"s1", "s2", "s3"}) {
    const bool votes = std::string_view(name) != "s2";
    group.state.configuration.push_back({raft::server_id(name), name, std::string(name), votes});
    peers.apply(server(name, "7"));
  }
  GroupKeeper keeper{{loop, clock, group, peers, client, "s1", Duration(0)}};
  keeper.start();
  loop.pass(seconds(2));
  EXPECT_TRUE(group.removed.empty());
  gossip::Member gone = member(
      "s3",
      {{"server", "true"}, {std::string(kClusterIdTag), "7"}, {std::string(kLeavingTag), "true"}});
  gone.status = gossip::MemberStatus::Left;
  peers.apply(gone);
  keeper.look();
  EXPECT_EQ(group.removed, std::vector{raft::server_id("s3")});
}

}  // namespace
}  // namespace dkron::cluster
