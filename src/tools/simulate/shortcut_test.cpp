// Copying episodes must not change a report.
#include <gtest/gtest.h>

#include <initializer_list>
#include <string>

#include "domain/model/calendars/dates.h"
#include "lib/base/random.h"
#include "lib/base/test_seed.h"
#include "tools/simulate/simulation.h"
#include "tools/simulate/test_support.h"

namespace dkron::simulate {
namespace {

// Times and durations are mostly multiples of five minutes, so that many events tie.
class ScenarioMaker {
 public:
  explicit ScenarioMaker(std::uint64_t seed) : random_(seed) {}

  Scenario make() {
    scenario_ = {};
    // Each of these is shortly before a clock change in one of the zones.
    scenario_.from = testing_support::time_at(
        pick({"2027-03-13T12:00:00Z", "2027-03-27T06:00:00Z", "2027-04-03T00:00:00Z",
              "2027-10-30T06:00:00Z", "2027-11-06T12:00:00Z"}));
    scenario_.to = scenario_.from + hours(24) + up_to(hours(12));
    const std::int32_t day = model::day_of_second(scenario_.from.unix_seconds());
    scenario_.calendars["holiday"] = cron::Days({{day + 1, day + 1}});
    store::Pool& pool = scenario_.pools["db"];
    pool.set_max_running(pick({0U, 1U, 2U}));
    pool.set_max_starts_per_second(pick({0.0, 0.01, 1.0}));
    pool.set_max_wait_ns(pick<Duration>({seconds(1), minutes(2), minutes(6)}).count());
    uses_pool_ = one_in(4);
    for (std::uint64_t count = 1 + random_.below(5); count > 0; --count) add_random_job();
    while (one_in(3)) {
      const Instant from = scenario_.from + up_to(hours(20));
      scenario_.outages.push_back({from, from + minutes(5) + up_to(hours(3))});
    }
    return scenario_;
  }

 private:
  bool one_in(std::uint64_t count) { return random_.below(count) == 0; }
  template <class Value>
  Value pick(std::initializer_list<Value> values) {
    return values.begin()[random_.below(values.size())];
  }
  Duration up_to(Duration limit) {
    const auto steps = static_cast<std::uint64_t>(limit / minutes(5));
    return minutes(5) * static_cast<std::int64_t>(random_.below(steps + 1));
  }

  void add_random_job() {
    model::Job job;
    job.name = "job" + std::to_string(scenario_.jobs.size());
    if (!scenario_.jobs.empty() && one_in(3)) {
      choose_parents(&job);
    } else {
      choose_schedule(&job);
    }
    job.concurrency = pick({"allow", "forbid", "forbid", "queue", "queue", "replace"});
    if (job.concurrency == "forbid" || job.concurrency == "queue") {
      job.concurrency_key = pick({"", "one", "one", "two"});
      job.concurrency_scope = pick({"", "", "node"});
    }
    if (one_in(4)) job.max_run_time = minutes(5) + up_to(hours(1));
    if (one_in(8)) {
      job.too_long_after = minutes(5);
      job.notify_on = {"too_long"};
    }
    if (one_in(6)) job.starts_at = scenario_.from + up_to(hours(12));
    if (one_in(6)) job.expires_at = scenario_.from + hours(12) + up_to(hours(12));
    if (one_in(4)) job.disable_after_failures = pick({1U, 3U, 8U});
    if (one_in(8)) job.wait_for_node = hours(1);
    if (uses_pool_ && !one_in(4)) {
      job.pool = "db";
      job.priority = pick({0U, 1U});
    }
    job.ephemeral = one_in(15);
    job.disabled = one_in(20);
    const auto duration = pick<Duration>({milliseconds(1), seconds(1), minutes(5), minutes(10),
                                          minutes(30), hours(1), minutes(5) + up_to(hours(3))});
    scenario_.jobs.push_back({job, duration, true});
  }

  void choose_parents(model::Job* job) {
    const model::Job& parent = scenario_.jobs[random_.below(scenario_.jobs.size())].job;
    job->on_parent = pick({"", "", "always", "failure", "finally"});
    if (parent.parent_job.empty() || one_in(2)) {
      job->parent_job = parent.name;
      return;
    }
    job->parents = {parent.name, parent.parent_job};
    if (job->on_parent != "finally") job->parents_needed = pick({"all", "any"});
  }

  void choose_schedule(model::Job* job) {
    job->timezone = pick({"", "Europe/Berlin", "America/New_York", "Australia/Lord_Howe"});
    job->max_active_runs = pick({0U, 0U, 1U, 2U});
    job->missed_runs = {
        pick({model::MissedPolicy::Latest, model::MissedPolicy::Skip, model::MissedPolicy::All}),
        pick<Duration>({minutes(1), hours(1), hours(24)})};
    if (one_in(5)) {
      const std::string time = format_rfc3339(scenario_.from - hours(1) + up_to(hours(12)));
      job->schedule = pick<std::string>(
          {"@every 1h", "@every 95m", "@every 2h", "@at " + time, "@after " + time + " <PT2H"});
      return;
    }
    job->schedule = pick({"@hourly", "@hourly", "0 30 * * * *", "0 ~ * * * *", "0 0 */2 * * *",
                          "0 0,10 */3 * * *", "0 30 1-3 * * *", "0 15 0-23 * * *"});
    job->dst_policy = pick({"", "skip", "run_once_after_gap"});
    if (one_in(5)) job->jitter = up_to(hours(2));
    if (one_in(8)) (one_in(2) ? job->only_on : job->not_on) = {"holiday"};
  }

  SeededRandom random_;
  Scenario scenario_;
  bool uses_pool_ = false;
};

std::string describe_scenario(const Scenario& scenario) {
  std::string text = format_rfc3339(scenario.from) + " to " + format_rfc3339(scenario.to);
  for (const Outage& outage : scenario.outages)
    text.append("\noutage ").append(format_rfc3339(outage.from) + " " + format_rfc3339(outage.to));
  for (const SimulatedJob& one : scenario.jobs) {
    text.append("\n").append(format_duration(one.duration)).append(" ");
    text += model::to_json(one.job);
  }
  return text;
}

TEST(Shortcuts, copied_episodes_give_the_report_of_the_state_machine) {
  ScenarioMaker maker(test_seed());
  std::uint64_t runs = 0;
  std::uint64_t copied_runs = 0;
  for (int round = 0; round < 150; ++round) {
    Scenario scenario = maker.make();
    const auto copied = simulate(scenario);
    scenario.copies_episodes = false;
    const auto decided = simulate(scenario);
    ASSERT_TRUE(decided) << decided.error().message << "\n" << describe_scenario(scenario);
    ASSERT_TRUE(copied) << copied.error().message << "\n" << describe_scenario(scenario);
    ASSERT_EQ(decided->copied_runs, 0U);
    ASSERT_TRUE(copied->jobs == decided->jobs && copied->peak == decided->peak)
        << describe_scenario(scenario);
    runs += copied->total.runs;
    copied_runs += copied->copied_runs;
  }
  EXPECT_GT(copied_runs, runs / 4);
}

// A leader launches the jobs that it has already read before those that are due for the first time.
TEST(Shortcuts, the_first_launch_of_a_job_is_not_copied) {
  Scenario scenario;
  scenario.from = testing_support::time_at("2027-01-01T00:30:00Z");
  scenario.to = scenario.from + hours(24);
  const std::string key = R"("concurrency":"forbid","concurrency_key":"db")";
  testing_support::add_job(&scenario, "rare", "0 0 */6 * * *", key);
  testing_support::add_job(&scenario, "hourly", "@hourly", key);
  const auto copied = simulate(scenario);
  scenario.copies_episodes = false;
  EXPECT_TRUE(copied.value().jobs == simulate(scenario).value().jobs);
}

TEST(Shortcuts, the_state_machine_decides_only_a_few_runs_of_a_regular_job) {
  Scenario scenario;
  scenario.from = testing_support::time_at("2027-01-01T00:00:00Z");
  scenario.to = scenario.from + hours(24) * 100;
  testing_support::add_job(&scenario, "hourly", "0 ~ * * * *",
                           R"("timezone":"Europe/Berlin","jitter":"10m")");
  testing_support::add_job(&scenario, "slow", "@hourly", R"("concurrency":"forbid")", minutes(90));
  const auto report = simulate(scenario);
  ASSERT_TRUE(report) << report.error().message;
  EXPECT_EQ(report->total.runs, 3'600U);
  EXPECT_LE(report->total.runs - report->copied_runs, 6U);
}

}  // namespace
}  // namespace dkron::simulate
