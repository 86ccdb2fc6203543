#include "core/runner/due/clock_check.h"

#include "core/runner/leader_fixture.h"

namespace dkron::runner {
namespace {

constexpr std::int64_t kNineHours = std::int64_t{9} * 3'600;

// The first leader's clock is nine hours ahead.
class ClockCheckTest : public testing_support::LeaderFixture {
 protected:
  ClockCheckTest() {
    bench_.raise_version(state::kMaxClusterVersion);
    set_clock(kNineHours);
  }
  void set_clock(std::int64_t second) {
    leader_.clock.wall_now = testing_support::at(testing_support::kStart + second);
  }
  void save(const std::string& name) {
    store::SetJobCommand command;
    *command.mutable_definition() = testing_support::job_named(name);
    command.mutable_definition()->set_schedule("*/2 * * * * *");
    model::set_time(command.mutable_now(), leader_.clock.wall());
    *command.mutable_definition()->mutable_changed_at() = command.now();
    model::set_time(command.mutable_next(), leader_.clock.wall() + seconds(2));
    ASSERT_EQ(bench_.apply(state::Kind::SetJob, command).code, ErrorCode::Ok);
  }
  void run_once() {
    save("a");
    become_leader();
    pass_until(kNineHours + 2);
    finish(0, true);
  }
  void fail_over_at(std::int64_t second) {
    step_down();
    check_.stop();
    set_clock(second);
    become_leader();
    check_.start();
  }
  void read_without_committing() {
    while (!leader_.workers.tasks.empty()) leader_.work();
  }

  bool may_be_behind_ = false;
  ClockCheck check_{leader_.services(), [this] { return may_be_behind_; }};
};

TEST_F(ClockCheckTest, a_new_leader_reschedules_a_job_that_ran_in_the_future) {
  run_once();
  fail_over_at(10);
  read_without_committing();
  EXPECT_TRUE(check_.fault().value_or(ClockCheck::Fault()).is_being_corrected);
  pass_until(14);
  EXPECT_EQ(dispatched(), (std::vector<std::int64_t>{kNineHours + 2, 12, 14}));
  EXPECT_EQ(rows(), (Texts{"12+1  run", "14+1  run"}));
  EXPECT_FALSE(check_.fault());
}

TEST_F(ClockCheckTest, a_new_leader_reschedules_a_job_that_was_only_saved_in_the_future) {
  save("a");
  fail_over_at(10);
  pass_until(12);
  EXPECT_EQ(dispatched(), std::vector<std::int64_t>{12});
}

TEST_F(ClockCheckTest, corrects_more_jobs_than_its_sample_has) {
  for (std::size_t i = 0; i <= ClockCheck::kSampleJobs; ++i) save("job" + std::to_string(i));
  fail_over_at(10);
  pass_until(12);
  EXPECT_EQ(dispatched().size(), ClockCheck::kSampleJobs + 1);
}

TEST_F(ClockCheckTest, the_next_leader_finds_nothing_left_to_correct) {
  run_once();
  fail_over_at(10);
  pass_until(12);
  fail_over_at(13);
  read_without_committing();
  EXPECT_FALSE(check_.fault());
  EXPECT_TRUE(leader_.proposals.empty());
}

TEST_F(ClockCheckTest, a_small_step_changes_nothing) {
  run_once();
  fail_over_at(kNineHours - 60);
  pass_until(kNineHours + 4);
  EXPECT_EQ(dispatched(), (std::vector<std::int64_t>{kNineHours + 2, kNineHours + 4}));
}

TEST_F(ClockCheckTest, a_leader_that_may_be_behind_only_reports_the_fault) {
  run_once();
  may_be_behind_ = true;
  fail_over_at(10);
  pass_until(20);
  EXPECT_EQ(dispatched().size(), 1U);
  EXPECT_FALSE(check_.fault().value_or(ClockCheck::Fault{{}, true}).is_being_corrected);
  may_be_behind_ = false;
  pass_until(22);
  EXPECT_EQ(dispatched().back(), 22);
}

TEST_F(ClockCheckTest, the_fault_ends_when_the_leaders_own_clock_is_set_right) {
  run_once();
  may_be_behind_ = true;
  fail_over_at(10);
  pass_until(12);
  set_clock(kNineHours + 2);
  pass_until(kNineHours + 4);
  EXPECT_FALSE(check_.fault());
  EXPECT_EQ(dispatched(), (std::vector<std::int64_t>{kNineHours + 2, kNineHours + 4}));
}

}  // namespace
}  // namespace dkron::runner
