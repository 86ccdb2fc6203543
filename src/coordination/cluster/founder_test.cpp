#include "coordination/cluster/founder.h"

#include "coordination/cluster/test_support.h"

namespace dkron::cluster {
namespace {

using namespace testing_support;

// One server with its own view of the others.
class Candidate {
 public:
  Candidate(ManualClock& clock, ManualLoop& loop, const std::string& name, int expect)
      : peers(clock, "global"),
        founder({loop, clock, random, raft, peers, client, name, expect, false,
                 [this] { return has_joined; }}) {
    raft.own = {name};
    raft.state.role = raft::Status::Role::Outside;
  }
  Result<void> accept(const rpc::Adoption& proposal) {
    Result<void> result;
    founder.accept(proposal, [&result](Result<void> stored) { result = std::move(stored); });
    return result;
  }
  PeerTable peers;
  FakeClient client;
  FakeGroup raft;
  SeededRandom random{1};
  std::optional<bool> has_joined = true;
  Founder founder;
};

// 4711 is the run journal of every test member.
std::vector<raft::InitialVoter> voters_named(const std::vector<std::string>& names) {
  std::vector<raft::InitialVoter> voters;
  voters.reserve(names.size());
  for (const std::string& name : names) voters.push_back({name, name + ":6868", 4711});
  return voters;
}

class FounderTest : public testing::Test {
 protected:
  void see(Candidate& candidate, const std::vector<std::string>& names) {
    for (const std::string& name : names) candidate.peers.apply(server(name, {}, 3));
    candidate.founder.look();
  }
  ManualClock clock_;
  ManualLoop loop_{clock_};
  Candidate a_{clock_, loop_, "a", 3};
  Candidate b_{clock_, loop_, "b", 3};
};

TEST_F(FounderTest, the_candidate_stores_all_voters_after_another_server_has) {
  a_.founder.start();
  see(a_, {"a", "b"});
  EXPECT_TRUE(a_.client.promises.empty());
  see(a_, {"c"});
  ASSERT_EQ(a_.client.promises.size(), 2U);
  a_.client.promises[0].second({});
  EXPECT_TRUE(a_.client.adoptions.empty());
  a_.client.promises[1].second({});
  ASSERT_EQ(a_.client.adoptions.size(), 2U);
  a_.client.adoptions[0].second(fail(ErrorCode::Unavailable, "down"));
  EXPECT_EQ(a_.raft.own.cluster_id, 0U);
  a_.client.adoptions[1].second({});
  EXPECT_EQ(a_.raft.own.cluster_id, a_.client.last_adoption.cluster_id);
  EXPECT_EQ(a_.raft.own.initial_voters, voters_named({"a", "b", "c"}));
  EXPECT_EQ(a_.raft.founded, 0);
}

TEST_F(FounderTest, a_voter_that_lost_its_data_rejects_the_initial_configuration) {
  see(b_, {"a", "b", "c"});
  rpc::Adoption proposal{9, 0, "c", voters_named({"a", "b", "c"})};
  proposal.voters[1].directory_id = 815;
  EXPECT_FALSE(b_.founder.promise({"a", {"a", "b", "c"}, 9, proposal.voters}));
  EXPECT_EQ(b_.accept(proposal).error().code, ErrorCode::Conflict);
  proposal.voters[1].directory_id = 4711;
  EXPECT_TRUE(b_.accept(proposal));
}

TEST_F(FounderTest, an_earlier_proposal_is_accepted_only_when_the_promised_one_must_fail) {
  see(b_, {"a", "b", "d"});
  ASSERT_TRUE(b_.founder.promise({"a", {"a", "b", "d"}, 10, voters_named({"a", "b", "d"})}));
  const rpc::Adoption earlier{9, 0, "c", voters_named({"a", "b", "c"})};
  b_.peers.apply(server("c", "9", 3));
  EXPECT_FALSE(b_.accept(earlier)) << "a and d may have formed cluster 10";
  b_.peers.apply(server("a", "9", 3));
  EXPECT_TRUE(b_.accept(earlier));
}

TEST_F(FounderTest, a_restarted_candidate_cannot_leave_out_a_server_while_the_promise_holds) {
  see(b_, {"a", "b", "c", "d"});
  ASSERT_TRUE(b_.founder.promise({"a", {"a", "b", "c"}, 9, voters_named({"a", "b", "c"})}));
  const rpc::Founding without_c{"a", {"a", "b", "d"}, 10, voters_named({"a", "b", "d"})};
  EXPECT_FALSE(b_.founder.promise(without_c)) << "c may have stored cluster 9";
  clock_.steady_now += Founder::kPromiseHolds;
  EXPECT_TRUE(b_.founder.promise(without_c));
}

TEST_F(FounderTest, a_single_server_bootstraps_only_after_it_has_tried_to_join) {
  Candidate single(clock_, loop_, "a", 1);
  single.has_joined = false;
  single.peers.apply(server("a", {}, 1));
  single.peers.apply(server("b", {}, 3));
  single.founder.start();
  loop_.pass(Founder::kJoinTimeout - seconds(1));
  EXPECT_EQ(single.raft.founded, 0);
  single.has_joined.reset();
  loop_.pass(seconds(2));
  EXPECT_EQ(single.raft.founded, 0) << "the first attempt has not ended";
  single.has_joined = false;
  loop_.pass(seconds(1));
  EXPECT_EQ(single.raft.founded, 1);
}

TEST_F(FounderTest, one_that_expects_three_is_enough) {
  b_.peers.apply(server("a"));
  b_.peers.apply(server("b", {}, 3));
  b_.founder.start();
  EXPECT_TRUE(b_.client.promises.empty());
  b_.peers.apply(server("c"));
  b_.founder.look();
  ASSERT_EQ(b_.client.promises.size(), 2U);

  Candidate c(clock_, loop_, "c", 0);
  c.founder.start();
  EXPECT_FALSE(c.founder.promise({"b", {"b", "a", "c"}}));  // It sees nobody yet.
  for (const char* name : {"a", "c"}) c.peers.apply(server(name));
  c.peers.apply(server("b", {}, 3));
  EXPECT_FALSE(c.founder.promise({"a", {"a", "b", "c"}}));
  EXPECT_TRUE(c.founder.promise({"b", {"b", "a", "c"}}));
}

TEST_F(FounderTest, nobody_founds_while_a_server_of_a_cluster_is_away) {
  a_.founder.start();
  a_.peers.apply(failed(server("old", "77", 3)));
  see(a_, {"a", "b", "c"});
  EXPECT_TRUE(a_.client.promises.empty());
  a_.peers.apply(server("old", "77", 3));
  loop_.pass(seconds(1));
  EXPECT_TRUE(a_.client.promises.empty());
}

TEST_F(FounderTest, the_others_wait) {
  b_.founder.start();
  see(b_, {"a", "b", "c"});
  loop_.pass(seconds(60));
  EXPECT_TRUE(b_.client.promises.empty());
  EXPECT_EQ(b_.raft.founded, 0);
}

TEST_F(FounderTest, a_refusal_stops_this_round_and_the_next_one_asks_again) {
  a_.founder.start();
  see(a_, {"a", "b", "c"});
  a_.client.promises[0].second(fail(ErrorCode::Conflict, "no"));
  a_.client.promises[1].second({});
  EXPECT_TRUE(a_.client.adoptions.empty());
  a_.client.promises.clear();
  loop_.pass(seconds(1));
  ASSERT_EQ(a_.client.promises.size(), 2U);
}

TEST_F(FounderTest, a_promise_that_comes_late_counts_for_nothing) {
  a_.founder.start();
  see(a_, {"a", "b", "c"});
  a_.client.promises[0].second({});
  clock_.steady_now += Founder::kFoundWithin + seconds(1);
  a_.client.promises[1].second({});
  EXPECT_TRUE(a_.client.adoptions.empty());
}

TEST_F(FounderTest, two_candidates_whose_views_differ_cannot_both_be_promised) {
  Candidate c(clock_, loop_, "c", 3);
  c.founder.start();
  see(c, {"a", "b", "c"});
  // b does not see a, but sees d.
  EXPECT_TRUE(c.founder.promise({"a", {"a", "b", "c"}}));
  EXPECT_FALSE(c.founder.promise({"b", {"b", "c", "d"}}));
  EXPECT_TRUE(c.founder.promise({"a", {"a", "b", "c"}}));  // Asked again.
  clock_.steady_now += Founder::kPromiseHolds + seconds(1);
  EXPECT_FALSE(c.founder.promise({"b", {"b", "c", "d"}}));  // c sees a, which comes first.
}

TEST_F(FounderTest, nobody_founds_beside_a_cluster_that_exists) {
  a_.peers.apply(server("z", "7"));
  a_.founder.start();
  see(a_, {"a", "b", "c"});
  EXPECT_TRUE(a_.client.promises.empty());
  const auto promised = a_.founder.promise({"a", {"a", "b", "c"}});
  ASSERT_FALSE(promised);
  EXPECT_NE(promised.error().message.find("belongs to an existing cluster"), std::string::npos);
}

TEST_F(FounderTest, a_member_that_expects_another_number_stops_everybody) {
  a_.peers.apply(server("d", {}, 5));
  a_.founder.start();
  see(a_, {"a", "b", "c"});
  EXPECT_TRUE(a_.client.promises.empty());
}

TEST_F(FounderTest, a_server_that_is_part_of_a_cluster_promises_nothing) {
  b_.founder.start();
  see(b_, {"a", "b", "c"});
  b_.raft.state.role = raft::Status::Role::Follower;
  EXPECT_FALSE(b_.founder.promise({"a", {"a", "b", "c"}}));
}

}  // namespace
}  // namespace dkron::cluster
