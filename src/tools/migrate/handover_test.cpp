#include "tools/migrate/handover.h"

#include <gmock/gmock.h>

#include <algorithm>

#include "tools/migrate/marks.h"
#include "tools/migrate/rest_cluster.h"
#include "tools/migrate/test_support.h"

namespace dkron::migrate {
namespace {

using testing::HasSubstr;
using testing_support::kStart;
using testing_support::World;

constexpr const char* kEverySecond = "* * * * * *";

void expect_each_time_once(World& world, const std::string& name, std::int64_t step = 1) {
  const auto times = world.scheduled_times(name);
  ASSERT_FALSE(times.empty()) << name;
  std::multiset<std::int64_t> expected;
  for (std::int64_t time = step; time <= *times.rbegin(); time += step) expected.insert(time);
  EXPECT_EQ(times, expected) << name << "\n" << world.reports;
  const Instant now = std::min(world.source.now(), world.target.now());
  EXPECT_GE(*times.rbegin() + step + 1, (now - kStart) / seconds(1)) << name << " has stopped";
}

void add_family(World& world) {
  world.add("root", kEverySecond);
  world.add("child", "", "root");
  world.source.run_length = world.target.run_length = milliseconds(300);
  world.pass(seconds(2));
}

void expect_family_ran_once(World& world) {
  world.pass(seconds(4));
  expect_each_time_once(world, "root");
  expect_each_time_once(world, "child");
}

TEST(Cutover, runs_each_time_once_wherever_it_is_killed) {
  for (int kill_at = 1;; ++kill_at) {
    SCOPED_TRACE(kill_at);
    World world;
    add_family(world);
    const bool was_killed = !world.run(cut_over, kill_at);
    world.pass(seconds(7));
    EXPECT_EQ(world.run(cut_over)->unfinished, 0U);
    expect_family_ran_once(world);
    EXPECT_TRUE(world.source.jobs.at("root").disabled && world.source.jobs.at("child").disabled);
    EXPECT_TRUE(world.source.jobs.at("root").expires_at.is_zero());
    EXPECT_FALSE(world.target.jobs.at("root").missed_runs);
    if (!was_killed) break;
  }
}

TEST(Cutover, keeps_the_phase_of_an_interval_at_any_moment_and_clock_skew) {
  for (const int step : {1, 2, 5}) {
    for (const int skew_ms : {-4300, 0, 4700}) {
      for (int start_ms = 5000; start_ms < 5000 + step * 1000; start_ms += 460) {
        SCOPED_TRACE(testing::Message() << step << " " << skew_ms << " " << start_ms);
        World world;
        world.target.skew = milliseconds(skew_ms);
        world.add("a", "@every " + std::to_string(step) + "s");
        world.pass(milliseconds(start_ms));
        EXPECT_EQ(world.run(cut_over)->moved, 1U);
        world.pass(seconds(6));
        expect_each_time_once(world, "a", step);
      }
    }
  }
}

TEST(Cutover, survives_a_write_that_is_late_dropped_or_refused) {
  for (const bool is_late : {true, false}) {
    World world;
    add_family(world);
    world.source.next_save_delay = seconds(is_late ? 6 : 0);
    world.source.drops_next_save = world.target.fails_next_enable = !is_late;
    EXPECT_EQ(world.run(cut_over)->moved, 1U);
    expect_family_ran_once(world);
  }
}

TEST(Cutover, an_interruption_leaves_every_job_scheduled) {
  World world;
  add_family(world);
  world.interrupt_at = world.time + milliseconds(100);
  EXPECT_EQ(world.run(cut_over)->unfinished, 1U);
  world.pass(seconds(5));
  expect_family_ran_once(world);
}

TEST(Cutover, reports_times_that_are_too_old_to_make_up_for) {
  for (int kill_at = 1;; ++kill_at) {
    World world;
    add_family(world);
    ASSERT_FALSE(world.run(cut_over, kill_at));
    if (mark_of(world.source.jobs.at("root")).stage != Stage::Leaving) continue;
    world.pass(seconds(70));
    world.run(cut_over);
    EXPECT_THAT(world.reports, HasSubstr("recorded as missed"));
    break;
  }
}

TEST(Cutover, a_job_that_forbids_concurrency_does_not_overlap_itself) {
  World world;
  model::Job job = world.add("a", kEverySecond);
  job.concurrency = "forbid";
  world.source.put(job);
  world.source.run_length = milliseconds(2500);
  world.pass(seconds(2));
  EXPECT_EQ(world.run(cut_over)->moved, 1U);
  const Duration gap =
      world.target.runs["a"].at(0).started_at - world.source.runs["a"].back().started_at;
  EXPECT_GE(gap, world.source.run_length);
  EXPECT_LE(gap, world.source.run_length + seconds(1));
}

TEST(Cutover, a_long_run_keeps_its_dependent_jobs) {
  World world;
  world.add("root", "@at " + format_rfc3339(kStart + seconds(1)));
  world.add("child", "", "root");
  world.source.run_length = seconds(35);
  world.pass(seconds(2));
  EXPECT_EQ(world.run(cut_over)->unfinished, 1U);
  world.pass(seconds(40));
  EXPECT_EQ(world.run(cut_over)->moved, 1U);
  EXPECT_THAT(world.scheduled_times("child"), testing::ElementsAre(1));
}

TEST(Cutover, an_ephemeral_job_runs_in_one_cluster_only) {
  for (int second = 1; second < 7; ++second) {
    for (int kill_at = 1; kill_at < 16; ++kill_at) {
      World world;
      model::Job job = world.add("a", "@at " + format_rfc3339(kStart + seconds(second)));
      job.ephemeral = true;
      world.source.put(job);
      world.run(cut_over, kill_at);
      world.pass(seconds(8));
      world.run(cut_over);
      world.pass(seconds(2));
      EXPECT_THAT(world.scheduled_times("a"), testing::ElementsAre(second)) << kill_at;
    }
  }
}

TEST(Cutover, an_after_job_in_its_grace_period_has_expired_when_it_is_saved) {
  model::Job job;
  job.schedule = "@after " + format_rfc3339(kStart) + " <PT1H";
  EXPECT_EQ(choose_switch_time(job, kStart + seconds(1)), std::nullopt);
  EXPECT_LT(choose_switch_time(job, kStart + seconds(10)).value(), kStart + seconds(10));
}

TEST(Rollback, restores_the_source_wherever_the_cutover_was_killed) {
  for (int kill_at = 1;; ++kill_at) {
    SCOPED_TRACE(kill_at);
    World world;
    add_family(world);
    const auto before = world.source.jobs;
    const bool was_killed = !world.run(cut_over, kill_at);
    EXPECT_EQ(world.run(roll_back)->unfinished, 0U);
    expect_family_ran_once(world);
    for (const auto& [name, job] : before)
      EXPECT_EQ(definition_json(world.source.jobs.at(name)), definition_json(job));
    EXPECT_TRUE(!world.target.jobs.contains("root") || world.target.jobs.at("root").disabled);
    if (!was_killed) break;
  }
}

TEST(Rollback, never_repeats_a_run_and_reports_a_gap_wherever_it_is_killed) {
  for (int kill_at = 1;; ++kill_at) {
    SCOPED_TRACE(kill_at);
    World world;
    add_family(world);
    world.target.skew = milliseconds(2400);
    world.run(cut_over);
    const bool was_killed = !world.run(roll_back, kill_at);
    world.pass(seconds(9));
    EXPECT_EQ(world.run(roll_back)->unfinished, 0U);
    EXPECT_FALSE(world.source.jobs.at("root").metadata);
    if (world.reports.find("did not run") == std::string::npos) expect_family_ran_once(world);
    const auto times = world.scheduled_times("root");
    EXPECT_EQ(std::ranges::adjacent_find(times), times.end());
    if (!was_killed) break;
  }
}

TEST(Rollback, stops_nothing_while_the_source_refuses_writes) {
  World world;
  world.add("root", kEverySecond);
  world.run(cut_over);
  world.source.refuses_saves = true;
  EXPECT_EQ(world.run(roll_back)->unfinished, 1U);
  world.pass(seconds(9));
  expect_each_time_once(world, "root");
}

TEST(Rollback, a_dependent_job_that_was_stopped_here_stays_disabled) {
  World world;
  add_family(world);
  world.add("deleted", "", "root");
  world.run(cut_over);
  world.target.jobs.at("child").disabled = true;
  world.pass(seconds(1));
  world.target.jobs.at("deleted").disabled = true;
  world.pass(seconds(1));
  world.target.jobs.erase("deleted");
  EXPECT_EQ(world.run(roll_back)->moved, 1U);
  EXPECT_FALSE(world.source.jobs.at("root").disabled);
  EXPECT_TRUE(world.source.jobs.at("child").disabled && world.source.jobs.at("deleted").disabled);
}

TEST(LostTarget, neither_command_succeeds_until_the_source_has_its_jobs_back) {
  // Marks of release 1.0.0 name no cluster, and a restore keeps the cluster's ID.
  for (const auto& [before, after] : {std::pair("1", "2"), {"", "2"}, {"1", "1"}}) {
    World world;
    add_family(world);
    const auto original = world.source.jobs;
    world.target_id = before;
    world.run(cut_over);
    world.pass(seconds(1));
    for (auto& [name, job] : world.target.jobs) job.disabled = true;
    world.pass(seconds(1));
    world.target.jobs.clear();
    world.target_id = after;
    for (const auto command : {cut_over, roll_back}) EXPECT_EQ(world.run(command)->unfinished, 1U);
    EXPECT_THAT(world.reports, HasSubstr("--source-only"));
    world.run(reclaim, 3);
    EXPECT_EQ(world.run(reclaim)->unfinished, 0U);
    for (const auto& [name, job] : original)
      EXPECT_EQ(definition_json(world.source.jobs.at(name)), definition_json(job));
    EXPECT_EQ(world.run(cut_over)->moved, 1U);
  }
}

TEST(LostTarget, a_restore_from_between_two_cutovers_has_not_deleted_the_later_job) {
  World world;
  world.add("early", kEverySecond);
  world.run(cut_over);
  world.add("late", kEverySecond);
  world.run(cut_over);
  world.target.jobs.at("late").disabled = true;
  world.pass(seconds(1));
  world.target.jobs.erase("late");
  for (const auto command : {cut_over, roll_back}) EXPECT_EQ(world.run(command)->unfinished, 1U);
  EXPECT_EQ(world.run(reclaim)->moved, 1U);
  EXPECT_FALSE(world.source.jobs.at("late").disabled);
}

TEST(LostTarget, another_cluster_counts_only_if_it_runs_the_job) {
  World world;
  add_family(world);
  world.run(cut_over);
  world.target_id = "2";
  EXPECT_EQ(world.run(cut_over)->unchanged, 1U);
  world.target.jobs.at("child").disabled = true;
  EXPECT_EQ(world.run(cut_over)->unfinished, 1U);
  world.target.jobs.at("root").disabled = true;
  EXPECT_EQ(world.run(roll_back)->unfinished, 1U);
  world.target_id = "1";
  EXPECT_EQ(world.run(roll_back)->unfinished, 0U);
}

TEST(LostTarget, a_copy_from_before_the_cutover_was_not_disabled_on_purpose) {
  World world;
  add_family(world);
  world.run(cut_over);
  for (auto& [name, job] : world.target.jobs) job.disabled = true;
  world.target.last_change = kStart;
  for (const auto command : {cut_over, roll_back}) EXPECT_EQ(world.run(command)->unfinished, 1U);
  EXPECT_EQ(world.run(reclaim)->moved, 1U);
  EXPECT_FALSE(world.source.jobs.at("root").disabled);
}

TEST(Cutover, reports_a_dependent_job_that_was_added_afterwards) {
  World world;
  add_family(world);
  world.run(cut_over);
  world.add("late", "", "root");
  EXPECT_EQ(world.run(cut_over)->unfinished, 1U);
}

TEST(Rollback, completes_a_tree_whose_root_was_enabled_on_the_source) {
  World world;
  add_family(world);
  world.run(cut_over);
  world.source.jobs.at("root").disabled = false;
  EXPECT_EQ(world.run(roll_back)->moved, 1U);
  EXPECT_FALSE(world.source.jobs.at("child").disabled);
  EXPECT_TRUE(world.target.jobs.at("root").disabled);
}

TEST(Rollback, jobs_that_were_disabled_stay_disabled_in_both_directions) {
  World world;
  world.add("root", kEverySecond);
  for (model::Job job : {world.add("off", kEverySecond), world.add("child", "", "root")}) {
    job.disabled = true;
    world.source.put(job);
  }
  for (const auto command : {cut_over, roll_back}) {
    EXPECT_EQ(world.run(command)->moved, 1U);
    for (const char* name : {"off", "child"})
      EXPECT_TRUE(world.source.jobs.at(name).disabled && world.target.jobs.at(name).disabled);
  }
}

}  // namespace
}  // namespace dkron::migrate
