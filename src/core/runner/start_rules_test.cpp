// Holds, deadlines, order and priority, where they meet pools, pauses, queues and pipelines.
#include "core/runner/due_jobs.h"
#include "core/runner/rules_fixture.h"
#include "core/state/backfill/backfill_rows.h"
#include "outages.pb.h"

namespace dkron::runner {
namespace {

using testing_support::at;
using testing_support::kStart;

class StartRulesTest : public testing_support::RulesFixture {
 protected:
  // The runs that a resume is said to start, as "NAME=COUNT".
  Texts preview() {
    Texts texts;
    const auto due = list_due_jobs(bench_.store.reader(), leader_.clock.wall(), TimeZone::utc());
    for (const DueJob& job : due.value())
      texts.push_back(job.name + "=" + std::to_string(job.runs));
    return texts;
  }
  static std::string outage(std::int64_t since, std::int64_t until) {
    return "is_from_leader: true outage <since_ns: " +
           std::to_string(at(kStart + since).unix_nanos()) +
           " until_ns: " + std::to_string(at(kStart + until).unix_nanos()) + ">";
  }
};

const std::string kQueueOnKey = "concurrency: 'queue' concurrency_key: 'k'";

// ---- Holds

TEST_F(StartRulesTest, a_backfill_run_that_waits_for_a_slot_waits_for_the_end_of_a_hold) {
  fill_pool();
  save("a", "pool: 'p'");
  backfill("a");
  hold("a");
  finish_last();
  pass_until(100);
  fail_over();
  EXPECT_EQ(started(), "x");
  run("x");
  release("a");
  pass_until(150);  // Within max_wait of the release.
  finish_last();
  EXPECT_EQ(started(), "xxa");
  EXPECT_EQ(state::find_backfill(bench_.store.reader(), bench_.state("a").uid()).value()->failed(),
            0U);
}

TEST_F(StartRulesTest, a_held_backfill_run_does_not_keep_its_key_from_a_regular_run) {
  fill_pool();
  save("b", "pool: 'p' " + kQueueOnKey);
  backfill("b");
  hold("b");
  save("a", kQueueOnKey, 2);
  pass_until(2);
  EXPECT_EQ(started(), "xa");
}

TEST_F(StartRulesTest, the_preview_of_a_resume_knows_holds_and_waiting_runs) {
  fill_pool();
  save("a", "", 3);
  save("b", "", 3);
  save("c", "pool: 'p'", 1);
  pass_until(1);
  pause();
  hold("a");
  finish_last();
  pass_until(4);
  EXPECT_EQ(preview(), (Texts{"a=0", "b=1", "c=1"}));
  resume();
  EXPECT_THAT(started(), testing::AnyOf("xbc", "xcb"));
}

TEST_F(StartRulesTest, the_preview_of_a_resume_counts_times_that_wait_for_max_active_runs) {
  save("a", "max_active_runs: 1 missed_runs <policy: ALL window_ns: 600000000000>", 10,
       "@every 10s");
  save("b", "parent_job: 'a'", 0, "");
  pass_until(10);
  pause();
  pass_until(35);
  EXPECT_EQ(preview(), Texts{"a=2"});
  resume();
  for (int run = 0; run < 5; ++run) finish_last();
  EXPECT_EQ(started(), "ababab");
}

// ---- Order

TEST_F(StartRulesTest, a_later_time_does_not_overtake_the_queued_one_after_a_pause) {
  save("a", "concurrency: 'queue'", 10, "@every 10s");
  pass_until(21);
  pause();
  finish_last();
  pass_until(32);
  EXPECT_EQ(preview(), (Texts{"a=2"}));
  resume();
  pass_until(33);
  finish_last();
  EXPECT_EQ(dispatched(), (std::vector<std::int64_t>{10, 20, 30}));
}

TEST_F(StartRulesTest, jobs_that_share_a_key_start_oldest_first_after_a_pause) {
  save("a", kQueueOnKey, 1, "@every 4s");
  pass_until(1);
  finish_last();
  pause();
  save("b", kQueueOnKey, 8);
  save("c", kQueueOnKey, 7);
  save("d", kQueueOnKey, 6);
  pass_until(10);
  resume();
  for (int count = 0; count < 3; ++count) finish_last();
  EXPECT_EQ(started(), "adcba");
}

TEST_F(StartRulesTest, a_catch_up_keeps_its_place_on_the_key_after_the_machine_has_slept) {
  save("a", kQueueOnKey + " missed_runs <policy: ALL window_ns: 60000000000>", 1, "@every 4s");
  save("b", kQueueOnKey, 2, "@every 6s");
  for (const std::int64_t second : {1, 2}) {
    pass_until(second);
    finish_last();
  }
  leader_.loop.pass(seconds(2));
  leader_.clock.wall_now = at(kStart + 8);
  pass_until(9);
  EXPECT_EQ(started(), "aba");
}

class ReturningNode : public StartRulesTest, public testing::WithParamInterface<const char*> {
 protected:
  // `a` polls for a node at 10.75 s or 11.25 s. The node returns at 10.9 s, and `b` is due at 11 s.
  void return_between_polls() {
    pause();
    save("a", kQueueOnKey + GetParam(), 1);
    pass_until(10);
    leader_.loop.pass(milliseconds(250));
    leader_.nodes.dead = {"n1"};
    resume();
    for (const int step_ms : {0, 500, 150}) {
      leader_.loop.pass(milliseconds(step_ms));
      settle();
    }
    leader_.nodes.dead.clear();
    leader_.loop.pass(milliseconds(100));
    settle();
  }
};

TEST_P(ReturningNode, the_time_that_has_waited_for_it_gets_the_key_first) {
  save("b", kQueueOnKey, 11);
  return_between_polls();
  EXPECT_EQ(started(), "a");
  finish_last();
  EXPECT_EQ(started(), "ab");
}

TEST_P(ReturningNode, that_holds_if_more_jobs_are_due_than_fit_in_one_proposal) {
  save("b", kQueueOnKey, 11);
  for (std::size_t i = 0; i < Launcher::kBatchJobs; ++i) save(std::to_string(i), "", 11);
  return_between_polls();
  EXPECT_TRUE(started().contains('a'));
  EXPECT_FALSE(started().contains('b'));
}

INSTANTIATE_TEST_SUITE_P(Waits, ReturningNode,
                         testing::Values("", " wait_for_node_ns: 60000000000",
                                         " missed_runs <policy: ALL window_ns: 60000000000>"));

class RefusedLaunches : public StartRulesTest, public testing::WithParamInterface<int> {
 protected:
  void refuse_proposals_for(Duration time) {
    for (; time > Duration(0); time -= Launcher::kRetryPause) {
      leader_.loop.pass(Launcher::kRetryPause);
      while (!leader_.workers.tasks.empty()) leader_.work();
      for (const auto& proposal : std::exchange(leader_.proposals, {}))
        proposal.callback(fail(ErrorCode::Unavailable, "the disk is full"));
    }
  }
};

TEST_P(RefusedLaunches, jobs_that_share_a_key_start_oldest_first_afterwards) {
  save("a", kQueueOnKey, 3);
  save("b", kQueueOnKey, 2);
  save("c", kQueueOnKey, 1);
  refuse_proposals_for(seconds(5) + GetParam() * Launcher::kRetryPause);
  pass_until(7);
  for (int count = 0; count < 2; ++count) finish_last();
  EXPECT_EQ(started(), "cba");
}

INSTANTIATE_TEST_SUITE_P(Retries, RefusedLaunches, testing::Range(0, 3));

TEST_F(StartRulesTest, a_catch_up_that_follows_many_missed_times_gets_the_key_first) {
  pause();
  save("a", kQueueOnKey + " missed_runs <policy: ALL window_ns: 10000000000>", 1, "@every 1s");
  save("b", kQueueOnKey, 98);
  pass_until(100);
  resume();
  EXPECT_EQ(started(), "a");
}

TEST_F(StartRulesTest, a_turn_that_a_manual_run_takes_away_keeps_its_place) {
  save("x", kQueueOnKey);
  save("a", kQueueOnKey, 1);
  save("b", kQueueOnKey, 2);
  run("x");
  pass_until(2);
  pause();
  finish_last();
  EXPECT_EQ(preview(), (Texts{"a=1", "b=1"}));
  run("x");
  resume();
  finish_last();
  finish_last();
  EXPECT_EQ(started(), "xxab");
}

TEST_F(StartRulesTest, a_child_queues_behind_a_turn_that_a_pause_delays_even_with_forbid) {
  save("x", kQueueOnKey);
  save("a", kQueueOnKey, 1);
  save("p", "");
  save("c", "parent_job: 'p' concurrency: 'forbid' concurrency_key: 'k'");
  run("x");
  pass_until(2);
  pause();
  finish_last();
  run("p");
  finish_last();
  EXPECT_EQ(started(), "xp");
  resume();
  finish_last();
  EXPECT_EQ(started(), "xpac");
}

TEST_F(StartRulesTest, a_run_does_not_overtake_the_queue_after_the_clock_went_back) {
  save("x", kQueueOnKey);
  save("p", "");
  save("q", "");
  save("b", "parent_job: 'p' " + kQueueOnKey);
  save("c", "parent_job: 'q' " + kQueueOnKey);
  run("x");
  pass_until(20);
  run("p");
  finish_last();
  leader_.clock.wall_now = at(kStart + 10);
  run("q");
  finish_last();
  save("a", kQueueOnKey, 12);  // After c was triggered, but before b by the clock.
  pass_until(12);
  finish(0, true);
  finish_last();
  finish_last();
  EXPECT_EQ(started(), "xpqbca");
}

TEST_F(StartRulesTest, a_turn_without_a_node_does_not_delay_later_times_beyond_their_own_wait) {
  leader_.nodes.dead.insert("n2");
  save("x", kQueueOnKey);
  run("x");
  save("a", kQueueOnKey + " wait_for_node_ns: 20000000000 tags <entries <key: 'node' value: 'n2'>>",
       10, "@every 10s");
  pass_until(49);
  finish_last();
  for (std::int64_t second = 50; second < 80; ++second) {
    pass_until(second);
    ASSERT_LE(kStart + second - bench_.state("a").next().seconds(), 22) << second;
  }
}

// ---- Nodes that return later than the leader

TEST_F(StartRulesTest, a_turn_from_before_a_failover_waits_for_a_node_to_rejoin) {
  save("x", kQueueOnKey);
  run("x");
  save("a", kQueueOnKey + " tags <entries <key: 'node' value: 'n2'>>", 2);
  pass_until(5);
  leader_.nodes.dead.insert("n2");
  fail_over();
  finish_last();
  pass_until(33);
  leader_.nodes.dead.clear();
  pass_until(34);
  EXPECT_EQ(started(), "xa");
  EXPECT_EQ(bench_.state("a").error_count(), 0);
}

TEST_F(StartRulesTest, a_dependent_run_from_before_a_failover_waits_30_seconds_for_a_node) {
  save("x", "");
  save("a", "parent_job: 'x' tags <entries <key: 'node' value: 'n2'>>", 0, "");
  leader_.nodes.dead.insert("n2");
  run("x");
  pass_until(5);
  fail_over();
  finish_last();
  pass_until(34);
  EXPECT_EQ(bench_.state("a").error_count(), 0);
  pass_until(36);
  EXPECT_EQ(bench_.state("a").error_count(), 1);
}

TEST_F(StartRulesTest, a_step_of_a_catch_up_run_waits_for_a_node_to_rejoin) {
  save("x", "missed_runs <policy: LATEST window_ns: 600000000000>", 2);
  save("a", "parent_job: 'x' tags <entries <key: 'node' value: 'n2'>>", 0, "");
  leader_.nodes.dead.insert("n2");
  step_down();
  pass_until(100);
  become_leader();
  pass_until(102);
  finish_last();
  pass_until(110);
  leader_.nodes.dead.clear();
  pass_until(111);
  EXPECT_EQ(started(), "xa");
  EXPECT_EQ(bench_.state("a").error_count(), 0);
}

TEST_F(StartRulesTest, a_dependent_run_that_began_under_this_leader_does_not_wait_for_a_node) {
  save("x", "");
  save("a", "parent_job: 'x' tags <entries <key: 'node' value: 'n2'>>", 0, "");
  leader_.nodes.dead.insert("n2");
  fail_over();
  pass_until(1);
  run("x");
  finish_last();
  EXPECT_EQ(bench_.state("a").error_count(), 1);
}

// ---- Deadlines

const std::string kSkips = "missed_runs <policy: SKIP window_ns: 60000000000> ";
const std::string kDefaultWindow = "missed_runs <policy: ALL window_ns: 60000000000> ";

TEST_F(StartRulesTest, a_wait_for_a_slot_counts_only_against_a_window_that_the_user_chose) {
  apply<store::Pool>(state::Kind::SetPool, "name: 'p' max_running: 1");
  fill_pool();
  save("a", kSkips + "pool: 'p'", 1);
  save("b", kDefaultWindow + "pool: 'p'", 2);
  save("c", "pool: 'p' missed_runs <window_ns: 61000000000>", 3);
  save("d", kSkips + "pool: 'p'", 4, "@after " + format_rfc3339(at(kStart + 4)) + " <PT60S");
  pass_until(30);
  fail_over();
  EXPECT_EQ(bench_.state("d").open_groups(), 1U);
  pass_until(100);
  EXPECT_EQ(bench_.ledger("c").at(0).reason(), store::LedgerRow::OUTSIDE_WINDOW);
  EXPECT_EQ(bench_.ledger("d").at(0).outcome(), store::LedgerRow::MISSED);
  finish_last();
  finish_last();
  EXPECT_EQ(started(), "xab");
}

TEST_F(StartRulesTest, a_wait_behind_another_run_does_not_count_with_skip_or_the_default_window) {
  save("x", kQueueOnKey);
  save("a", kSkips + kQueueOnKey, 1);
  save("b", kDefaultWindow + kQueueOnKey, 2);
  run("x");
  pass_until(100);
  finish_last();
  finish_last();
  EXPECT_EQ(started(), "xab");
}

TEST_F(StartRulesTest, pauses_and_outages_during_an_excused_wait_add_up) {
  apply<store::Pool>(state::Kind::SetPool, "name: 'p' max_running: 1");
  save("x", "pool: 'p' " + kQueueOnKey);
  run("x");
  save("a", kDefaultWindow + kQueueOnKey, 1);
  save("b", kDefaultWindow + "pool: 'p'", 1);
  save("c", kDefaultWindow + "pool: 'p'", 150);
  pass_until(100);
  pause();
  pass_until(140);
  EXPECT_EQ(preview(), (Texts{"a=1", "b=1"}));
  resume();
  pass_until(200);
  apply<store::ReportOutageCommand>(state::Kind::ReportOutage, outage(170, 200));
  EXPECT_EQ(preview(), (Texts{"a=0", "b=0", "c=1"}));
  finish_last();
  pass_until(202);
  EXPECT_EQ(started(), "xc");
  EXPECT_EQ(rows(), (Texts{"1+1 outside window"}));
  EXPECT_EQ(bench_.ledger("b").at(0).reason(), store::LedgerRow::OUTSIDE_WINDOW);
}

TEST_F(StartRulesTest, a_run_that_an_outage_has_made_too_late_gives_its_place_to_a_later_time) {
  fill_pool();
  save("a", kSkips + "pool: 'p' concurrency: 'forbid'", 20, "@every 20s");
  pass_until(21);
  step_down();
  pass_until(30);
  commit<store::ReportOutageCommand>(state::Kind::ReportOutage, outage(21, 30));
  fail_over();
  pass_until(41);
  finish_last();
  EXPECT_EQ(started(), "xa");
  EXPECT_EQ(rows().at(0), "20+1 policy skip");
}

TEST_F(StartRulesTest, the_pause_of_a_pool_counts_against_skip) {
  fill_pool();
  save("a", kSkips + "pool: 'p'", 1);
  pass_until(20);
  apply<store::PausePoolCommand>(state::Kind::PausePool, "name: 'p' paused: true");
  pass_until(24);
  EXPECT_EQ(bench_.state("a").open_groups(), 1U);
  pass_until(27);
  EXPECT_EQ(rows(), (Texts{"1+1 policy skip"}));
}

TEST_F(StartRulesTest, a_run_that_waits_for_a_slot_through_a_pause_keeps_its_deadline) {
  fill_pool();
  save("a", "pool: 'p' missed_runs <window_ns: 10000000000>", 1);
  save("b", "pool: 'p' missed_runs <policy: SKIP window_ns: 60000000000>", 1);
  save("c", "pool: 'p'", 1, "@after " + format_rfc3339(at(kStart + 1)) + " <PT10S");
  save("d", "pool: 'p'", 1);
  pass_until(1);
  pause();
  finish_last();
  pass_until(20);
  EXPECT_EQ(preview(), (Texts{"d=1"}));
  resume();
  EXPECT_EQ(started(), "xd");
  EXPECT_EQ(rows(), (Texts{"1+1 outside window"}));
  EXPECT_EQ(bench_.ledger("a").at(0).outcome(), store::LedgerRow::MISSED);
  EXPECT_EQ(bench_.ledger("b").at(0).reason(), store::LedgerRow::POLICY_SKIP);
  EXPECT_EQ(bench_.state("c").last_missed().seconds(), kStart + 1);
}

TEST_F(StartRulesTest, a_queued_time_past_its_deadline_gives_its_place_to_a_later_one) {
  save("a", "concurrency: 'queue' missed_runs <window_ns: 15000000000>", 10, "@every 10s");
  pass_until(45);
  finish_last();
  EXPECT_EQ(rows(),
            (Texts{"10+1  run", "20+1 outside window", "30+1 concurrency", "40+1 queued run"}));
}

TEST_F(StartRulesTest, a_queued_time_is_missed_if_its_turn_comes_after_its_deadline) {
  save("a", "concurrency: 'queue' missed_runs <window_ns: 15000000000>", 1);
  run("a");
  pass_until(17);
  finish_last();
  EXPECT_EQ(started(), "a");
  EXPECT_EQ(rows(), (Texts{"1+1 outside window"}));
  // delete_after counts from here.
  EXPECT_EQ(bench_.ledger("a").at(0).recorded_at().seconds(), kStart + 17);
}

// ---- Pools

TEST_F(StartRulesTest, regular_runs_get_a_slot_before_a_backfill_of_any_priority) {
  save("b", "pool: 'p' priority: 900");
  backfill("b");
  save("a", "pool: 'p'", 2);
  pass_until(2);
  finish_last();
  finish_last();
  EXPECT_EQ(started(), "bab");
}

TEST_F(StartRulesTest, a_backfill_run_does_not_yield_while_a_regular_run_is_queued_behind_it) {
  fill_pool();
  save("a", "pool: 'p' concurrency: 'forbid'");
  backfill("a", "parallel: 1");
  save("b", "pool: 'p' concurrency: 'forbid'");
  pass_until(1);
  run("b");
  save("a", "pool: 'p' concurrency: 'forbid'", 2, "@every 2h");
  pass_until(2);
  fail_over();
  finish_last();
  EXPECT_EQ(started(), "xa");
}

TEST_F(StartRulesTest, an_urgent_child_gets_the_slot_of_its_parent_also_across_a_failover) {
  save("f", "pool: 'p' priority: 900");
  save("u", "pool: 'p' priority: 900 parent_job: 'f'");
  save("v", "pool: 'p' priority: 900 parent_job: 'u'");
  save("b", "pool: 'p'");
  run("f");
  run("b");
  finish_last();
  step_down();
  finish_last();
  fail_over();
  finish_last();
  EXPECT_EQ(started(), "fuvb");
}

TEST_F(StartRulesTest, waiting_runs_share_the_preferences_of_their_job) {
  model::Job job;
  job.uid = 1;
  job.prefer_tags = model::StringMap{{"zone", "a"}};
  WaitList list;
  std::vector<const WaitingJob*> shared;
  for (const std::int64_t group : {1, 2}) {
    auto row = std::make_shared<store::OpenGroup>();
    row->set_uid(job.uid);
    row->set_group(group);
    row->add_targets();
    shared.push_back(list.add({std::make_shared<const model::Job>(job), row}, Instant()).job);
  }
  EXPECT_EQ(shared[0], shared[1]);
  EXPECT_EQ(shared[0]->prefer_tags, job.prefer_tags);
}

// ---- Pipelines

TEST_F(StartRulesTest, the_steps_of_a_backfill_wait_without_writing_to_the_log) {
  save("p", "");
  save("c", "parent_job: 'p' concurrency: 'forbid'");
  backfill("p", "parallel: 3 include_dependents: true");
  pause();
  for (std::size_t number = 0; number < 3; ++number) finish(number, true);
  const std::uint64_t index = bench_.machine->applied_index();
  pass_until(5);
  EXPECT_EQ(bench_.machine->applied_index(), index);
  resume();
  const std::uint64_t running = bench_.machine->applied_index();
  EXPECT_EQ(running, index + 2);  // The resume, and one step.
  pass_until(10);
  EXPECT_EQ(bench_.machine->applied_index(), running);
  finish_last();
  finish_last();
  EXPECT_EQ(started(), "pppccc");
}

}  // namespace
}  // namespace dkron::runner
