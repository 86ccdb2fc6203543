#include "roles/leader/incidents/planner.h"

#include <gmock/gmock.h>

#include "domain/alerts/destination_json.h"
#include "lib/base/text/lists.h"

namespace dkron::leader {
namespace {

using ProblemKind = Problem::Kind;

Problem owed_by(const std::string& job, std::string_view shared = "") {
  const std::string own = "job/" + job;
  return {.kind = ProblemKind::Owed,
          .event = alerts::Event::Owed,
          .severity = alerts::Severity::Error,
          .key = shared.empty() ? own : std::string(shared),
          .onset_ns = 1,
          .amount = 1,
          .job = {job},
          .uid = 1,
          .families = {own}};
}

Problem deadline_below(const std::string& root, const std::string& step, bool is_missed) {
  Problem problem = owed_by(root);
  problem.kind = is_missed ? ProblemKind::DeadlineMissed : ProblemKind::DeadlineAtRisk;
  problem.event = alerts::Event::Deadline;
  if (is_missed) problem.severity = alerts::Severity::Critical;
  problem.job = {step};
  problem.amount = 0;
  problem.is_effect = true;
  return problem;
}

class Planning : public testing::Test {
 protected:
  Planning() { set_destination(""); }

  void set_destination(const std::string& fields, std::uint64_t address_id = 1) {
    auto request =
        alerts::parse_destination("ops", R"({"url": "http://a/")" + fields + "}").value();
    request.row.set_address_id(address_id);
    destinations_ = {alerts::Destination::parse(request.row).value()};
  }

  void silence(const std::string& jobs, Duration length) {
    store::Silence& added = *silences_.add_list();
    added.add_jobs(jobs);
    added.set_until_ns((wall() + length).unix_nanos());
  }

  // Returns the messages of that time, such as "OPEN job/a".
  std::string pass(Duration length) {
    std::vector<std::string> sent;
    for (const Duration end = now_ + length; now_ < end; now_ += seconds(2)) {
      ProblemRefs refs;
      for (const Problem& problem : problems_) refs.push_back(&problem);
      const auto steps = planner_.plan(
          {now_, wall(), destinations_, alerts::SilenceSet(silences_, wall()), open_, refs, 0,
           false, std::exchange(ended_, {}), [](std::uint64_t) { return false; }});
      for (const IncidentStep& step : steps) {
        const std::string& key = step.incident.key();
        std::erase_if(open_, [&key](const store::Incident& one) { return one.key() == key; });
        if (!step.erases) open_.push_back(step.incident);
        if (step.message)
          sent.push_back(store::AlertMessage::State_Name(*step.message) + " " + key);
        leaves_rest_ = step.leaves_rest;
      }
    }
    return joined(sent);
  }

  Instant wall() const { return Instant::from_unix(1'800'000'000) + now_; }

  Duration now_{0};
  alerts::Destinations destinations_;
  store::Silences silences_;
  std::vector<store::Incident> open_;
  Problems problems_;
  std::optional<EndedOutage> ended_;
  IncidentPlanner planner_;
  bool leaves_rest_ = false;
};

TEST_F(Planning, a_step_and_its_deadline_are_one_incident_that_gets_worse) {
  problems_ = {owed_by("a"), deadline_below("a", "b", false)};
  EXPECT_EQ(pass(hours(1)), "OPEN job/a");
  problems_.back() = deadline_below("a", "b", true);
  EXPECT_EQ(pass(minutes(5)), "UPDATE job/a");
  problems_.push_back(deadline_below("a", "c", true));
  EXPECT_EQ(pass(minutes(1)), "UPDATE job/a");
  planner_ = {};
  EXPECT_EQ(pass(minutes(5)), "");
  problems_.clear();
  EXPECT_EQ(pass(minutes(1)), "RESOLVED job/a");
}

TEST_F(Planning, a_further_missed_deadline_is_sent_within_the_half_minute_that_it_counts) {
  problems_ = {deadline_below("a", "b", true)};
  EXPECT_EQ(pass(seconds(6)), "OPEN job/a");
  problems_.push_back(deadline_below("a", "c", true));
  EXPECT_EQ(pass(seconds(26)), "UPDATE job/a");
}

TEST_F(Planning, a_finding_that_a_destination_never_got_is_not_left_over_for_it) {
  set_destination(R"(, "events": ["owed"])");
  const Problem finding{
      .severity = alerts::Severity::Error, .key = "jobs_without_node", .onset_ns = 1};
  problems_ = {finding, owed_by("a", finding.key)};
  EXPECT_EQ(pass(minutes(1)), "OPEN jobs_without_node");
  problems_.pop_back();
  EXPECT_EQ(pass(minutes(5)), "RESOLVED jobs_without_node");
  EXPECT_FALSE(leaves_rest_);
}

TEST_F(Planning, a_job_that_keeps_failing_is_repeated_twice_a_day) {
  problems_ = {owed_by("a")};
  EXPECT_EQ(pass(minutes(1)), "OPEN job/a");
  problems_.front().amount = 50;
  EXPECT_EQ(pass(hours(11)), "");
  EXPECT_EQ(pass(hours(2)), "UPDATE job/a");
}

TEST_F(Planning, a_job_that_fails_again_takes_longer_to_resolve) {
  for (const char* early : {"RESOLVED job/a", ""}) {
    problems_ = {owed_by("a")};
    EXPECT_EQ(pass(seconds(20)), "OPEN job/a");
    problems_.clear();
    EXPECT_EQ(pass(seconds(20)), early);
  }
  EXPECT_EQ(pass(minutes(1)), "RESOLVED job/a");
}

TEST_F(Planning, an_outage_takes_over_the_message_of_a_survivor_and_lists_its_cost) {
  store::OutageAlert alert;
  alert.add_accepted_by("ops");
  ended_ = {wall(), alert};
  problems_ = {owed_by("a", kOutageIncident), owed_by("b", kOutageIncident),
               deadline_below("a", "c", true)};
  EXPECT_EQ(pass(minutes(5)), "UPDATE outage");
  problems_.clear();
  EXPECT_EQ(pass(minutes(1)), "RESOLVED outage");
}

TEST_F(Planning, a_second_outage_that_no_survivor_could_report_updates_the_open_incident) {
  problems_ = {owed_by("a", kOutageIncident)};
  EXPECT_EQ(pass(minutes(1)), "OPEN outage");
  problems_.clear();
  ended_ = {wall(), store::OutageAlert()};
  EXPECT_EQ(pass(seconds(2)), "UPDATE outage");
  EXPECT_EQ(pass(minutes(1)), "RESOLVED outage");
}

TEST_F(Planning, a_second_outage_without_a_survivor_updates_the_open_incident_once) {
  problems_ = {owed_by("a", kOutageIncident)};
  EXPECT_EQ(pass(minutes(1)), "OPEN outage");
  problems_.push_back(owed_by("b", kOutageIncident));
  ended_ = {wall()};
  EXPECT_EQ(pass(hours(1)), "UPDATE outage");
  problems_.clear();
  ended_ = {wall()};
  EXPECT_EQ(pass(minutes(1)), "UPDATE outage, RESOLVED outage");
}

TEST_F(Planning, the_end_of_a_second_outage_does_not_take_the_id_of_an_unreported_alert) {
  problems_ = {owed_by("a", kOutageIncident)};
  EXPECT_EQ(pass(minutes(1)), "OPEN outage");
  const std::uint32_t sequence_of_alert = open_.at(0).sequence() + 1;
  ended_ = {wall()};
  EXPECT_EQ(pass(minutes(1)), "UPDATE outage");
  EXPECT_GT(open_.at(0).sequence(), sequence_of_alert);
}

TEST_F(Planning, a_missed_deadline_stays_in_its_incident_when_the_work_is_settled) {
  problems_ = {owed_by("a", kNoNodeIncident), deadline_below("a", "c", true)};
  EXPECT_EQ(pass(seconds(10)), "OPEN jobs_without_node");
  problems_ = {deadline_below("a", "c", true)};
  EXPECT_EQ(pass(seconds(2)), "");  // The deadline is reviewed a moment later.
  problems_[0].expires_at = wall() + seconds(20);
  EXPECT_EQ(pass(seconds(20)), "");
  problems_[0].expires_at = wall() + seconds(30);  // Another deadline, which has no such cause.
  ++problems_[0].missed_time_ns;
  EXPECT_EQ(pass(seconds(30)), "OPEN job/a, RESOLVED jobs_without_node");
}

TEST_F(Planning, settling_the_work_does_not_move_a_missed_deadline_to_an_earlier_outage) {
  Problem miss = deadline_below("a", "c", true);
  miss.key = kOutageIncident;
  problems_ = {owed_by("a"), miss};
  EXPECT_EQ(pass(seconds(10)), "OPEN job/a");
  miss.expires_at = wall() + seconds(20);
  problems_ = {miss};
  EXPECT_EQ(pass(seconds(20)), "");
}

TEST_F(Planning, settling_the_work_does_not_move_a_missed_deadline_to_the_cause_of_other_work) {
  problems_ = {owed_by("a", kNoNodeIncident)};
  EXPECT_EQ(pass(minutes(1)), "OPEN jobs_without_node");
  problems_ = {owed_by("a", kNoNodeIncident), deadline_below("a", "c", true), owed_by("a")};
  EXPECT_EQ(pass(seconds(10)), "OPEN job/a");
  problems_.pop_back();
  EXPECT_EQ(pass(seconds(2)), "");
  problems_.back().expires_at = wall() + seconds(20);
  EXPECT_EQ(pass(seconds(20)), "");
}

TEST_F(Planning, an_outage_does_not_resolve_the_job_whose_cause_it_replaces) {
  problems_ = {owed_by("a")};
  EXPECT_EQ(pass(minutes(1)), "OPEN job/a");
  problems_ = {owed_by("a", kOutageIncident)};
  EXPECT_EQ(pass(minutes(1)), "OPEN outage");
}

TEST_F(Planning, what_a_silence_has_muted_is_sent_afterwards_even_in_a_shared_incident) {
  silence("a*", hours(1));
  problems_ = {owed_by("a1"), owed_by("a2", kNoNodeIncident), owed_by("b", kNoNodeIncident)};
  EXPECT_EQ(pass(minutes(59)), "OPEN jobs_without_node");
  EXPECT_EQ(pass(minutes(2)), "OPEN job/a1, UPDATE jobs_without_node");
  silence("*", hours(1));
  EXPECT_EQ(pass(minutes(1)), "");
  problems_.erase(problems_.begin());
  EXPECT_EQ(pass(minutes(1)), "RESOLVED job/a1");
}

TEST_F(Planning, a_shared_incident_soon_reports_further_jobs_and_the_end_of_its_cause) {
  problems_ = {{.key = std::string(kNoNodeIncident)}, owed_by("a", kNoNodeIncident)};
  EXPECT_EQ(pass(seconds(30)), "OPEN jobs_without_node");
  problems_.push_back(owed_by("b", kNoNodeIncident));
  EXPECT_EQ(pass(minutes(1)), "UPDATE jobs_without_node");
  problems_.erase(problems_.begin());
  EXPECT_EQ(pass(hours(1)), "UPDATE jobs_without_node");
}

TEST_F(Planning, a_pager_gets_only_what_is_critical) {
  set_destination(R"(, "min_severity": "critical")");
  problems_ = {owed_by("a"), deadline_below("a", "b", false)};
  EXPECT_EQ(pass(minutes(1)), "");
  problems_.back() = deadline_below("a", "b", true);
  EXPECT_EQ(pass(minutes(1)), "OPEN job/a");
}

TEST_F(Planning, it_reminds_refreshes_and_opens_again_at_a_new_address) {
  set_destination(R"(, "remind_after": "1h")");
  problems_ = {owed_by("a")};
  EXPECT_EQ(pass(minutes(90)), "OPEN job/a, REMINDER job/a");
  set_destination(R"(, "format": "alertmanager")", 2);
  EXPECT_EQ(pass(seconds(90)), "OPEN job/a, REFRESH job/a");
}

TEST_F(Planning, a_flood_shares_one_incident_which_hides_no_later_problem) {
  for (int i = 100; i < 200; ++i) problems_.push_back(owed_by(std::to_string(i)));
  pass(minutes(1));
  EXPECT_EQ(open_.size(), IncidentPlanner::kJobIncidentsLimit + 1);
  problems_.erase(problems_.begin());
  EXPECT_EQ(pass(minutes(1)), "RESOLVED job/100");
  problems_.push_back(deadline_below("late", "late", true));
  EXPECT_EQ(pass(minutes(1)), "OPEN job/late");
}

}  // namespace
}  // namespace dkron::leader
