#include "core/runner/launcher.h"

#include "core/runner/node_waits.h"
#include "core/runner/test_support.h"

namespace dkron::runner {
namespace {

using testing_support::at;
using testing_support::job_named;
using testing_support::kStart;
using testing_support::Leader;
using testing_support::Proposal;

TEST(Launcher, renews_activations_in_bounded_proposals_when_the_clock_went_far_back) {
  Leader leader;
  constexpr std::size_t kJobs = JobWalk::kPageJobs + 5;
  std::vector<raft::Command> commands;
  for (std::size_t i = 0; i < kJobs; ++i) {
    store::SetJobCommand command;
    *command.mutable_definition() = job_named("job" + std::to_string(100'000 + i));
    command.mutable_definition()->set_schedule("@every 1h");
    model::set_time(command.mutable_next(), at(kStart + 3600));
    commands.push_back(state::make_command(state::Kind::SetJob, command));
  }
  ASSERT_TRUE(leader.bench.try_apply(commands));
  ASSERT_TRUE(state::load_index(leader.bench.store.reader(), &leader.index));
  GroupIds groups(leader.clock);
  Launcher launcher(leader.services(), groups);
  launcher.start();
  leader.loop.run();

  leader.clock.wall_now = at(kStart - 10 * 3600);
  leader.loop.pass(scheduler::Scheduler::kRecheck);
  EXPECT_TRUE(leader.proposals.empty());
  leader.work();
  ASSERT_EQ(leader.proposals.size(), 1U);
  EXPECT_EQ(leader.proposals[0].commands.size(), JobWalk::kPageJobs);
  EXPECT_TRUE(leader.workers.tasks.empty());  // One behind the other.
  leader.commit();
  leader.work();
  ASSERT_EQ(leader.proposals.size(), 1U);
  EXPECT_EQ(leader.proposals[0].commands.size(), 5U);
  leader.commit();
  for (const std::size_t i : {std::size_t{0}, kJobs - 1}) {
    const auto next =
        model::get_time(leader.bench.state("job" + std::to_string(100'000 + i)).next());
    EXPECT_LE(next, at(kStart - 9 * 3600 + 2));
  }
}

TEST(Launcher, a_repeated_renewal_does_not_skip_the_times_after_the_last_outcome) {
  Leader leader;
  leader.bench.set_job(job_named("a"));
  GroupIds groups(leader.clock);
  Launcher launcher(leader.services(), groups);
  launcher.start();
  leader.loop.run();

  // An earlier renewal was committed after a launch that it had not seen.
  leader.bench.launch("a", -3'610);
  leader.bench.aim_at("a", -3'615);
  leader.clock.wall_now = at(kStart - 3'600);
  leader.loop.pass(scheduler::Scheduler::kRecheck);
  leader.work();
  while (!leader.proposals.empty()) leader.commit();
  EXPECT_LE(model::get_time(leader.bench.state("a").next()), at(kStart - 3'609));
}

// After a restore, `a` has two times that must not run, and then one that is older than `b`'s.
class RestoredKeyTest : public testing::Test {
 protected:
  void start() {
    for (const auto& [name, next] : {std::pair{"a", kStart - 100}, {"b", kStart - 2}}) {
      store::SetJobCommand job;
      *job.mutable_definition() = job_named(name);
      job.mutable_definition()->set_schedule("@every 48s");
      job.mutable_definition()->set_concurrency("queue");
      job.mutable_definition()->set_concurrency_key("k");
      model::set_time(job.mutable_next(), at(next));
      leader_.bench.apply(state::Kind::SetJob, job);
    }
    ASSERT_TRUE(state::load_index(leader_.bench.store.reader(), &leader_.index));
    launcher_.start({at(kStart - 10)});
    read();
  }
  void read() {
    leader_.loop.run();
    while (!leader_.workers.tasks.empty()) leader_.work();
  }

  Leader leader_;
  GroupIds groups_{leader_.clock};
  Launcher launcher_{leader_.services(), groups_};
};

TEST_F(RestoredKeyTest, the_older_time_takes_the_key) {
  start();
  ASSERT_EQ(leader_.proposals.size(), 1U);
  const Proposal miss = std::move(leader_.proposals.front());
  leader_.proposals.pop_front();
  const auto outcomes = leader_.bench.try_apply(miss.commands);
  for (const auto& change : leader_.bench.changes_of<state::JobChanged>())
    leader_.index.apply(change);
  miss.callback(outcomes);
  read();
  leader_.commit();
  const auto rows = leader_.bench.ledger("a");
  ASSERT_EQ(rows.size(), 2U);
  EXPECT_EQ(rows[0].outcome(), store::LedgerRow::LAUNCHED);
  EXPECT_EQ(rows[1].reason(), store::LedgerRow::RESTORED);
  EXPECT_EQ(rows[1].count(), 2U);
  const auto opened = leader_.bench.changes_of<state::AttemptOpened>();
  ASSERT_EQ(opened.size(), 1U);
  EXPECT_EQ(opened[0].job->name, "a");
}

TEST_F(RestoredKeyTest, a_job_that_must_wait_is_not_planned_again_before_its_miss_has_an_outcome) {
  leader_.nodes.dead = {"n1"};
  start();
  for (int turn = 0; turn < 3; ++turn) {
    leader_.loop.pass(seconds(1));
    while (!leader_.workers.tasks.empty()) leader_.work();
  }
  ASSERT_EQ(leader_.proposals.size(), 1U);
  leader_.commit();
  EXPECT_EQ(leader_.bench.ledger("a").at(0).reason(), store::LedgerRow::RESTORED);
}

TEST(Launcher, records_what_was_due_before_a_restore_and_launches_what_comes_behind_it) {
  Leader leader;
  store::SetJobCommand job;
  *job.mutable_definition() = job_named("a");
  model::set_time(job.mutable_next(), at(kStart - 100));
  leader.bench.apply(state::Kind::SetJob, job);
  ASSERT_TRUE(state::load_index(leader.bench.store.reader(), &leader.index));
  GroupIds groups(leader.clock);
  Launcher launcher(leader.services(), groups);
  launcher.start({at(kStart)});
  leader.loop.run();
  leader.work();
  ASSERT_EQ(leader.proposals.size(), 1U);
  const Proposal proposal = std::move(leader.proposals.front());
  leader.proposals.pop_front();
  const auto outcomes = leader.bench.try_apply(proposal.commands);
  for (const auto& change : leader.bench.changes_of<state::JobChanged>()) {
    leader.index.apply(change);
    launcher.on_change(change);
  }
  proposal.callback(outcomes);

  const auto rows = leader.bench.ledger("a");
  ASSERT_EQ(rows.size(), 1U);
  EXPECT_EQ(rows[0].reason(), store::LedgerRow::RESTORED);
  EXPECT_EQ(rows[0].count(), 101U);
  EXPECT_EQ(model::get_time(rows[0].last()), at(kStart));
  leader.loop.pass(seconds(1));
  ASSERT_EQ(leader.proposals.size(), 1U);
  leader.commit();
  EXPECT_EQ(leader.bench.ledger("a").front().outcome(), store::LedgerRow::LAUNCHED);
}

// A worker has read the definition of a due job, and the launcher has not received it yet.
class PendingRead : public testing::Test {
 protected:
  void SetUp() override {
    *job_.mutable_definition() = job_named("a");
    model::set_time(job_.mutable_next(), at(kStart));
    leader_.bench.apply(state::Kind::SetJob, job_);
    ASSERT_TRUE(state::load_index(leader_.bench.store.reader(), &leader_.index));
    launcher_.start();
    leader_.loop.run();
    leader_.workers.tasks.front()();
    leader_.workers.tasks.pop_front();
  }
  void edit_job() {
    (*job_.mutable_definition()->mutable_tags()->mutable_entries())["place"] = "other";
    leader_.bench.apply(state::Kind::SetJob, job_);
  }

  Leader leader_;
  store::SetJobCommand job_;
  GroupIds groups_{leader_.clock};
  Launcher launcher_{leader_.services(), groups_};
};

TEST_F(PendingRead, is_repeated_if_the_job_was_edited) {
  edit_job();
  for (const auto& change : leader_.bench.changes_of<state::JobChanged>()) {
    leader_.index.apply(change);
    launcher_.on_change(change);
  }
  leader_.loop.run();
  leader_.work();
  ASSERT_EQ(leader_.proposals.size(), 1U);
  EXPECT_EQ(leader_.nodes.wanted.value().at("place"), "other");
}

TEST_F(PendingRead, is_ignored_in_a_later_term) {
  auto old_read = leader_.loop.take_tasks();
  launcher_.stop();
  edit_job();
  launcher_.start();
  leader_.loop.run();
  ASSERT_EQ(old_read.size(), 1U);
  old_read.front()();
  EXPECT_TRUE(leader_.proposals.empty());
  leader_.work();
  ASSERT_EQ(leader_.proposals.size(), 1U);
  EXPECT_EQ(leader_.nodes.wanted, model::StringMap({{"place", "other"}}));
}

TEST(Launcher, launches_a_job_that_is_held_back_once_it_is_given_another_node) {
  Leader leader;
  leader.nodes.backlogs["n1"].waiting = Admission::kPlaces / 2;
  store::SetJobCommand job;
  *job.mutable_definition() = job_named("a");
  model::set_time(job.mutable_next(), at(kStart));
  leader.bench.apply(state::Kind::SetJob, job);
  ASSERT_TRUE(state::load_index(leader.bench.store.reader(), &leader.index));
  GroupIds groups(leader.clock);
  Launcher launcher(leader.services(), groups);
  launcher.start();
  leader.loop.run();
  leader.work();
  leader.loop.pass(Launcher::kReviewPause);
  EXPECT_TRUE(leader.proposals.empty());
  EXPECT_EQ(launcher.held_back(), 1U);

  (*job.mutable_definition()->mutable_tags()->mutable_entries())["node"] = "n2";
  leader.bench.apply(state::Kind::SetJob, job);
  for (const auto& change : leader.bench.changes_of<state::JobChanged>()) {
    leader.index.apply(change);
    launcher.on_change(change);
  }
  leader.loop.pass(Launcher::kReviewPause);
  leader.work();
  leader.commit();
  EXPECT_EQ(launcher.held_back(), 0U);
  const auto rows = leader.bench.ledger("a");
  ASSERT_EQ(rows.size(), 2U);
  EXPECT_EQ(rows[0].outcome(), store::LedgerRow::LAUNCHED);
  EXPECT_EQ(rows[1].reason(), store::LedgerRow::OVERLOAD);
}

TEST(Launcher, replays_one_behind_the_other_what_must_not_overlap) {
  Leader leader;
  store::SetJobCommand job;
  *job.mutable_definition() = job_named("a");
  job.mutable_definition()->set_schedule("@every 1h");
  job.mutable_definition()->set_concurrency("forbid");
  job.mutable_definition()->mutable_missed_runs()->set_policy(store::MissedRuns::ALL);
  job.mutable_definition()->mutable_missed_runs()->set_window_ns(Duration(hours(3)).count());
  model::set_time(job.mutable_next(), at(kStart - 9000));
  leader.bench.apply(state::Kind::SetJob, job);
  ASSERT_TRUE(state::load_index(leader.bench.store.reader(), &leader.index));
  GroupIds groups(leader.clock);
  Launcher launcher(leader.services(), groups);
  launcher.start();
  const auto tell = [&] {
    for (const auto& change : leader.bench.changes_of<state::JobChanged>()) {
      leader.index.apply(change);
      launcher.on_change(change);
    }
  };
  for (int run = 0; run < 3; ++run) {
    SCOPED_TRACE(run);
    leader.loop.pass(seconds(1));
    leader.work();  // Reads the job and its conflicts.
    ASSERT_EQ(leader.proposals.size(), 1U);
    const Proposal proposal = std::move(leader.proposals.front());
    leader.proposals.pop_front();
    const auto outcomes = leader.bench.try_apply(proposal.commands);
    const auto opened = leader.bench.changes_of<state::AttemptOpened>();
    tell();
    proposal.callback(outcomes);
    leader.loop.pass(seconds(1));
    EXPECT_TRUE(leader.proposals.empty());  // That run is under way.
    ASSERT_EQ(opened.size(), 1U);
    store::DoneCommand done;
    done.set_uid(leader.bench.definition("a").uid());
    done.set_group(opened[0].group);
    done.set_node("n1");
    done.set_attempt(1);
    done.set_success(true);
    leader.bench.apply(state::Kind::Done, done);
    tell();
  }
  for (const auto& row : leader.bench.ledger("a")) EXPECT_EQ(row.outcome(), store::LedgerRow::LATE);
}

// Many jobs under a launcher whose proposals are committed as they come.
class Backlogs : public testing::Test {
 protected:
  void start(int jobs, const std::string& schedule, std::int64_t next) {
    for (int i = 0; i < jobs; ++i) {
      store::SetJobCommand job;
      *job.mutable_definition() = job_named("job" + std::to_string(i));
      job.mutable_definition()->set_schedule(schedule);
      job.mutable_definition()->mutable_missed_runs()->set_policy(store::MissedRuns::ALL);
      job.mutable_definition()->mutable_missed_runs()->set_window_ns(Duration(hours(1)).count());
      model::set_time(job.mutable_next(), at(next));
      leader_.bench.apply(state::Kind::SetJob, job);
    }
    ASSERT_TRUE(state::load_index(leader_.bench.store.reader(), &leader_.index));
    launcher_.start();
    settle();
  }
  void pass(Duration time) {
    for (; time > Duration(0); time -= ReplayPace::kCallEvery) {
      leader_.loop.pass(ReplayPace::kCallEvery);
      settle();
    }
  }
  void settle() {
    leader_.loop.run();
    while (!leader_.workers.tasks.empty()) leader_.work();
    for (; !leader_.proposals.empty(); leader_.proposals.pop_front()) {
      if (is_disk_full_) {
        refused_ += leader_.proposals.front().commands.size();
        leader_.proposals.front().callback(fail(ErrorCode::Unavailable, "the disk is full"));
        continue;
      }
      const auto outcomes = leader_.bench.try_apply(leader_.proposals.front().commands);
      launched_ += leader_.bench.changes_of<state::AttemptOpened>().size();
      for (const auto& change : leader_.bench.changes_of<state::JobChanged>()) {
        leader_.index.apply(change);
        launcher_.on_change(change);
      }
      leader_.proposals.front().callback(outcomes);
      leader_.loop.run();
    }
  }

  Leader leader_;
  GroupIds groups_{leader_.clock};
  Launcher launcher_{leader_.services(), groups_, {.catch_up_rate = 200}};
  std::size_t launched_ = 0;
  bool is_disk_full_ = false;
  std::size_t refused_ = 0;
};

TEST_F(Backlogs, what_was_due_while_nobody_led_is_replayed_at_a_bounded_rate) {
  start(500, "@every 1h", kStart - 30);
  EXPECT_EQ(launched_, 200U);
  pass(seconds(1));
  EXPECT_EQ(launched_, 400U);
  pass(seconds(1));
  EXPECT_EQ(launched_, 500U);
}

TEST_F(Backlogs, what_waits_for_its_replay_outlasts_a_clock_that_goes_far_back) {
  start(1000, "@every 1h", kStart - 1800);
  leader_.clock.wall_now = at(kStart - 600);
  pass(seconds(10));
  EXPECT_EQ(launched_, 1000U);
}

TEST_F(Backlogs, while_nothing_is_committed_one_job_at_a_time_is_planned_again) {
  start(500, "@every 1h", kStart + 1);
  is_disk_full_ = true;
  pass(seconds(2));
  refused_ = 0;
  pass(10 * Launcher::kRetryPause);
  EXPECT_EQ(refused_, 10U);
  is_disk_full_ = false;
  pass(Launcher::kRetryPause);
  EXPECT_EQ(launched_, 500U);
}

TEST_F(Backlogs, so_is_what_was_due_while_the_machine_slept) {
  start(500, "@every 1h", kStart + 30);
  leader_.clock.wall_now = at(kStart + 60);
  pass(scheduler::Scheduler::kRecheck);
  EXPECT_EQ(launched_, 200U);
}

TEST_F(Backlogs, what_is_late_for_want_of_room_goes_as_fast_as_there_is_room) {
  leader_.nodes.backlogs["n1"].waiting = Admission::kPlaces / 2;
  start(500, "@every 1h", kStart + 1);
  pass(seconds(10));
  EXPECT_EQ(launched_, 0U);
  leader_.nodes.backlogs.clear();
  pass(Launcher::kRoomPause);
  EXPECT_EQ(launched_, 500U);
}

TEST_F(Backlogs, more_jobs_every_second_than_may_be_replayed_catch_up) {
  start(300, "@every 1s", kStart - 10);
  pass(seconds(16));
  EXPECT_EQ(launched_, 300U * (10 + 1 + 16));
}

TEST_F(Backlogs, what_was_missed_waits_for_its_node_to_come_back) {
  leader_.nodes.dead = {"n1"};
  start(1, "@every 1h", kStart - 1);
  pass(seconds(10));
  leader_.nodes.dead.clear();
  pass(Launcher::kReviewPause);
  EXPECT_EQ(launched_, 1U);
}

TEST_F(Backlogs, what_a_late_node_has_already_run_is_not_launched_again) {
  leader_.nodes.dead = {"n1"};
  start(1, "@every 1h", kStart - 1);
  pass(seconds(10));
  leader_.nodes.dead.clear();
  launcher_.await_reports(seconds(2));
  pass(Launcher::kReviewPause);
  launcher_.add_decided({{leader_.bench.definition("job0").uid(), at(kStart - 1)}});
  pass(seconds(2));
  EXPECT_EQ(launched_, 0U);
  EXPECT_EQ(leader_.bench.ledger("job0").at(0).reason(), store::LedgerRow::RESTORED);
}

TEST_F(Backlogs, but_not_for_ever) {
  leader_.nodes.dead = {"n1"};
  start(1, "@every 1h", kStart - 1);
  pass(kNodesGrace);
  EXPECT_EQ(leader_.bench.ledger("job0").at(0).reason(), store::LedgerRow::NO_TARGET);
}

}  // namespace
}  // namespace dkron::runner
