#include "tools/simulate/simulation.h"
#include "core/state/reasons.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "domain/model/calendars/dates.h"
#include "tools/simulate/checks.h"
#include "tools/simulate/test_support.h"

namespace dkron::simulate {
namespace {

using testing_support::add_job;
using testing_support::time_at;
using Lines = std::vector<std::string>;

class Simulation : public testing::Test {
 protected:
  Simulation() { set_range("2027-01-04T00:00:00Z", hours(6)); }

  void set_range(const std::string& from, Duration length) {
    scenario.from = time_at(from);
    scenario.to = scenario.from + length;
  }
  void add(const std::string& name, const std::string& schedule, const std::string& fields = "",
           Duration duration = kDefaultRunDuration) {
    add_job(&scenario, name, schedule, fields, duration);
  }
  void run() {
    auto result = simulate(scenario);
    ASSERT_TRUE(result) << result.error().message;
    report = std::move(*result);
  }
  std::string error() const {
    const auto result = simulate(scenario);
    return result ? "" : result.error().message;
  }
  // "01:00 skipped concurrency x2"
  Lines ledger(JobNumber job) const {
    Lines lines;
    for (const LedgerRow& row : report.jobs.at(job).ledger) {
      std::string line = format_rfc3339(row.first).substr(11, 5);
      line += Lines{" launched", " late", " skipped", " missed"}.at(std::size_t(row.outcome));
      if (row.reason != store::LedgerRow::NONE)
        line.append(" ").append(state::reason_name(row.reason));
      if (row.count > 1) line.append(" x").append(std::to_string(row.count));
      lines.push_back(line);
    }
    return lines;
  }
  std::string failure(const std::string& condition) const {
    return Check::parse(condition).value().find_failure(scenario, report).value_or("");
  }

  Scenario scenario;
  Report report;
};

TEST_F(Simulation, includes_the_start_of_the_range_and_not_its_end) {
  add("hourly", "@hourly");
  add("every", "@every 2h");
  run();
  EXPECT_EQ(report.jobs[0].counts.runs, 6U);
  EXPECT_EQ(report.jobs[0].first_run, scenario.from);
  EXPECT_EQ(ledger(1), (Lines{"02:00 launched", "04:00 launched"}));
  EXPECT_EQ(report.peak, (Peak{2, scenario.from + hours(2)}));
}

TEST_F(Simulation, a_time_waits_for_its_needs_and_times_before_the_range_have_succeeded) {
  const std::string needs = R"("needs":[{"job":"load","within":"2h"}])";
  add("patient", "0 10 0-3 * * *", needs);
  add("hasty", "0 10 0-3 * * *", needs + R"(,"max_wait":"5m")");
  add("load", "", R"("parent_job":"export")", minutes(30));
  EXPECT_NE(error(), "");
  add("export", "0 0 1,23 * * *");
  run();
  EXPECT_EQ(ledger(0), (Lines{"00:10 launched", "01:10 late needs", "02:10 launched",
                              "03:10 skipped needs not met"}));
  EXPECT_EQ(ledger(1).at(1), "01:10 skipped needs not met");
  EXPECT_EQ(ledger(3), Lines{"01:00 launched"});
  EXPECT_EQ(failure("missed"), "missed: scheduled times are missed: patient, hasty");
}

TEST_F(Simulation, an_interval_keeps_the_phase_of_a_known_next_time) {
  for (const int days : {-3, 0, 3}) {
    scenario.jobs.clear();
    add("every", "@every 3h");
    scenario.jobs[0].job.next = scenario.from + hours(24) * days + minutes(10);
    run();
    EXPECT_EQ(ledger(0), (Lines{"00:10 launched", "03:10 launched"}));
  }
}

TEST_F(Simulation, follows_each_concurrency_policy) {
  for (const std::string policy : {"allow", "forbid", "queue", "replace"})
    add(policy, "@hourly", R"("concurrency":")" + policy + "\"", minutes(140));
  run();
  EXPECT_EQ(report.jobs[0].peak.runs, 3U);
  EXPECT_EQ(ledger(1), (Lines{"00:00 launched", "01:00 skipped concurrency x2", "03:00 launched",
                              "04:00 skipped concurrency x2"}));
  EXPECT_EQ(ledger(2),
            (Lines{"00:00 launched", "01:00 late queued", "02:00 skipped concurrency",
                   "03:00 late queued", "04:00 skipped concurrency", "05:00 skipped queued"}));
  EXPECT_EQ(report.jobs[3].counts, (Counts{.runs = 6, .cancelled = 5}));
  EXPECT_EQ(report.jobs[3].peak.runs, 1U);
  EXPECT_EQ(report.peak.runs, 6U);
  EXPECT_EQ(failure("overlap"), "overlap: runs are skipped by overlap: forbid, queue");
  EXPECT_EQ(failure("peak=6"), "");
  EXPECT_EQ(failure("peak=5"), "peak=5: the peak concurrency is 6 at 2027-01-04T02:00:00Z");
}

TEST_F(Simulation, a_run_that_ends_at_the_next_time_does_not_overlap) {
  add("exact", "@hourly", R"("concurrency":"forbid")", hours(1));
  run();
  EXPECT_EQ(report.total, (Counts{.runs = 6}));
  EXPECT_EQ(report.peak.runs, 1U);
}

TEST_F(Simulation, jobs_with_one_concurrency_key_exclude_each_other) {
  const std::string key = R"("concurrency":"forbid","concurrency_key":"db")";
  add("backup", "0 0 1 * * *", key, minutes(45));
  add("vacuum", "0 30 0-2 * * *", key);
  run();
  EXPECT_EQ(ledger(1), (Lines{"00:30 launched", "01:30 late queued", "02:30 launched"}));
  EXPECT_EQ(report.peak.runs, 1U);
}

TEST_F(Simulation, max_active_runs_skips_or_queues_a_time_while_a_step_runs) {
  for (const std::string policy : {"allow", "queue"}) {
    add(policy, "@hourly", R"("max_active_runs":1,"concurrency":")" + policy + "\"");
    add(policy + "-step", "", R"("parent_job":")" + policy + "\"", minutes(140));
  }
  run();
  EXPECT_EQ(ledger(0), (Lines{"00:00 launched", "01:00 skipped max active runs x2",
                              "03:00 launched", "04:00 skipped max active runs x2"}));
  EXPECT_EQ(ledger(2),
            (Lines{"00:00 launched", "01:00 late queued", "02:00 skipped max active runs",
                   "03:00 late queued", "04:00 skipped max active runs", "05:00 skipped queued"}));
  EXPECT_EQ(report.jobs[3].peak.runs, 1U);
  EXPECT_EQ(failure("overlap"), "overlap: runs are skipped by overlap: allow, queue");
}

TEST_F(Simulation, every_time_of_an_outage_passes_through_the_whole_pipeline) {
  for (const std::string limit : {"0", "1"}) {
    add("root" + limit, "@hourly",
        R"("missed_runs":{"policy":"all","window":"24h"},"max_active_runs":)" + limit);
    add("step" + limit, "", R"("concurrency":"queue","parent_job":"root)" + limit + "\"",
        minutes(5));
  }
  scenario.outages = {{scenario.from + minutes(30), scenario.from + minutes(270)}};
  run();
  EXPECT_EQ(report.total, (Counts{.runs = 24, .late = 8}));
}

TEST_F(Simulation, a_finally_step_runs_whenever_its_root_does) {
  add("rent", "@hourly", R"("max_run_time":"5m")", minutes(10));
  add("work", "", R"("parent_job":"rent")");
  add("return", "", R"("parent_job":"work","on_parent":"finally")");
  add("slow", "@hourly", "", hours(7));
  add("alarm", "", R"("parent_job":"slow","on_parent":"failure")");
  add("tidy", "", R"("parent_job":"alarm","on_parent":"finally")");
  add("manual", "@manually");
  add("close", "", R"("parent_job":"manual","on_parent":"finally")");
  run();
  EXPECT_EQ(report.jobs[2].counts.runs, 6U);
  EXPECT_EQ(report.jobs[5].idleness.value().text, "no pipeline run reaches it within the range");
  EXPECT_EQ(failure("idle"), "idle: jobs have no run in the range: work, tidy");
}

TEST_F(Simulation, children_follow_the_result_of_their_parents) {
  add("join", "", R"("parents":["left","right"])");
  add("left", "", R"("parent_job":"root")", minutes(5));
  add("right", "", R"("parent_job":"root")", minutes(20));
  add("root", "@hourly", "", minutes(10));
  add("slow", "@hourly", R"("max_run_time":"15m","retries":3)", hours(2));
  add("alarm", "", R"("parent_job":"slow","on_parent":"failure")");
  add("after", "", R"("parent_job":"slow")");
  run();
  EXPECT_EQ(report.jobs[0].counts.runs, 6U);
  EXPECT_EQ(report.jobs[0].first_run, scenario.from + minutes(30));
  EXPECT_EQ(report.jobs[4].counts, (Counts{.runs = 6, .cancelled = 6}));
  EXPECT_EQ(report.jobs[5].first_run, scenario.from + minutes(15));
  EXPECT_EQ(failure("idle"), "idle: jobs have no run in the range: after");
  EXPECT_EQ(failure("cancelled"), "cancelled: runs are canceled: slow");
}

TEST_F(Simulation, a_failure_limit_disables_a_job_that_exceeds_its_run_time) {
  add("slow", "@hourly", R"("max_run_time":"15m","disable_after_failures":4)", hours(2));
  run();
  EXPECT_EQ(report.jobs[0].counts, (Counts{.runs = 4, .cancelled = 4}));
  EXPECT_EQ(report.jobs[0].stopped_at, scenario.from + hours(3) + minutes(15));
}

TEST_F(Simulation, an_outage_follows_the_missed_run_policy) {
  add("default", "@hourly");
  add("latest", "@hourly", R"("missed_runs":{"policy":"latest","window":"24h"})");
  add("all", "@hourly", R"("concurrency":"forbid","missed_runs":{"policy":"all","window":"24h"})");
  add("parent", "0 50 0 * * *", "", minutes(20));
  add("child", "", R"("parent_job":"parent")");
  set_range("2027-01-04T00:00:00Z", hours(4));
  scenario.outages = {{scenario.from + minutes(90), scenario.from + minutes(150)},
                      {scenario.from + hours(1), scenario.from + hours(2)}};
  run();
  EXPECT_EQ(ledger(0), (Lines{"00:00 launched", "01:00 missed outside window", "02:00 late",
                              "03:00 launched"}));
  EXPECT_EQ(ledger(1),
            (Lines{"00:00 launched", "01:00 missed superseded", "02:00 late", "03:00 launched"}));
  EXPECT_EQ(ledger(2), (Lines{"00:00 launched", "01:00 late", "02:00 late", "03:00 launched"}));
  EXPECT_EQ(report.jobs[4].first_run, scenario.from + minutes(150));
  EXPECT_EQ(failure("missed"), "missed: scheduled times are missed: default, latest");
}

TEST_F(Simulation, counts_more_missed_times_than_a_ledger_row_does) {
  add("fast", "* * * * * *", R"("missed_runs":{"policy":"skip","window":"0s"})");
  set_range("2027-01-04T00:00:00Z", hours(4) + seconds(1));
  scenario.outages = {{scenario.from, scenario.from + hours(4)}};
  run();
  EXPECT_EQ(report.total, (Counts{.runs = 1, .missed = 14'400}));
}

TEST_F(Simulation, respects_calendars_start_end_and_one_off_jobs) {
  const std::int32_t monday = model::read_date("2027-01-04").value();
  scenario.calendars["holidays"] = cron::Days({{monday + 1, monday + 2}});
  set_range("2027-01-04T00:00:00Z", hours(24) * 7);
  add("workdays", "@daily", R"("not_on":["holidays"])");
  add("season", "@daily",
      R"("starts_at":"2027-01-06T00:00:00Z","expires_at":"2027-01-08T00:00:00Z")");
  add("once", "@daily", R"("ephemeral":true)");
  run();
  EXPECT_EQ(report.jobs[0].counts.runs, 5U);
  EXPECT_EQ(report.jobs[1].counts, (Counts{.runs = 3, .skipped = 2}));
  EXPECT_EQ(report.jobs[2].counts.runs, 1U);
  EXPECT_EQ(report.jobs[2].stopped_at, scenario.from + seconds(1));
}

TEST_F(Simulation, reports_what_clock_changes_skip_move_and_repeat) {
  using Effect = ClockChange::Effect;
  using Changes = std::vector<ClockChange>;
  set_range("2027-01-01T00:00:00Z", hours(24) * 365);
  scenario.server_zone = TimeZone::load("Europe/Berlin").value();
  add("reference", "0 30 2 * * *", R"("jitter":"2h","dst_policy":"reference")");
  add("once", "0 30 2 * * *", R"("dst_policy":"run_once_after_gap")");
  add("skip", "0 30 2 * * *", R"("dst_policy":"skip")");
  add("hourly", "0 30 * * * *");
  add("weekdays", "0 30 2 * * 1-5");
  run();
  const std::string spring = "2027-03-28T02:30:00";
  EXPECT_EQ(report.jobs[0].clock_changes,
            (Changes{{Effect::Skipped, spring, "Europe/Berlin", false, 1, 1},
                     {Effect::Twice, "2027-10-31T02:30:00", "Europe/Berlin"}}));
  EXPECT_EQ(report.jobs[1].clock_changes,
            (Changes{{Effect::Moved, spring, "Europe/Berlin", true}}));
  EXPECT_EQ(report.jobs[2].clock_changes,
            (Changes{{Effect::Skipped, spring, "Europe/Berlin", true, 1, 1}}));
  EXPECT_EQ(report.jobs[1].counts.runs, 365U);
  EXPECT_EQ(report.jobs[2].counts.runs, 364U);
  EXPECT_EQ(report.jobs[3].counts.runs, 8'760U);
  EXPECT_EQ(failure("dst"), "dst: a clock change skips or repeats a run: reference");
}

TEST_F(Simulation, counts_the_times_that_a_clock_change_affects) {
  set_range("2027-01-01T00:00:00Z", hours(24) * 365);
  scenario.server_zone = TimeZone::load("Europe/Berlin").value();
  add("reference", "0 */15 2 * * *", R"("dst_policy":"reference")");
  add("once", "0 */15 2 * * *", R"("dst_policy":"run_once_after_gap")");
  add("due-anyway", "0 */15 2,3 * * *", R"("dst_policy":"run_once_after_gap")");
  run();
  EXPECT_EQ(report.jobs[0].clock_changes.at(0).lost_runs, 4U);
  EXPECT_EQ(report.jobs[0].clock_changes.at(1).count, 4U);
  EXPECT_EQ(report.jobs[1].clock_changes.at(0).count, 4U);
  EXPECT_EQ(report.jobs[1].clock_changes.at(0).lost_runs, 3U);
  EXPECT_EQ(report.jobs[1].counts.runs, 365U * 4 - 3);
  EXPECT_EQ(report.jobs[2].clock_changes.at(0).lost_runs, 4U);
  EXPECT_EQ(report.jobs[2].counts.runs, 365U * 8 - 4);
}

TEST_F(Simulation, explains_jobs_without_a_run) {
  add("no-date", "0 0 0 30 2 *");
  add("past", "@at 2020-01-01T00:00:00Z");
  add("expired", "@hourly", R"("expires_at":"2026-01-01T00:00:00Z")");
  add("orphan", "", R"("parent_job":"past")");
  add("yearly", "@yearly");
  add("off", "@hourly", R"("disabled":true)");
  add("manual", "@manually");
  add("either", "", R"("parents":["manual","yearly"],"parents_needed":"any")");
  run();
  EXPECT_EQ(failure("never"), "never: jobs never fire: no-date, past, expired, orphan");
  EXPECT_EQ(
      failure("idle"),
      "idle: jobs have no run in the range: no-date, past, expired, orphan, yearly and 1 more");
  EXPECT_EQ(report.jobs[4].idleness->text, "its first time is 2028-01-01T00:00:00Z");
  EXPECT_EQ(report.jobs[7].idleness->text, "its parent yearly has no run");
}

TEST_F(Simulation, refuses_jobs_that_a_cluster_would_refuse) {
  add("a", "", R"("parent_job":"b")");
  EXPECT_EQ(error(), "job a: its parent b is not among the jobs; add its definition");
  add("b", "", R"("parent_job":"a")");
  EXPECT_EQ(error(), "job a: its ancestors form a cycle");
  scenario.jobs.clear();
  add("a", "@daily", R"("only_on":["open"])");
  EXPECT_EQ(error(), "job a: its calendar open is not defined; add its definition");
  scenario.jobs.clear();
  add("a", "@daily");
  add("b", "@daily");
  add("c", "", R"("parents":["a","b"])");
  EXPECT_TRUE(error().starts_with("job c: the parents have no common ancestor")) << error();
}

TEST_F(Simulation, refuses_what_exceeds_its_limits) {
  add("a", "* * * * * *");
  scenario.outages = {{scenario.from + hours(5), scenario.to}};
  EXPECT_EQ(error(), "the outage at 2027-01-04T05:00:00Z must start and end within the range");
  scenario.outages.clear();
  set_range("2027-01-04T00:00:00Z", hours(0));
  EXPECT_EQ(error(), "the range must end after it starts");
  set_range("2027-01-04T00:00:00Z", kRangeLimit + seconds(1));
  EXPECT_TRUE(error().starts_with("the range is longer"));
  set_range("2027-01-04T00:00:00Z", hours(24) * 3);
  EXPECT_TRUE(error().starts_with("the ledger would have more")) << error();
  EXPECT_FALSE(Check::parse("peak=-1"));
  EXPECT_FALSE(Check::parse("peak"));
}

TEST_F(Simulation, skips_the_times_of_a_held_job_until_its_hold_ends) {
  add("held", "@hourly");
  add("resumes", "@hourly");
  scenario.jobs[0].job.held_since = scenario.jobs[1].job.held_since = scenario.from - hours(1);
  scenario.jobs[1].job.held_until = scenario.from + hours(4);
  run();
  EXPECT_EQ(report.jobs[0].counts.runs, 0U);
  EXPECT_EQ(report.jobs[0].idleness.value().text, "it is on hold");
  EXPECT_EQ(ledger(1), (Lines{"00:00 skipped held x4", "04:00 launched", "05:00 launched"}));
}

}  // namespace
}  // namespace dkron::simulate
