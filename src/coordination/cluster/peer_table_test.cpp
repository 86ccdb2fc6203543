#include "coordination/cluster/peer_table.h"

#include <algorithm>
#include <set>

#include "coordination/cluster/test_support.h"

namespace dkron::cluster {
namespace {

using namespace testing_support;

class PeerTableTest : public testing::Test {
 protected:
  std::vector<std::string> select(const model::StringMap& tags) {
    return table_.select(tags, random_);
  }
  ManualClock clock_;
  SeededRandom random_{1};
  PeerTable table_{clock_, "global"};
};

TEST_F(PeerTableTest, selects_by_all_tags_and_the_smallest_count) {
  table_.apply(member("a", {{"tag", "test"}, {"extra", "tag"}}));
  table_.apply(member("b", {{"tag", "test"}}));
  table_.apply(member("c"));
  EXPECT_EQ(table_.select(std::nullopt, random_).size(), 3U);
  EXPECT_EQ(select({{"tag", "test:2"}}), (std::vector<std::string>{"a", "b"}));
  EXPECT_EQ(select({{"tag", "test:1"}}).size(), 1U);
  EXPECT_EQ(select({{"tag", "test:2"}, {"extra", "tag"}}), (std::vector<std::string>{"a"}));
  EXPECT_TRUE(select({{"foo", "bar:1"}, {"tag", "test:2"}}).empty());
  EXPECT_TRUE(select({{"tag", "test:x"}}).empty());
  EXPECT_TRUE(select({{"tag", "test:0"}}).empty());
}

TEST_F(PeerTableTest, leaves_out_drained_nodes) {
  table_.apply(member("a", {{"tag", "test"}}));
  table_.apply(member("b"));
  EXPECT_EQ(select({}).size(), 2U);
  table_.set_drained({"a"});
  EXPECT_EQ(select({}), (std::vector<std::string>{"b"}));
  EXPECT_TRUE(table_.matches_drained_node(model::StringMap{{"tag", "test:1"}}));
  EXPECT_FALSE(table_.matches_drained_node(model::StringMap{{"tag", "other"}}));
  table_.set_drained({});
  EXPECT_EQ(select({}).size(), 2U);
}

TEST_F(PeerTableTest, finds_a_tag_in_another_writing_unless_there_is_one_in_its_own) {
  table_.apply(member("a", {{"MyRole", "web"}}));
  table_.apply(member("b", {{"MyRole", "web"}, {"myrole", "data"}}));
  EXPECT_EQ(select({{"myrole", "web"}}), (std::vector<std::string>{"a"}));
  EXPECT_EQ(select({{"MyRole", "web"}}), (std::vector<std::string>{"a", "b"}));
}

TEST_F(PeerTableTest, a_node_is_where_it_says_until_gossip_has_news_of_it) {
  table_.apply(member("a", {{"rpc_addr", "10.0.0.1:6868"}}));
  table_.heard_from("a", "10.0.0.50:6868");
  table_.heard_from("b", "10.0.0.2:6868");
  table_.apply(member("a", {{"rpc_addr", "10.0.0.1:6868"}}));  // Of before its crash.
  EXPECT_EQ(table_.rpc_address("a"), "10.0.0.50:6868");
  table_.apply(member("a", {{"rpc_addr", "10.0.0.51:6868"}}));
  EXPECT_EQ(table_.rpc_address("a"), "10.0.0.51:6868");
  EXPECT_EQ(table_.rpc_address("b", "known"), "known");
}

TEST_F(PeerTableTest, takes_a_node_that_is_behind_before_one_that_is_stuck) {
  const std::map<std::string, Fitness> nodes = {
      {"a", Fitness::Stuck}, {"b", Fitness::Behind}, {"c", Fitness::Ready}};
  for (const auto& [name, fitness] : nodes) table_.apply(member(name, {{"k", "v"}}));
  const auto fitness_of = [&](const std::string& name) { return nodes.at(name); };
  for (int i = 0; i < 20; ++i) {
    EXPECT_EQ(table_.select(model::StringMap{{"k", "v:2"}}, random_, fitness_of),
              (std::vector<std::string>{"c", "b"}));
  }
}

TEST_F(PeerTableTest, one_of_a_thousand_is_chosen_without_asking_about_the_others) {
  for (int i = 0; i < 1'000; ++i) table_.apply(member(std::to_string(i), {{"k", "v"}}));
  int asked = 0;
  const auto fitness_of = [&](const std::string&) {
    ++asked;
    return Fitness::Ready;
  };
  EXPECT_EQ(table_.select(model::StringMap{{"k", "v:1"}}, random_, fitness_of).size(), 1U);
  EXPECT_EQ(asked, 1);
}

TEST_F(PeerTableTest, the_same_tags_select_anew_behind_each_change) {
  using Names = std::vector<std::string>;
  table_.apply(member("a", {{"k", "v"}}));
  EXPECT_EQ(select({{"k", "v"}}), Names{"a"});
  table_.apply(member("b", {{"k", "v"}, {"rpc_addr", ""}}));
  EXPECT_EQ(select({{"k", "v"}}), Names{"a"});
  table_.heard_from("b", "10.0.0.2:6868");
  EXPECT_EQ(select({{"k", "v"}}), (Names{"a", "b"}));
  table_.apply(gossip::MemberEvent{gossip::MemberEvent::Type::Reap, {member("a")}});
  EXPECT_EQ(select({{"k", "v"}}), Names{"b"});
  table_.apply(member("b"));
  EXPECT_EQ(select({{"k", "v"}}), Names{});
}

TEST_F(PeerTableTest, takes_nodes_whose_journal_stands_still_only_for_want_of_others) {
  for (const char* name : {"a", "b"}) table_.apply(member(name, {{"k", "v"}}));
  for (const char* name : {"c", "d"}) {
    table_.apply(member(name, {{"k", "v"}, {std::string(kStalledTag), "true"}}));
  }
  for (int i = 0; i < 20; ++i) {
    auto two = select({{"k", "v:2"}});
    std::sort(two.begin(), two.end());
    EXPECT_EQ(two, (std::vector<std::string>{"a", "b"}));
    const auto three = select({{"k", "v:3"}});
    EXPECT_EQ(std::set<std::string>(three.begin(), three.end()).size(), 3U);
  }
  EXPECT_EQ(select({{"k", "v"}}).size(), 4U);
}

TEST_F(PeerTableTest, draws_each_of_many_nodes_sooner_or_later) {
  for (const char* name : {"a", "b", "c", "d"}) table_.apply(member(name, {{"k", "v"}}));
  std::set<std::string> drawn;
  for (int i = 0; i < 100; ++i) {
    const auto names = select({{"k", "v:2"}});
    ASSERT_EQ(names.size(), 2U);
    EXPECT_NE(names[0], names[1]);
    drawn.insert(names.begin(), names.end());
  }
  EXPECT_EQ(drawn.size(), 4U);
}

TEST_F(PeerTableTest, leaves_out_who_is_gone_drains_or_belongs_to_another_region) {
  table_.apply(failed(member("gone")));
  table_.apply(member("draining", {{std::string(kDrainingTag), "true"}}));
  table_.apply(member("elsewhere", {{"region", "other"}}));
  table_.apply(without_tag(member("plain-serf"), "role"));
  EXPECT_TRUE(table_.select(std::nullopt, random_).empty());
  EXPECT_EQ(table_.find("elsewhere"), nullptr);
}

TEST_F(PeerTableTest, leaves_out_whose_name_could_not_be_stored_with_a_run) {
  table_.apply(member("a"));
  table_.apply(member("\xff"));
  EXPECT_EQ(table_.select(std::nullopt, random_), (std::vector<std::string>{"a"}));
}

TEST_F(PeerTableTest, remembers_since_when_a_node_is_gone) {
  table_.apply(member("a"));
  clock_.steady_now = seconds(10);
  table_.apply(failed(member("a")));
  clock_.steady_now = seconds(20);
  table_.apply(failed(member("a")));  // Told again: still gone since then.
  EXPECT_EQ(table_.find("a")->gone_since, seconds(10));
  table_.apply({gossip::MemberEvent::Type::Reap, {failed(member("a"))}});
  EXPECT_EQ(table_.find("a"), nullptr);
}

TEST(PeerTable, selects_no_dkron4_node_that_appeared_with_dkron4_servers) {
  ManualClock clock;
  PeerTable table(clock, "global");
  const auto selected = [&table] {
    const auto names = table.select(std::nullopt, system_random());
    return std::set<std::string>(names.begin(), names.end());
  };
  table.apply(without_tag(member("moved"), kLedgerTag));
  clock.steady_now += minutes(1);
  table.apply(without_tag(member("unmoved"), kLedgerTag));
  table.apply(without_tag(server("old"), kLedgerTag));
  table.apply(member("ours"));
  EXPECT_EQ(selected(), (std::set<std::string>{"moved", "ours"}));
  table.apply(failed(without_tag(server("old"), kLedgerTag)));
  EXPECT_EQ(selected(), (std::set<std::string>{"moved", "ours", "unmoved"}));
}

}  // namespace
}  // namespace dkron::cluster
