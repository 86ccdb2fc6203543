// Names that two nodes claim, and members of another cluster.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>

#include "coordination/gossip/test_cluster.h"

namespace dkron::gossip {
namespace {

TEST(SerfConflict, a_member_of_another_cluster_is_refused_and_both_sides_know_why) {
  TestCluster cluster;
  cluster.set_adjust([](Serf::Options& options) {
    options.tags["cluster"] = options.name == "stranger" ? "two" : "one";
    const std::string ours = options.tags["cluster"];
    options.accept = [ours](const std::string& name, const Tags& tags) -> Result<Standing> {
      const auto theirs = tags.find("cluster");
      if (theirs != tags.end() && theirs->second == ours) return Standing::Ours;
      return fail(ErrorCode::Conflict, "node \"" + name + "\" is of another cluster");
    };
  });
  cluster.form({"a", "b"});
  TestNode& stranger = cluster.add("stranger");
  const auto joined = cluster.join(stranger, cluster["a"].endpoint());
  ASSERT_FALSE(joined);
  EXPECT_EQ(joined.error().message,
            "10.0.0.1:8946: remote error: node \"stranger\" is of another cluster");
  cluster.run(seconds(30));
  EXPECT_TRUE(cluster["a"].sees("stranger", kGone));
  EXPECT_TRUE(cluster["b"].sees("stranger", kGone));
  EXPECT_TRUE(stranger.sees("a", kGone));
}

// Nodes with the rule of the agents: who has an id refuses those of another, who has none nobody.
class TwoClusters : public testing::Test {
 protected:
  TwoClusters() {
    cluster_.set_adjust([this](Serf::Options& options) {
      const std::string self = options.name;
      if (ids_.contains(self)) options.tags = {{"id", ids_[self]}};
      options.accept = [this, self](const std::string& name, const Tags& tags) -> Result<Standing> {
        const auto theirs = tags.find("id");
        const auto ours = ids_.find(self);
        if (theirs == tags.end() || ours == ids_.end()) return Standing::Unknown;
        if (theirs->second == ours->second) return Standing::Ours;
        return fail(ErrorCode::Conflict, "node \"" + name + "\" is of another cluster");
      };
    });
  }

  TestNode& add(const std::string& name, const std::string& id) {
    if (!id.empty()) ids_[name] = id;
    return cluster_.add(name);
  }
  void take_id(const std::string& name, const std::string& id) {
    ids_[name] = id;
    ASSERT_TRUE(cluster_[name]->set_tags({{"id", id}}, [](const Result<>&) {}));
  }
  bool are_apart(const std::string& one, const std::string& other) {
    return cluster_[one].sees(other, kGone) && cluster_[other].sees(one, kGone);
  }

  std::map<std::string, std::string> ids_;
  TestCluster cluster_;
};

TEST_F(TwoClusters, a_member_of_both_belongs_to_one_as_soon_as_it_has_its_id) {
  const std::vector<std::string> others = {"b1", "b2", "b3"};
  TestNode& a1 = add("a1", "a");
  TestNode& b1 = add("b1", "b");
  ASSERT_TRUE(cluster_.join(add("b2", "b"), b1.endpoint()));
  ASSERT_TRUE(cluster_.join(add("b3", "b"), b1.endpoint()));
  TestNode& agent = add("agent", "");
  agent->join({a1.endpoint(), b1.endpoint()}, true, [](const Result<std::size_t>&) {});
  const auto is_in_both = [&] {
    return agent->members().size() == 5 && a1.sees("agent", kAlive) &&
           std::ranges::all_of(others,
                               [&](const auto& o) { return cluster_[o].sees("agent", kAlive); });
  };
  ASSERT_TRUE(cluster_.run_until(is_in_both, seconds(5)));

  take_id("agent", "a");
  const auto is_in_one = [&] {
    return std::ranges::all_of(others, [&](const auto& o) { return are_apart("agent", o); });
  };
  EXPECT_TRUE(cluster_.run_until(is_in_one, seconds(5)));
  for (int i = 0; i < 120; ++i) {
    cluster_.run(seconds(1));
    ASSERT_TRUE(is_in_one()) << i << " s later";
  }
  EXPECT_TRUE(a1.sees("agent", kAlive));
  EXPECT_TRUE(agent.sees("a1", kAlive));
}

TEST_F(TwoClusters, who_refuses_nobody_brings_no_member_of_another) {
  TestNode& a1 = add("a1", "a");
  ASSERT_TRUE(cluster_.join(add("a2", "a"), a1.endpoint()));
  TestNode& neutral = cluster_.add("neutral", [](Serf::Options& o) { o.accept = {}; });
  ASSERT_TRUE(cluster_.join(neutral, a1.endpoint()));
  // A server that has just started has no id yet.
  TestNode& stranger = add("stranger", "");
  ASSERT_TRUE(cluster_.join(stranger, neutral.endpoint()));
  ASSERT_TRUE(cluster_.run_until([&] { return cluster_.all_see("stranger", kAlive); }, seconds(5)));
  take_id("stranger", "b");
  const auto is_apart = [&] { return are_apart("stranger", "a1") && are_apart("stranger", "a2"); };
  EXPECT_TRUE(cluster_.run_until(is_apart, seconds(5)));
  for (int i = 0; i < 120; ++i) {
    cluster_.run(seconds(1));
    ASSERT_TRUE(is_apart()) << i << " s later";
  }
  EXPECT_TRUE(neutral.sees("stranger", kAlive));
  EXPECT_TRUE(neutral.sees("a1", kAlive));
  EXPECT_TRUE(a1.sees("neutral", kAlive));

  // One of ours can still come by way of that member, a stranger is told why it cannot.
  EXPECT_TRUE(cluster_.join(add("a3", "a"), neutral.endpoint()));
  EXPECT_FALSE(cluster_.join(add("c1", "c"), neutral.endpoint()));
  EXPECT_TRUE(cluster_.run_until([&] { return a1.sees("a3", kAlive); }, seconds(5)));
  EXPECT_TRUE(a1.sees("c1", kGone));

  // Its data were removed, and it begins a new life as one of ours.
  ids_.erase("stranger");
  cluster_.crash("stranger");
  ASSERT_TRUE(cluster_.join(cluster_.restart("stranger"), a1.endpoint()));
  const auto is_ours = [&] { return a1.sees("stranger", kAlive); };
  EXPECT_TRUE(cluster_.run_until(is_ours, seconds(5)));
}

TEST_F(TwoClusters, a_forged_word_excludes_no_member) {
  const std::vector<std::string> names = {"a1", "a2", "a3"};
  for (const std::string& name : names) ids_[name] = "a";
  cluster_.form(names);
  const Endpoint victim = cluster_["a2"].endpoint();
  const Alive forged{9, "a2", victim.ip, victim.port, encode_tags({{"id", "b"}}), {}};
  cluster_.network().inject(cluster_["a1"].endpoint(), test_packet(encode(forged)));
  EXPECT_TRUE(cluster_["a1"].sees("a2", kGone));
  cluster_.run(seconds(1));
  for (int i = 0; i < 60; ++i) {
    ASSERT_TRUE(cluster_.all_see("a2", kAlive)) << i << " s later";
    cluster_.run(seconds(1));
  }
}

TEST_F(TwoClusters, a_name_may_be_used_in_each) {
  TestNode& a1 = add("a1", "a");
  ASSERT_TRUE(cluster_.join(add("a2", "a"), a1.endpoint()));
  ids_["a2"] = "b";  // For what follows.
  TestNode& namesake = cluster_.add("a2");
  ids_["a2"] = "a";
  const Alive alive{1, "a2", namesake.endpoint().ip, 8946, namesake->local().meta, {}};
  cluster_.network().inject(a1.endpoint(), test_packet(encode(alive)));
  cluster_.network().inject(cluster_["a2"].endpoint(), test_packet(encode(alive)));
  cluster_.run(seconds(10));
  EXPECT_EQ(a1->counters().name_conflicts, 0u);
  EXPECT_EQ(cluster_["a2"]->counters().name_conflicts, 0u);
}

TEST(SerfConflict, a_newcomer_with_a_used_name_loses_the_vote) {
  TestCluster cluster;
  cluster.form({"a", "b", "c"});
  TestNode& newcomer = cluster.add("b");
  ASSERT_TRUE(cluster.join(newcomer, cluster["a"].endpoint()));
  ASSERT_TRUE(cluster.run_until([&] { return newcomer.is_name_lost; }, seconds(10)));
  EXPECT_GT(newcomer->counters().name_conflicts, 0u);
  newcomer->stop();
  cluster.run(seconds(30));
  EXPECT_FALSE(cluster["b"].is_name_lost);
  EXPECT_EQ(cluster["a"]->find("b")->endpoint, cluster["b"].endpoint());
  EXPECT_TRUE(cluster["a"].sees("b", kAlive));
}

// Addresses are given out anew when machines or pods start again: the old one may be another's.
TEST(SerfConflict, who_comes_back_elsewhere_after_a_crash_is_no_namesake_of_itself) {
  TestCluster cluster;
  cluster.form({"a", "b", "c"});
  cluster.crash("b");
  TestNode& moved = cluster.add("b");
  moved->join({cluster["a"].endpoint()}, true, [](const Result<std::size_t>&) {});
  const auto is_known = [&] {
    const auto known = cluster["a"]->find("b");
    return cluster["a"].sees("b", kAlive) && known && known->endpoint == moved.endpoint();
  };
  EXPECT_TRUE(cluster.run_until(is_known, seconds(10)));
  EXPECT_GT(moved->counters().name_conflicts, 0u);
  EXPECT_FALSE(moved.is_name_lost);
}

// A copied machine, say, whose service starts again and again.
TEST(SerfConflict, a_namesake_does_not_get_the_name_of_a_node_that_stands_still) {
  TestCluster cluster;
  cluster.form({"a", "b", "c"});
  const Endpoint holder = cluster["b"].endpoint();
  const auto visit = [&cluster](TestNode& namesake) {
    namesake->join({cluster["a"].endpoint()}, true, [](const Result<std::size_t>&) {});
    return cluster.run_until([&] { return namesake.is_name_lost; }, seconds(10));
  };
  const auto as_b = [](Serf::Options& o) { o.name = "b"; };
  ASSERT_TRUE(visit(cluster.add("b")));
  for (int i = 0; i < 4; ++i) {
    cluster.crash("b'");
    cluster.run(seconds(1));
    ASSERT_TRUE(visit(cluster.restart("b'", as_b)));
  }
  cluster.crash("b'");
  cluster.run(seconds(2));
  cluster.network().freeze(holder);
  cluster.run(seconds(3));
  visit(cluster.restart("b'", as_b));
  EXPECT_TRUE(cluster["a"].sees("b", MemberStatus::Failed));
  cluster.network().thaw(holder);
  const auto is_back = [&] {
    return cluster["a"].sees("b", kAlive) && cluster["a"]->find("b")->endpoint == holder;
  };
  EXPECT_TRUE(cluster.run_until(is_back, seconds(5)));
  cluster.run(seconds(30));
  EXPECT_FALSE(cluster["b"].is_name_lost);
}

TEST(SerfConflict, who_holds_a_name_wins_the_vote) {
  TestCluster cluster;
  cluster.form({"a", "b", "c"});
  const Alive other{1, "b", test_endpoint(50).ip, 8946, encode_tags({}), {}};
  cluster.network().inject(cluster["b"].endpoint(), test_packet(encode(other)));
  cluster.run(seconds(10));
  EXPECT_EQ(cluster["b"]->counters().name_conflicts, 1u);
  EXPECT_EQ(cluster["b"]->counters().queries, 1u);  // Others were asked.
  EXPECT_FALSE(cluster["b"].is_name_lost);
}

TEST(SerfConflict, without_an_answer_the_newcomer_goes_and_the_holder_stays) {
  TestCluster cluster;
  TestNode& holder = cluster.add("a");
  cluster.run(seconds(5));
  TestNode& newcomer = cluster.add("a");
  newcomer->join({holder.endpoint()}, true, [](const Result<std::size_t>&) {});
  ASSERT_TRUE(cluster.run_until([&] { return newcomer.is_name_lost; }, seconds(10)));
  newcomer->stop();
  cluster.run(seconds(30));
  EXPECT_FALSE(holder.is_name_lost);
}

TEST(SerfConflict, a_vote_can_be_switched_off) {
  TestCluster cluster;
  TestNode& a = cluster.add("a", [](Serf::Options& o) { o.resolves_name_conflicts = false; });
  const Alive other{1, "a", test_endpoint(50).ip, 8946, encode_tags({}), {}};
  cluster.network().inject(a.endpoint(), test_packet(encode(other)));
  cluster.run(seconds(10));
  EXPECT_FALSE(a.is_name_lost);
}

}  // namespace
}  // namespace dkron::gossip
