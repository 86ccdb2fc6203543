// The policy `all` for jobs whose runs must not overlap.
#include <gmock/gmock.h>

#include "core/runner/leader_fixture.h"

namespace dkron::runner {
namespace {

using testing::ElementsAre;

class CatchUpTest : public testing_support::LeaderFixture,
                    public testing::WithParamInterface<const char*> {
 protected:
  // The job is due every ten seconds.
  void add_job(const std::string& name, const std::string& key = "") {
    store::SetJobCommand command;
    store::JobDefinition& job = *command.mutable_definition() = testing_support::job_named(name);
    job.set_schedule("@every 10s");
    job.set_concurrency(GetParam());
    job.set_concurrency_key(key);
    job.set_wait_for_node_ns(Duration(hours(1)).count());
    job.mutable_missed_runs()->set_policy(store::MissedRuns::ALL);
    model::set_time(command.mutable_next(), leader_.clock.wall() + seconds(10));
    ASSERT_EQ(bench_.apply(state::Kind::SetJob, command).code, ErrorCode::Ok);
  }
  void lack_node_until(std::int64_t second) {
    leader_.nodes.dead.insert("n1");
    become_leader();
    pass_until(second - 1);
    leader_.nodes.dead.clear();
    pass_until(second);
  }
  // Ends one run at each of these seconds. It must be the only one in progress.
  void finish_at(std::initializer_list<std::int64_t> times) {
    for (const std::int64_t second : times) {
      pass_until(second);
      ASSERT_EQ(dispatched().size(), finished_ + 1) << "at " << second;
      finish(finished_++, true);
    }
  }

  std::size_t finished_ = 0;
};

TEST_P(CatchUpTest, every_time_that_waited_for_a_node_runs_oldest_first) {
  add_job("a");
  lack_node_until(41);
  finish_at({42, 43, 44, 45});
  EXPECT_THAT(dispatched(), ElementsAre(10, 20, 30, 40));
}

TEST_P(CatchUpTest, times_that_come_due_during_the_catch_up_run_too) {
  add_job("a");
  lack_node_until(31);
  finish_at({37, 43, 49, 55, 61, 67, 76});
  EXPECT_THAT(dispatched(), ElementsAre(10, 20, 30, 40, 50, 60, 70));
}

TEST_P(CatchUpTest, times_that_a_stalled_leader_missed_run_one_after_another) {
  add_job("a");
  become_leader();
  settle();
  leader_.loop.pass(seconds(31));
  finish_at({32, 33, 34});
  EXPECT_THAT(dispatched(), ElementsAre(10, 20, 30));
}

TEST_P(CatchUpTest, jobs_that_share_a_key_wait_for_each_other) {
  bench_.raise_version(state::kMaxClusterVersion);
  add_job("a", "till");
  add_job("b", "till");
  lack_node_until(31);
  finish_at({32, 33, 34, 35, 36, 37});
  EXPECT_THAT(dispatched(), testing::UnorderedElementsAre(10, 10, 20, 20, 30, 30));
}

TEST_P(CatchUpTest, a_run_that_outlasts_its_period_still_blocks_times_after_the_backlog) {
  add_job("a");
  lack_node_until(21);
  finish_at({45});
  pass_until(66);
  EXPECT_THAT(dispatched(), ElementsAre(10, 20));
  EXPECT_THAT(rows().back(), testing::EndsWith("concurrency"));
}

TEST_P(CatchUpTest, times_behind_a_hung_run_are_missed_when_their_window_passes) {
  add_job("a");
  lack_node_until(21);
  pass_until(3'600);
  EXPECT_THAT(rows(), ElementsAre("10+1  run"));
  pass_until(3'649);
  EXPECT_THAT(rows(), ElementsAre("10+1  run", "20+3 outside window"));
  finish_at({3'649});
  EXPECT_THAT(dispatched(), ElementsAre(10, 50));
}

TEST_P(CatchUpTest, a_hold_skips_the_times_behind_a_hung_run) {
  bench_.raise_version(state::kMaxClusterVersion);
  add_job("a");
  lack_node_until(21);
  store::HoldJobCommand hold;
  hold.set_name("a");
  hold.mutable_hold()->set_reason("maintenance");
  model::set_time(hold.mutable_now(), leader_.clock.wall());
  ASSERT_EQ(bench_.apply(state::Kind::HoldJob, hold).code, ErrorCode::Ok);
  pass_until(41);
  EXPECT_THAT(rows(), ElementsAre("10+1  run", "20+3 held"));
}

TEST_P(CatchUpTest, times_behind_a_hung_run_of_another_job_are_missed_too) {
  bench_.raise_version(state::kMaxClusterVersion);
  add_job("b", "till");
  leader_.loop.pass(seconds(1));
  add_job("a", "till");
  lack_node_until(21);
  pass_until(3'649);
  EXPECT_EQ(dispatched().size(), 1U);
  EXPECT_THAT(rows(), testing::Contains(testing::EndsWith("outside window")));
}

TEST_P(CatchUpTest, a_queued_time_goes_before_the_backlog_of_a_pause) {
  add_job("a");
  become_leader();
  pass_until(21);
  bench_.pause(21);
  finish_at({22});
  pass_until(41);
  bench_.resume(41);
  finish_at({42, 43});
  std::vector<std::int64_t> expected{10, 20, 30, 40};
  if (std::string_view(GetParam()) == "forbid") std::erase(expected, 20);
  EXPECT_EQ(dispatched(), expected);
}

TEST_P(CatchUpTest, a_backlog_takes_its_place_in_the_queue_behind_another_job) {
  add_job("a", "till");
  add_job("b", "till");
  lack_node_until(31);
  pass_until(33);
  EXPECT_EQ(bench_.state("a").is_queued() || bench_.state("b").is_queued(),
            std::string_view(GetParam()) == "queue");
}

TEST_P(CatchUpTest, a_queued_run_that_waits_for_nothing_does_not_block_the_backlog) {
  add_job("a");
  store::JobState restored = bench_.state("a");
  restored.set_is_queued(true);
  bench_.store.batch().put(store::keys::state(restored.uid()), restored.SerializeAsString());
  ASSERT_TRUE(bench_.store.commit());
  lack_node_until(31);
  pass_until(32);
  EXPECT_THAT(dispatched(), ElementsAre(10));
}

using DeferredLaunch = testing_support::LeaderFixture;

TEST_F(DeferredLaunch, is_not_proposed_again_while_an_earlier_run_waits_for_a_node) {
  bench_.raise_version(state::kMaxClusterVersion);
  store::SetJobCommand command;
  store::JobDefinition& job = *command.mutable_definition() = testing_support::job_named("a");
  job.set_schedule("@every 100s");
  job.set_concurrency("queue");
  job.set_wait_for_node_ns(Duration(seconds(20)).count());
  model::set_time(command.mutable_next(), leader_.clock.wall() + seconds(10));
  ASSERT_EQ(bench_.apply(state::Kind::SetJob, command).code, ErrorCode::Ok);
  become_leader();
  pass_until(111);
  leader_.nodes.dead.insert("n1");
  pass_until(229);
  finish(0, true);
  pass_until(233);
  const std::uint64_t index = bench_.machine->applied_index();
  pass_until(245);
  EXPECT_EQ(bench_.machine->applied_index(), index);
  pass_until(255);
  EXPECT_GT(model::get_time(bench_.state("a").next()), leader_.clock.wall());
}

INSTANTIATE_TEST_SUITE_P(Concurrency, CatchUpTest, testing::Values("forbid", "queue"));

}  // namespace
}  // namespace dkron::runner
