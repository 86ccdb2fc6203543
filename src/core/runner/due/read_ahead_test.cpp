#include "core/runner/due/read_ahead.h"

#include "core/runner/leader_fixture.h"

namespace dkron::runner {
namespace {

// The job "a" is due after one second.
class ReadAheadTest : public testing_support::LeaderFixture {
 protected:
  void SetUp() override {
    save("n1");
    become_leader();
    settle();
  }
  void save(const std::string& node, const std::string& name = "a") {
    store::SetJobCommand command;
    *command.mutable_definition() = testing_support::job_named(name);
    (*command.mutable_definition()->mutable_tags()->mutable_entries())["node"] = node;
    model::set_time(command.mutable_next(), testing_support::at(testing_support::kStart + 1));
    model::set_time(command.mutable_now(), leader_.clock.wall());
    ASSERT_EQ(bench_.apply(state::Kind::SetJob, command).code, ErrorCode::Ok);
    publish();
  }
  void pass(Duration time) {
    leader_.loop.pass(time);
    settle();
  }
  void pass_until_just_before() {
    pass(seconds(1) - ReadAhead::kLead);
    pass(ReadAhead::kLead - nanoseconds(1));
  }
};

TEST_F(ReadAheadTest, a_job_is_proposed_at_its_time_without_a_read) {
  pass_until_just_before();
  EXPECT_EQ(rows(), Texts{});
  leader_.loop.pass(nanoseconds(1));
  EXPECT_TRUE(leader_.workers.tasks.empty());
  EXPECT_EQ(leader_.proposals.size(), 1U);
}

TEST_F(ReadAheadTest, every_page_of_jobs_is_read) {
  for (std::size_t i = 0; i < 2 * ReadAhead::kPageJobs; ++i) save("n1", "job" + std::to_string(i));
  pass_until_just_before();
  leader_.loop.pass(nanoseconds(1));
  EXPECT_TRUE(leader_.workers.tasks.empty());
  EXPECT_FALSE(leader_.proposals.empty());
}

TEST_F(ReadAheadTest, an_edit_at_the_last_moment_wins) {
  pass_until_just_before();
  save("n2");
  pass(nanoseconds(1));
  ASSERT_EQ(leader_.nodes.dispatched.size(), 1U);
  EXPECT_EQ(leader_.nodes.dispatched[0].node, "n2");
}

TEST_F(ReadAheadTest, an_edit_during_the_read_wins) {
  leader_.loop.pass(seconds(1) - ReadAhead::kLead);
  ASSERT_FALSE(leader_.workers.tasks.empty());
  for (const Task& read : std::exchange(leader_.workers.tasks, {})) read();
  save("n2");
  settle();
  pass(ReadAhead::kLead);
  ASSERT_EQ(leader_.nodes.dispatched.size(), 1U);
  EXPECT_EQ(leader_.nodes.dispatched[0].node, "n2");
}

TEST_F(ReadAheadTest, a_hold_at_the_last_moment_wins) {
  bench_.raise_version(state::kMaxClusterVersion);
  pass_until_just_before();
  store::HoldJobCommand hold;
  hold.set_name("a");
  hold.mutable_hold()->set_reason("maintenance");
  model::set_time(hold.mutable_now(), leader_.clock.wall());
  ASSERT_EQ(bench_.apply(state::Kind::HoldJob, hold).code, ErrorCode::Ok);
  pass(nanoseconds(1));
  pass_until_just_before();
  EXPECT_EQ(rows(), Texts{"1+1 held"});
}

TEST_F(ReadAheadTest, a_pause_at_the_last_moment_wins) {
  pass_until_just_before();
  bench_.pause(0);
  pass(nanoseconds(1));
  EXPECT_TRUE(leader_.nodes.dispatched.empty());
}

TEST_F(ReadAheadTest, busy_workers_do_not_cost_the_run) {
  leader_.workers.is_busy = true;
  pass_until_just_before();
  leader_.workers.is_busy = false;
  pass(nanoseconds(1));
  EXPECT_EQ(rows(), Texts{"1+1  run"});
}

}  // namespace
}  // namespace dkron::runner
