#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>

#include "core/runner/leader_fixture.h"
#include "core/runner/node_choice.h"
#include "core/state/runs/open_run.h"

namespace dkron::runner {
namespace {

class SlotQueueTest : public testing_support::LeaderFixture {
 protected:
  SlotQueueTest() {
    store::SetClusterVersionCommand version;
    version.set_version(state::kMaxClusterVersion);
    bench_.apply(state::Kind::SetClusterVersion, version);
    set_pool("p", 1);
    fail_over();
  }
  // `meanwhile` happens after the new leader has read the open runs.
  void fail_over(const Task& meanwhile = [] {}) {
    step_down();
    become_leader({}, meanwhile);
    settle();
  }
  void set_pool(const std::string& name, std::uint32_t running, double rate = 0) {
    store::Pool pool;
    pool.set_name(name);
    pool.set_max_running(running);
    pool.set_max_starts_per_second(rate);
    pool.set_max_wait_ns(Duration(seconds(60)).count());
    bench_.apply(state::Kind::SetPool, pool);
    publish();
  }
  void save(const std::string& name, const std::string& fields = "pool: 'p'") {
    store::SetJobCommand command;
    ASSERT_TRUE(google::protobuf::TextFormat::ParseFromString("name: '" + name + "' " + fields,
                                                              command.mutable_definition()));
    if (command.definition().schedule().empty())
      command.mutable_definition()->set_schedule("@every 1h");
    model::set_time(command.mutable_now(), leader_.clock.wall());
    model::set_time(command.mutable_next(),
                    leader_.clock.wall() + (name == "a" ? seconds(1) : hours(1)));
    ASSERT_EQ(bench_.apply(state::Kind::SetJob, command).code, ErrorCode::Ok);
    settle();
  }
  void save_movable(const std::string& name, const std::string& fields) {
    save(name, "tags <entries <key: 'fleet' value: 'all:1'>> " + fields);
  }
  void run(const std::string& name, int count = 1) {
    for (; count > 0; --count) {
      store::ManualRunCommand command;
      command.set_name(name);
      command.set_group(groups_.next());
      state::add_targets(&command, {{"n1", 1}});
      command.set_has_limited_node(has_limited_node(leader_.nodes, command.targets()));
      ASSERT_EQ(bench_.apply(state::Kind::ManualRun, command).code, ErrorCode::Ok);
      publish();
    }
    settle();
  }
  // The job "b" holds the slot, and the first scheduled time of "a" waits.
  void block_a(const std::string& fields = "") {
    save("b");
    run("b");
    save("a", "pool: 'p' " + fields);
    pass_until(1);
  }
  template <class Command>
  void apply_now(state::Kind kind, Command command) {
    model::set_time(command.mutable_now(), leader_.clock.wall());
    ASSERT_EQ(bench_.apply(kind, command).code, ErrorCode::Ok);
    settle();
  }
  std::string started() const {
    std::string names;
    for (const auto& attempt : published<state::AttemptOpened>()) names += attempt.job->name;
    return names;
  }
  std::string nodes() const {
    std::string digits;
    for (const auto& attempt : leader_.nodes.dispatched) digits += attempt.node.back();
    return digits;
  }
};

TEST_F(SlotQueueTest, runs_start_by_priority_and_age_and_a_retry_waits_again) {
  save("b", "pool: 'p' retries: 1");
  save("c");
  save("d");
  save("e", "pool: 'p' priority: 1");
  for (const char* name : {"b", "d", "c", "e"}) run(name);
  pass_until(1);
  finish(0, false);
  pass_until(9);
  EXPECT_EQ(started(), "be");
  for (std::size_t i = 1; i < 4; ++i) finish(i, true);
  EXPECT_EQ(started(), "bedcb");
}

TEST_F(SlotQueueTest, a_wait_survives_a_failover_and_does_not_count_as_run_time) {
  block_a("max_run_time_ns: 5000000000");
  fail_over();
  pass_until(20);
  EXPECT_EQ(started(), "b");
  EXPECT_EQ(bench_.ledger("a").front().wait().pool(), "p");
  finish(0, true);
  EXPECT_EQ(rows(), Texts{"1+1 pool full run"});
  pass_until(24);
  EXPECT_TRUE(leader_.nodes.canceled.empty());
  pass_until(26);
  EXPECT_EQ(leader_.nodes.canceled.size(), 1U);
}

TEST_F(SlotQueueTest, max_wait_limits_a_run_whose_id_is_from_a_clock_that_was_ahead) {
  save("b");
  run("b");
  store::ManualRunCommand command;
  command.set_name("b");
  command.set_group((leader_.clock.wall() + hours(24)).unix_nanos());
  state::add_targets(&command, {{"n1", 1}});
  apply_now(state::Kind::ManualRun, command);
  pass_until(59);
  EXPECT_EQ(bench_.state("b").open_groups(), 2U);
  pass_until(62);
  EXPECT_EQ(bench_.state("b").open_groups(), 1U);
}

TEST_F(SlotQueueTest, a_result_during_a_failover_frees_its_slot) {
  block_a();
  fail_over([this] { finish(0, true); });
  EXPECT_EQ(started(), "ba");
}

TEST_F(SlotQueueTest, a_run_fails_without_a_retry_after_the_longest_wait) {
  block_a("retries: 3");
  pass_until(62);
  EXPECT_EQ(rows(), Texts{"1+1 pool full"});
  EXPECT_EQ(bench_.state("a").status(), "failed");
  EXPECT_EQ(bench_.state("a").open_groups(), 0U);
}

TEST_F(SlotQueueTest, a_pause_holds_a_scheduled_run_and_skipping_it_is_no_failure) {
  block_a();
  apply_now(state::Kind::PauseScheduler, store::PauseSchedulerCommand());
  finish(0, true);
  run("b");
  pass_until(100);
  store::ResumeSchedulerCommand resume;
  resume.set_skips_missed(true);
  apply_now(state::Kind::ResumeScheduler, resume);
  EXPECT_EQ(started(), "bb");
  EXPECT_EQ(rows(), Texts{"1+1 paused"});
  EXPECT_EQ(bench_.state("a").status(), "");
}

TEST_F(SlotQueueTest, a_waiting_run_follows_edits_and_cancellation) {
  block_a();
  save("a", "pool: 'p' disabled: true");
  EXPECT_EQ(rows(), Texts{"1+1 disabled"});
  save("c");
  run("c");
  store::CancelRunsCommand cancel;
  cancel.set_uid(bench_.state("c").uid());
  cancel.set_by("user");
  apply_now(state::Kind::CancelRuns, cancel);
  EXPECT_EQ(bench_.state("c").open_groups(), 0U);
  run("c");
  save("c", "tags <entries <key: 'node' value: 'n2'>>");
  EXPECT_EQ(nodes(), "12");
}

TEST_F(SlotQueueTest, a_run_that_a_node_reports_after_a_recovery_does_not_start_again) {
  block_a();
  store::RecallRunCommand recall;
  recall.set_uid(bench_.state("a").uid());
  recall.set_group(bench_.ledger("a").front().group());
  recall.add_attempts()->set_node("n2");
  recall.mutable_attempts(0)->set_attempt(1);
  apply_now(state::Kind::RecallRun, recall);
  EXPECT_EQ(runner_.pool_usage().at("p").running, 2U);
  finish(0, true);
  finish(1, true);
  EXPECT_EQ(nodes(), "12");
}

TEST_F(SlotQueueTest, the_run_of_a_deleted_job_keeps_its_slot) {
  block_a();
  store::DeleteJobCommand deletion;
  deletion.set_name("b");
  bench_.apply(state::Kind::DeleteJob, deletion);
  pass_until(3);
  fail_over();
  EXPECT_EQ(started(), "b");
}

TEST_F(SlotQueueTest, a_rescheduled_timer_runs_only_at_its_new_time) {
  const auto timer = [](int second) {
    return "schedule: '@at " +
           format_rfc3339(testing_support::at(testing_support::kStart + second)) + "'";
  };
  block_a(timer(1));
  save("a", "pool: 'p' " + timer(2));
  pass_until(9);
  finish(0, true);
  EXPECT_EQ(rows(), (Texts{"1+1 edited", "2+1 pool full run"}));
}

TEST_F(SlotQueueTest, waiting_runs_get_the_safeguards_of_a_new_definition) {
  block_a("schedule: '@every 1s'");
  pass_until(4);
  save(
      "a",
      "schedule: '@every 1s' concurrency: 'forbid' inputs <key: 'DIR' value <default_value: 'x'>>");
  ASSERT_EQ(started(), "ba");
  EXPECT_NE(leader_.nodes.dispatched[1].inputs, nullptr);
}

TEST_F(SlotQueueTest, a_replaced_time_that_never_started_is_missed) {
  block_a("schedule: '@every 5s' concurrency: 'replace'");
  pass_until(6);
  EXPECT_EQ(rows().front(), "1+1 superseded");
  EXPECT_TRUE(bench_.state("a").has_last_missed());
}

TEST_F(SlotQueueTest, a_run_goes_on_without_nodes_that_left_while_it_waited) {
  block_a("tags <entries <key: 'fleet' value: 'all'>>");
  leader_.nodes.dead = {"n2", "n3"};
  finish(0, true);
  finish(1, true);
  pass_until(40);
  EXPECT_EQ(bench_.state("a").status(), "success");
}

TEST_F(SlotQueueTest, each_job_of_a_line_has_its_own_wait_for_a_node) {
  block_a("on_no_node: 'wait' missed_runs <window_ns: 600000000000>");
  save("c");
  run("c");
  leader_.nodes.dead = {"n1"};
  finish(0, true);
  pass_until(40);
  EXPECT_EQ(bench_.state("c").status(), "failed");
  pass_until(500);  // The pool's max_wait is for slots.
  EXPECT_EQ(bench_.state("a").open_groups(), 1U);
  leader_.nodes.dead.clear();
  pass_until(502);
  EXPECT_EQ(started(), "ba");
}

TEST_F(SlotQueueTest, an_edit_does_not_restart_the_wait_for_a_node) {
  const std::string waits = "on_no_node: 'wait' missed_runs <window_ns: 100000000000> ";
  save("a", "pool: 'p' schedule: '@manually' " + waits);
  save("b");
  run("b");
  run("a");
  leader_.nodes.dead = {"n1"};
  finish(0, true);
  pass_until(80);
  save("a", "pool: 'p' schedule: '@manually' owner: 'ann' " + waits);
  ASSERT_EQ(bench_.state("a").open_groups(), 1U);
  pass_until(110);
  EXPECT_EQ(bench_.state("a").open_groups(), 0U);
}

TEST_F(SlotQueueTest, each_dropped_target_has_an_execution) {
  block_a("tags <entries <key: 'fleet' value: 'all'>>");
  pass_until(62);
  EXPECT_EQ(bench_.count("x/"), 3U);
}

TEST_F(SlotQueueTest, a_lowered_count_applies_to_a_waiting_run) {
  block_a("tags <entries <key: 'fleet' value: 'all'>>");
  save_movable("a", "");
  finish(1, true);
  EXPECT_EQ(started(), "ba");
  EXPECT_EQ(bench_.state("a").status(), "success");
}

TEST_F(SlotQueueTest, after_a_takeover_no_waiting_run_starts) {
  block_a();
  run("b");
  store::SchedulerState scheduler;
  const Instant now = leader_.clock.wall() + seconds(1);
  model::set_time(scheduler.mutable_takeover_at(), now);
  const auto waiting = published<state::AttemptWaiting>();
  ASSERT_EQ(waiting.size(), 3U);
  for (const state::AttemptWaiting& attempt : waiting) {
    const state::Verdict verdict =
        state::may_start({.scheduler = state::facts_of(scheduler, now)},
                         state::slot_request(*attempt.run, attempt.run->targets(0), now));
    EXPECT_EQ(verdict.action, state::Verdict::Action::Skip);
    EXPECT_EQ(verdict.reason, store::LedgerRow::FAILOVER);
  }
}

TEST_F(SlotQueueTest, the_failure_limit_skips_the_waiting_runs) {
  save("a", "pool: 'p' schedule: '@every 1s' stop_on_failure: true");
  save("b", "pool: 'p' priority: 1");
  pass_until(3);
  run("b");
  finish(0, false);
  EXPECT_EQ(bench_.state("a").open_groups(), 0U);
}

TEST_F(SlotQueueTest, a_run_stays_on_the_limited_node_that_was_drawn) {
  leader_.nodes.limit = 9;
  save_movable("b", "");
  run("b", 6);
  EXPECT_EQ(nodes(), "111111");
}

TEST_F(SlotQueueTest, starts_follow_the_rate) {
  set_pool("q", 0, 0.5);
  save("b", "pool: 'q'");
  run("b", 9);
  pass_until(5);
  EXPECT_EQ(started(), "bbb");
}

TEST_F(SlotQueueTest, pools_take_turns_on_a_full_node) {
  leader_.nodes.limit = 1;
  set_pool("p", 0);
  save("b", "pool: 'p' priority: 9");
  save("c", "");
  run("b", 9);
  run("c", 2);
  for (std::size_t i = 0; i < 5; ++i) finish(i, true);
  EXPECT_EQ(started(), "bcbcbb");
}

TEST_F(SlotQueueTest, a_preferred_node_is_filled_first_and_then_the_others) {
  leader_.nodes.limit = 2;
  save_movable("b", "placement: 'least_busy' prefer_tags <entries <key: 'node' value: 'n3'>>");
  run("b", 9);
  EXPECT_THAT(nodes(), testing::MatchesRegex("33(12|21)(12|21)"));
}

TEST_F(SlotQueueTest, a_sticky_job_moves_only_when_its_node_is_gone) {
  save_movable("b", "placement: 'sticky'");
  run("b", 3);
  leader_.nodes.dead = {leader_.nodes.dispatched[0].node};
  run("b");
  leader_.nodes.dead.clear();
  run("b", 2);
  EXPECT_NE(nodes()[0], nodes()[3]);
  EXPECT_EQ(nodes(), std::string(3, nodes()[0]) + std::string(3, nodes()[3]));
}

}  // namespace
}  // namespace dkron::runner
