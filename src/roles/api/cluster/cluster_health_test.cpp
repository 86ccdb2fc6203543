#include "roles/api/cluster/cluster_health.h"

#include <gtest/gtest.h>

#include <string>

namespace dkron::api {
namespace {

using ClusterStatus = ClusterHealth::Status;

// Live voters s1, s2 ..., of which s1 is the leader and responds.
ClusterFacts facts_of_voters(int count) {
  ClusterFacts facts;
  for (int i = 1; i <= count; ++i) {
    model::RaftServer server;
    server.id = "s" + std::to_string(i);
    server.is_leader = i == 1;
    server.is_voter = true;
    server.member_status = "alive";
    facts.peers.servers.push_back(server);
    facts.versions.nodes.push_back({server.id, true, true, 2, "1.0.0"});
  }
  return facts;
}

TEST(AssessCluster, tolerance_is_reachable_voters_minus_quorum) {
  EXPECT_EQ(failure_tolerance(0, 0), 0U);
  EXPECT_EQ(failure_tolerance(1, 1), 0U);
  EXPECT_EQ(failure_tolerance(3, 1), 0U);
  EXPECT_EQ(failure_tolerance(4, 4), 1U);
  EXPECT_EQ(failure_tolerance(5, 5), 2U);
}

TEST(AssessCluster, a_pause_and_drained_nodes_are_only_advice) {
  ClusterFacts facts = facts_of_voters(3);
  facts.scheduler_pause = "since 2026-01-01T00:00:00Z";
  facts.drained_nodes = {"s2"};
  const ClusterHealth health = assess_cluster(facts);
  EXPECT_EQ(health.status, ClusterStatus::Healthy);
  EXPECT_EQ(health.warnings.size(), 2U);
}

TEST(AssessCluster, a_fenced_server_degrades_the_cluster_and_has_no_leader_itself) {
  ClusterFacts facts = facts_of_voters(3);
  facts.fenced_servers = {"old"};
  EXPECT_EQ(assess_cluster(facts).status, ClusterStatus::Degraded);
  EXPECT_EQ(assess_cluster(facts).failure_tolerance, 1U);
  facts.is_fenced = true;
  EXPECT_EQ(assess_cluster(facts).status, ClusterStatus::NoLeader);
}

TEST(AssessCluster, a_failed_or_silent_voter_degrades_the_cluster) {
  ClusterFacts facts = facts_of_voters(5);
  facts.peers.servers[1].member_status = "failed";
  EXPECT_EQ(assess_cluster(facts).status, ClusterStatus::Degraded);
  EXPECT_EQ(assess_cluster(facts).failure_tolerance, 1U);
  facts.peers.servers[2].silent_for = seconds(6);
  EXPECT_EQ(assess_cluster(facts).servers[2].status, "unreachable");
  EXPECT_EQ(assess_cluster(facts).failure_tolerance, 0U);
}

TEST(AssessCluster, a_failed_nonvoter_does_not) {
  ClusterFacts facts = facts_of_voters(4);
  facts.peers.servers[3].is_voter = false;
  facts.peers.servers[3].member_status = "failed";
  EXPECT_EQ(assess_cluster(facts).status, ClusterStatus::Healthy);
  EXPECT_TRUE(assess_cluster(facts).warnings.empty());
}

TEST(AssessCluster, without_a_leader_the_reason_comes_first) {
  ClusterFacts facts = facts_of_voters(3);
  facts.peers.servers[0].is_leader = false;
  facts.peers.why_no_leader = "no leader: an election is in progress";
  const ClusterHealth health = assess_cluster(facts);
  EXPECT_EQ(health.status, ClusterStatus::NoLeader);
  EXPECT_EQ(health.issues.at(0), facts.peers.why_no_leader);
  EXPECT_EQ(health.failure_tolerance, 0U);
}

TEST(AssessCluster, advice_does_not_change_the_status) {
  ClusterFacts facts = facts_of_voters(4);
  facts.versions.nodes[1].version = "1.1.0";
  facts.members = {{"old", "", 0, {{"server", "true"}}},
                   {"gone", "", 0, {{"server", "true"}}, 4},
                   {"s1", "", 0, {{"server", "true"}, {"run_journal", "1"}}}};
  const ClusterHealth health = assess_cluster(facts);
  EXPECT_EQ(health.status, ClusterStatus::Healthy);
  ASSERT_EQ(health.warnings.size(), 3U);
  EXPECT_EQ(health.warnings[2], "Dkron 4 servers are in the gossip pool: old");
}

TEST(AssessCluster, failing_snapshots_degrade_the_cluster) {
  ClusterFacts facts = facts_of_voters(1);
  EXPECT_EQ(assess_cluster(facts).status, ClusterStatus::Healthy);
  facts.are_snapshots_failing = true;
  EXPECT_EQ(assess_cluster(facts).status, ClusterStatus::Degraded);
}

}  // namespace
}  // namespace dkron::api
