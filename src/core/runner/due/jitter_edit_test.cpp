// An edit of `jitter` neither repeats a scheduled time nor loses one (docs/schedules.md).
#include <utility>

#include "core/runner/rules_fixture.h"
#include "core/state/jobs/plan_save.h"
#include "core/state/views.h"
#include "migration.pb.h"

namespace dkron::runner {
namespace {

using testing_support::kStart;

class JitterEditTest : public testing_support::RulesFixture {
 protected:
  JitterEditTest() {
    job_.name = "a";
    job_.schedule = "0 * * * * *";
    commit_plan(plan());
    first_ = bench_.state("a").next().seconds() - kStart;
    job_.jitter = seconds(1);
    while (model::jitter_delay("a", job_.jitter) != seconds(kDelay)) job_.jitter += seconds(1);
  }

  store::SetJobCommand plan() const {
    const auto stored = state::find_job(bench_.store.reader(), "a").value();
    return state::plan_save(job_, stored ? &*stored : nullptr, TimeZone::utc(),
                            leader_.clock.wall())
        .value();
  }
  void commit_plan(const store::SetJobCommand& command) {
    ASSERT_EQ(bench_.apply(state::Kind::SetJob, command).code, ErrorCode::Ok);
    settle();
  }
  std::int64_t next() const { return bench_.state("a").next().seconds() - kStart; }
  static testing::Matcher<std::string> row_at(std::int64_t second, const std::string& ending) {
    return testing::AllOf(testing::StartsWith(std::to_string(second) + "+1 "),
                          testing::EndsWith(ending));
  }
  // Saves an hourly job with a delay of 5 to 30 minutes, and returns its next time without it.
  std::int64_t save_hourly_with_delay() {
    job_.schedule = "0 0 * * * *";
    job_.jitter = minutes(30);
    while (model::jitter_delay("a", job_.jitter) < minutes(5)) job_.jitter += seconds(1);
    commit_plan(plan());
    return next() - model::jitter_delay("a", job_.jitter) / seconds(1);
  }
  void remove_jitter() {
    job_.jitter = Duration(0);
    commit_plan(plan());
  }
  void expect_each_time_once() {
    EXPECT_EQ(next(), first_ + 60 + kDelay);
    pass_until(first_ + 100);
    EXPECT_THAT(dispatched(), testing::ElementsAre(first_, first_ + 60 + kDelay));
  }

  static constexpr std::int64_t kDelay = 20;
  model::Job job_;
  std::int64_t first_ = 0;
};

TEST_F(JitterEditTest, a_launch_overtakes_the_edit) {
  pass_until(first_ - 1);
  const store::SetJobCommand edit = plan();
  pass_until(first_);
  commit_plan(edit);
  expect_each_time_once();
}

TEST_F(JitterEditTest, the_edit_also_changes_the_schedule) {
  pass_until(first_ + 1);
  job_.schedule = "0 */1 * * * *";
  const store::SetJobCommand edit = plan();
  EXPECT_EQ(edit.next().seconds() - kStart, first_ + 60 + kDelay);
  commit_plan(edit);
  expect_each_time_once();
}

TEST_F(JitterEditTest, the_job_is_disabled_during_the_edit) {
  pass_until(first_ + 1);
  finish_last();  // The next leader would dispatch an open run again.
  job_.disabled = true;
  commit_plan(plan());
  fail_over();
  job_.disabled = false;
  commit_plan(plan());
  expect_each_time_once();
}

TEST_F(JitterEditTest, another_command_brings_the_time) {
  pass_until(first_ + 1);
  commit_plan(plan());
  const auto job = state::find_job(bench_.store.reader(), "a").value();
  apply<store::SetNextCommand>(state::Kind::SetNext,
                               "uid: " + std::to_string(job->uid) +
                                   " schedule_revision: " + std::to_string(job->schedule_revision) +
                                   " next <seconds: " + std::to_string(kStart + first_ + kDelay) +
                                   ">");
  expect_each_time_once();
}

TEST_F(JitterEditTest, a_time_that_was_due_but_not_launched_runs_with_the_delay) {
  step_down();
  pass_until(first_ + 1);
  commit_plan(plan());
  fail_over();
  pass_until(first_ + 30);
  EXPECT_THAT(dispatched(), testing::ElementsAre(first_ + kDelay));
  EXPECT_THAT(rows(), testing::ElementsAre(row_at(first_ + kDelay, "run")));
}

TEST_F(JitterEditTest, due_times_are_missed_only_if_the_delay_does_not_bring_them_back) {
  step_down();
  pass_until(first_ + 61);
  commit_plan(plan());
  fail_over();
  pass_until(first_ + 90);
  EXPECT_THAT(rows(),
              testing::ElementsAre(row_at(first_, "edited"), row_at(first_ + 60 + kDelay, "run")));
}

TEST_F(JitterEditTest, a_time_that_the_edit_records_as_missed_does_not_also_run) {
  job_.schedule = "*/10 * * * * *";
  const Duration jitter = std::exchange(job_.jitter, Duration(0));
  commit_plan(plan());
  const std::int64_t due = next();
  step_down();
  pass_until(due + 11);
  job_.schedule = (kStart + due) % 20 == 0 ? "*/20 * * * * *" : "10/20 * * * * *";
  job_.jitter = jitter;
  commit_plan(plan());
  EXPECT_THAT(rows(), testing::ElementsAre(std::to_string(due) + "+2 edited"));
  EXPECT_EQ(next(), due + 20 + kDelay);
}

TEST_F(JitterEditTest, a_time_that_a_shorter_delay_moves_into_the_past_runs_at_once) {
  const std::int64_t undelayed = save_hourly_with_delay();
  pass_until(next() - 10);
  remove_jitter();
  pass_until(undelayed + 1800);
  EXPECT_THAT(dispatched(), testing::ElementsAre(undelayed));
}

TEST_F(JitterEditTest, further_saves_do_not_keep_the_moved_time_from_running) {
  const std::int64_t undelayed = save_hourly_with_delay();
  pass_until(next() - 10);
  step_down();
  remove_jitter();
  commit_plan(plan());
  job_.owner = "ops";
  commit_plan(plan());
  fail_over();
  pass_until(undelayed + 1800);
  EXPECT_THAT(dispatched(), testing::ElementsAre(undelayed));
}

TEST_F(JitterEditTest, a_job_that_is_behind_keeps_the_time_that_its_delay_still_held) {
  const std::int64_t undelayed = save_hourly_with_delay();
  step_down();
  pass_until(next() + 3600 - 10);
  remove_jitter();
  fail_over();
  pass_until(undelayed + 3600 + 1800);
  EXPECT_THAT(rows(), testing::ElementsAre(testing::EndsWith("+1 edited"), testing::_));
  EXPECT_THAT(dispatched(), testing::ElementsAre(undelayed + 3600));
}

TEST_F(JitterEditTest, a_time_after_the_edit_has_the_usual_window) {
  const std::int64_t undelayed = save_hourly_with_delay();
  pass_until(next() - 10);
  step_down();
  remove_jitter();
  pass_until(undelayed + 3600 + 1860);
  fail_over();
  pass_until(undelayed + 3600 + 1920);
  EXPECT_THAT(dispatched(), testing::IsEmpty());
}

TEST_F(JitterEditTest, a_past_time_that_another_change_brings_has_the_usual_window) {
  remove_jitter();
  job_.schedule = "0 0 * * * *";
  commit_plan(plan());
  const std::int64_t due = next();
  job_.disabled = true;
  commit_plan(plan());
  pass_until(due + 1860);
  const auto job = state::find_job(bench_.store.reader(), "a").value();
  apply<store::ImportHistoryCommand>(state::Kind::ImportHistory,
                                     "name: 'a' enable_after <seconds: 1> schedule_revision: " +
                                         std::to_string(job->schedule_revision) +
                                         " next <seconds: " + std::to_string(kStart + due) + ">");
  pass_until(due + 1920);
  EXPECT_THAT(dispatched(), testing::IsEmpty());
  EXPECT_THAT(rows(), testing::ElementsAre(row_at(due, "")));
}

TEST_F(JitterEditTest, undoing_a_delay_of_several_periods_loses_no_time) {
  pass_until(first_ + 1);
  job_.jitter = hours(1);
  while (model::jitter_delay("a", job_.jitter) < minutes(5)) job_.jitter += seconds(1);
  commit_plan(plan());
  pass_until(first_ + 70);
  job_.jitter = Duration(0);
  commit_plan(plan());
  pass_until(first_ + 80);
  EXPECT_THAT(dispatched(), testing::ElementsAre(first_, first_ + 60));
}

TEST_F(JitterEditTest, removing_the_jitter_again_frees_the_times_before_its_delay) {
  pass_until(first_ + 1);
  commit_plan(plan());
  job_.jitter = Duration(0);
  job_.schedule = "*/5 * * * * *";
  commit_plan(plan());
  EXPECT_EQ(next(), first_ + 5);
}

}  // namespace
}  // namespace dkron::runner
