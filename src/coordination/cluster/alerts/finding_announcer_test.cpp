#include "coordination/cluster/alerts/finding_announcer.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <random>

#include "coordination/cluster/health/assessment.h"
#include "lib/base/test_seed.h"

namespace dkron::cluster {
namespace {

// Three servers over a model of the log, which each of them reads with a delay.
class Announcing : public testing::Test {
 protected:
  static constexpr std::size_t kNobody = 9;

  // Returns the messages of that time, such as "+disk_low -voter_down".
  std::string pass(Duration length) {
    sent.clear();
    for (const Duration end = now + length; now < end; now += seconds(1)) {
      if (now % seconds(3) == Duration(0)) sampled = recorded;
      for (std::size_t i = 0; i < servers.size(); ++i) step(i);
    }
    return sent;
  }

  void step(std::size_t i) {
    FindingAnnouncer::View view{.now = now,
                                .wall = Instant::from_unix(1'780'000'000) + now,
                                .findings = condense(findings),
                                .leader = leader == kNobody ? "" : std::to_string(leader),
                                .is_leader = i == leader,
                                .reports_outages = i == first,
                                .recorded = sampled,
                                .unchecked_codes = unchecked};
    for (const FindingAnnouncer& other : servers) {
      if (&other == &servers.at(i)) continue;
      for (const auto& one : other.owned().list()) view.owned_by_others.insert(one.key());
    }
    const FindingAnnouncer::Actions actions = servers.at(i).observe(view);
    for (const auto& update : actions.send_now) receive(update);
    if (!commits) return;
    for (const auto& update : actions.record.updates()) {
      if (state::update_announced(update, &recorded) && !update.text().empty()) receive(update);
    }
    servers.at(i).on_recorded(actions.record);
  }

  void receive(const state::FindingUpdate& update) {
    if (!sent.empty()) sent += ' ';
    sent += (update.is_cleared() ? "-" : "+") + update.finding().code();
    text = update.text();
    const std::string& key = update.finding().key();
    if (!update.is_cleared() && update.finding().revision() > 0) {
      EXPECT_TRUE(open.contains(key)) << text;
      return;
    }
    EXPECT_TRUE(update.is_cleared() ? open.erase(key) == 1 : open.insert(key).second) << text;
  }

  void restart(std::size_t i) { servers.at(i) = FindingAnnouncer(servers.at(i).owned()); }

  std::array<FindingAnnouncer, 3> servers{FindingAnnouncer(), FindingAnnouncer(),
                                          FindingAnnouncer()};
  std::size_t leader = 0;
  std::size_t first = 1;
  bool commits = true;
  Findings findings;
  std::set<std::string> unchecked;
  store::AnnouncedFindings recorded;
  store::AnnouncedFindings sampled;
  Duration now{0};
  std::string sent;
  std::string text;
  std::set<std::string> open;  // As the receiver sees it.
  const Finding low_disk = make_finding("disk_low", "a1", "9 MiB free");
  const Finding lost_quorum = make_finding("quorum_lost", "", "no leader");
};

TEST_F(Announcing, sends_a_lasting_finding_once_and_then_its_clearing) {
  findings = {low_disk};
  EXPECT_EQ(pass(seconds(29)), "");
  EXPECT_EQ(pass(seconds(2)), "+disk_low");
  EXPECT_EQ(text,
            "A disk is nearly full (disk_low, warning)\nCause: 9 MiB free\n"
            "Next step: Free some space, or enlarge the disk");
  findings[0].cause = "8 MiB free";
  EXPECT_EQ(pass(minutes(5)), "");
  findings.clear();
  EXPECT_EQ(pass(seconds(29)), "");
  EXPECT_EQ(pass(minutes(1)), "-disk_low");
}

TEST_F(Announcing, a_finding_that_comes_and_goes_stays_open) {
  for (const int period_s : {6, 120, 1'200}) {
    std::string all;
    for (int i = 0; i < 20; ++i) {
      findings = {make_finding("clock_skew", std::to_string(period_s), "")};
      all += pass(seconds(period_s * 2 / 3));
      findings.clear();
      all += pass(seconds(period_s / 3));
    }
    EXPECT_GE(std::ranges::count(all, '+'), 1) << period_s;
    EXPECT_LE(std::ranges::count(all, '+'), 3) << period_s;
    EXPECT_EQ(pass(hours(1)), "-clock_skew");
  }
}

TEST_F(Announcing, a_new_leader_clears_only_what_it_has_checked) {
  findings = {make_finding("backup_failing", "0", "")};
  EXPECT_EQ(pass(minutes(1)), "+backup_failing");
  leader = 1;
  findings.clear();
  EXPECT_EQ(pass(minutes(6)), "");
  findings = {make_finding("backup_failing", "1", "")};
  EXPECT_EQ(pass(minutes(1)), "");
  leader = 2;
  findings.clear();
  unchecked = {"backup_failing"};
  EXPECT_EQ(pass(minutes(20)), "");
  unchecked.clear();
  EXPECT_EQ(pass(minutes(1)), "-backup_failing");
}

TEST_F(Announcing, the_findings_of_a_node_do_not_clear_because_it_has_failed) {
  findings = {low_disk};
  pass(minutes(1));
  findings = {make_finding("agent_failed", "a1", "")};
  EXPECT_EQ(pass(minutes(5)), "+agent_failed");
  findings.clear();
  EXPECT_EQ(pass(minutes(1)), "-agent_failed -disk_low");
}

TEST_F(Announcing, a_finding_does_not_clear_because_others_displace_it) {
  findings = {low_disk};
  pass(minutes(1));
  for (int i = 0; i < 70; ++i) findings.push_back(make_finding("disk_low", std::to_string(i), ""));
  EXPECT_EQ(pass(minutes(2)).find('-'), std::string::npos);
}

TEST_F(Announcing, an_outage_is_one_message_and_clears_after_its_sender_restarts) {
  leader = kNobody;
  findings = {make_finding("election", "", "")};
  EXPECT_EQ(pass(seconds(10)), "");
  findings = {lost_quorum, make_finding("voter_down", "s9", ""), low_disk};
  EXPECT_EQ(pass(seconds(25)), "+quorum_lost");
  restart(1);
  first = 0;
  findings = {make_finding("witness_leading", "2", "")};
  EXPECT_EQ(pass(minutes(5)), "");
  leader = 2;
  findings.clear();
  EXPECT_EQ(pass(minutes(1)), "-quorum_lost");
}

TEST_F(Announcing, a_leader_that_cannot_commit_is_reported_with_its_cause) {
  commits = false;
  findings = {make_finding("cannot_commit", "0", ""), make_finding("disk_full", "0", "")};
  EXPECT_EQ(pass(minutes(5)), "+disk_full +cannot_commit");
  commits = true;
  findings.clear();
  EXPECT_EQ(pass(minutes(1)), "-disk_full -cannot_commit");
}

TEST_F(Announcing, what_the_log_keeps_refusing_is_sent_from_memory) {
  commits = false;
  findings = {low_disk};
  EXPECT_EQ(pass(minutes(1)), "+disk_low");
  commits = true;
  EXPECT_EQ(pass(minutes(1)), "");
  EXPECT_EQ(recorded.list_size(), 1);
}

TEST_F(Announcing, an_open_finding_does_not_hide_further_jobs) {
  findings = {make_finding("jobs_without_node", "", "")};
  findings[0].jobs = {"forgotten"};
  EXPECT_EQ(pass(minutes(20)), "+jobs_without_node");
  findings[0].jobs.emplace_back("billing");
  EXPECT_EQ(pass(seconds(5)), "+jobs_without_node");
  findings[0].jobs.emplace_back("export");
  leader = 1;
  EXPECT_EQ(pass(minutes(14)), "");
  EXPECT_EQ(pass(minutes(2)), "+jobs_without_node");
  findings[0].jobs.pop_back();
  EXPECT_EQ(pass(minutes(20)), "");
}

TEST_F(Announcing, a_lasting_outage_escalates_and_is_repeated) {
  leader = kNobody;
  findings = {make_finding("election", "", "")};
  EXPECT_EQ(pass(minutes(1)), "+election");
  findings = {lost_quorum};
  EXPECT_EQ(pass(minutes(10)), "+election");
  EXPECT_TRUE(text.starts_with("No leader: quorum lost")) << text;
  first = 0;
  EXPECT_EQ(pass(minutes(10)), "+election");
  leader = 2;
  findings.clear();
  EXPECT_EQ(pass(minutes(1)), "-election");
}

TEST_F(Announcing, getting_worse_clears_nothing) {
  findings = {make_finding("deadlines_at_risk", "", ""), low_disk};
  pass(minutes(1));
  findings = {make_finding("deadlines_missed", "", ""), make_finding("disk_full", "a1", "")};
  EXPECT_EQ(pass(minutes(5)).find('-'), std::string::npos);
  findings.clear();
  pass(minutes(1));
  EXPECT_TRUE(open.empty());
}

TEST_F(Announcing, short_faults_add_up) {
  for (int i = 0; i < 3; ++i) {
    findings.clear();
    pass(seconds(35));
    findings = {make_finding("voter_down", "s9", "")};
    pass(seconds(25));
  }
  EXPECT_NE(text, "");
}

// receive() checks that the two messages of each finding alternate.
TEST_F(Announcing, the_receiver_knows_the_truth_through_failovers_and_outages) {
  std::mt19937_64 random(test_seed());
  std::map<std::string, Finding> faults;
  for (int round = 0; round < 150; ++round) {
    const Finding fault = make_finding("disk_low", std::to_string(random() % 4), "");
    const std::string changed = announcement_key(fault);
    if (faults.erase(changed) == 0) faults.emplace(changed, fault);
    const std::set<std::string> earlier = open;
    if (random() % 2 == 0) {
      leader = kNobody;
      findings = {lost_quorum};
      first = random() % 3;
      EXPECT_EQ(pass(seconds(1 + random() % 60)).find('-'), std::string::npos);
      restart(random() % 3);
      leader = random() % 3;
      findings.clear();  // The new leader has yet to check the agents.
      pass(seconds(random() % 15));
      EXPECT_TRUE(std::ranges::includes(open, earlier));
    }
    findings.clear();
    for (const auto& entry : faults) findings.push_back(entry.second);
    pass(seconds(35 + random() % 60));
    for (const auto& entry : faults) ASSERT_TRUE(open.contains(entry.first)) << round;
  }
  findings.clear();
  pass(FindingAnnouncer::kRelapseTime + minutes(1));
  EXPECT_TRUE(open.empty());
}

}  // namespace
}  // namespace dkron::cluster
