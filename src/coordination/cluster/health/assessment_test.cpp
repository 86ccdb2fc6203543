#include "coordination/cluster/health/assessment.h"

#include <gtest/gtest.h>

#include <string>

#include "coordination/cluster/health/checks.h"
#include "coordination/cluster/health/node_report.h"
#include "lib/base/file.h"
#include "lib/base/test_source_path.h"
#include "lib/base/text/lists.h"
#include "node_report.pb.h"

namespace dkron::cluster {
namespace {

using ClusterStatus = ClusterHealth::Status;

std::string codes_of(const Findings& findings) {
  return joined(findings, " ", &Finding::code);
}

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
    facts.server_versions[server.id] = "1.0.0";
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
  facts.is_read_only = true;
  const ClusterHealth health = assess_cluster(facts);
  EXPECT_EQ(health.status, ClusterStatus::Healthy);
  EXPECT_EQ(codes_of(health.findings), "nodes_drained read_only scheduler_paused");
}

TEST(AssessCluster, a_fenced_server_degrades_the_cluster_and_has_no_leader_itself) {
  ClusterFacts facts = facts_of_voters(3);
  facts.fenced_servers = {"old"};
  EXPECT_EQ(assess_cluster(facts).status, ClusterStatus::Degraded);
  EXPECT_EQ(assess_cluster(facts).failure_tolerance, 1U);
  facts.no_leader = make_finding("server_fenced", "s1", "fenced");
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
  EXPECT_TRUE(assess_cluster(facts).findings.empty());
}

TEST(AssessCluster, without_a_leader_the_reason_comes_first) {
  ClusterFacts facts = facts_of_voters(3);
  facts.peers.servers[0].is_leader = false;
  facts.peers.why_no_leader = "no leader: an election is in progress";
  const ClusterHealth health = assess_cluster(facts);
  EXPECT_EQ(health.status, ClusterStatus::NoLeader);
  EXPECT_EQ(health.findings.at(0).cause, facts.peers.why_no_leader);
  EXPECT_EQ(health.failure_tolerance, 0U);
}

TEST(AssessCluster, advice_does_not_change_the_status) {
  ClusterFacts facts = facts_of_voters(4);
  facts.server_versions["s2"] = "1.1.0";
  facts.dkron4_servers = {"old"};
  const ClusterHealth health = assess_cluster(facts);
  EXPECT_EQ(health.status, ClusterStatus::Healthy);
  EXPECT_EQ(codes_of(health.findings), "dkron4_servers even_voters mixed_versions");
}

TEST(AssessCluster, failing_snapshots_degrade_the_cluster) {
  ClusterFacts facts = facts_of_voters(1);
  EXPECT_EQ(assess_cluster(facts).status, ClusterStatus::Healthy);
  facts.reported = check_backups({.leader = "s1", .interval = hours(1), .is_failing = true}, {});
  EXPECT_EQ(assess_cluster(facts).status, ClusterStatus::Degraded);
}

TEST(AssessCluster, a_stuck_voter_or_leader_lowers_the_tolerance) {
  ClusterFacts facts = facts_of_voters(5);
  facts.reported = {make_finding("voter_stuck", "s2", ""), make_finding("cannot_commit", "s3", "")};
  EXPECT_EQ(assess_cluster(facts).servers[1].status, "stuck");
  EXPECT_EQ(assess_cluster(facts).failure_tolerance, 1U) << "s3 is no longer the leader";
  facts.reported[1].node = "s1";
  EXPECT_EQ(assess_cluster(facts).failure_tolerance, 0U);
}

TEST(Findings, a_backup_is_stale_after_two_intervals_unless_the_leader_is_new) {
  const Instant saved = Instant::from_unix(1'000'000);
  BackupFacts backups{.leader = "s1", .interval = hours(1), .newest = saved, .has_jobs = true};
  EXPECT_EQ(codes_of(check_backups(backups, saved + hours(3))), "");
  backups.leading_for = hours(1);
  EXPECT_EQ(codes_of(check_backups(backups, saved + hours(2))), "");
  EXPECT_EQ(codes_of(check_backups(backups, saved + hours(3))), "backup_stale");
  backups.interval = {};
  EXPECT_EQ(codes_of(check_backups(backups, saved)), "backup_off");
}

TEST(Findings, many_of_one_code_are_counted_instead_of_listed) {
  Findings many;
  for (int i = 0; i < 2'000; ++i)
    many.push_back(make_finding("disk_low", std::to_string(i / 2), ""));
  const Findings kept = condense(condense(many));
  ASSERT_EQ(kept.size(), kFindingsPerCode + 1);
  EXPECT_EQ(kept.back().cause, "at least 950 more findings have this code");
}

TEST(Findings, an_agent_reports_only_on_itself_and_may_use_a_later_code) {
  v1::NodeReport report;
  write_report({make_finding("quorum_lost", "", ""),
                {"later", Severity::Degraded, "s1", "a\nb", std::string(5'000, 'x')}},
               {}, &report);
  const Findings read = read_report(report, "a1");
  ASSERT_EQ(codes_of(read), "later");
  EXPECT_EQ(read[0].severity, Severity::Degraded);
  EXPECT_EQ(read[0].node, "a1");
  EXPECT_EQ(read[0].cause, "a\\nb");
  EXPECT_EQ(read[0].next_step.size(), 1'000U);
}

TEST(Findings, the_troubleshooting_page_has_each_code_under_its_severity) {
  const auto page = read_file(source_path("docs/operations/troubleshooting.md"), 1U << 20U);
  ASSERT_TRUE(page);
  std::set<std::string> documented;
  std::string severity;
  for (const std::string& line : split_nonempty(*page, '\n')) {
    if (line.starts_with("## Severity: ")) severity = line.substr(line.rfind(' ') + 1);
    if (line.starts_with("### ")) documented.insert(severity + line.substr(3));
  }
  std::set<std::string> known;
  for (const FindingKind& kind : kFindingKinds)
    known.insert(std::string(severity_name(kind.severity)).append(" ").append(kind.code));
  EXPECT_EQ(documented, known);
}

}  // namespace
}  // namespace dkron::cluster
