#include "core/state/test_support.h"

#include <algorithm>
#include <tuple>

#include "core/state/views.h"

namespace dkron::state {
namespace {

namespace keys = store::keys;
using testing_support::at;
using testing_support::Bench;
using testing_support::job_named;
using testing_support::kStart;

TEST(ApplyDone, a_result_becomes_an_execution_with_output_counters_and_statistics) {
  Bench bench;
  const auto uid = bench.set_job(job_named("a"));
  bench.launch("a", 10);
  bench.finish("a", 10, true);
  const auto row = bench.row<store::Execution>(keys::execution(uid, 10, "n1", 1));
  ASSERT_TRUE(row);
  EXPECT_TRUE(row->success());
  EXPECT_EQ(model::get_time(row->scheduled_at()), at(kStart + 10));
  EXPECT_EQ(bench.store.rows().at(keys::output(uid, 10, "n1", 1)), "output");
  const auto state = bench.state("a");
  EXPECT_EQ(state.success_count(), 1);
  EXPECT_EQ(state.status(), "success");
  EXPECT_EQ(state.open_groups(), 0U);
  EXPECT_EQ(state.execution_count(), 1U);
  EXPECT_EQ(model::get_time(state.last_success()), at(kStart + 11));
  EXPECT_EQ(bench.row<store::DailyStatistics>(keys::statistics(at(kStart + 11)))->success_count(),
            1U);
  EXPECT_EQ(bench.count(keys::groups_of(uid)), 0U);
  const auto finished = bench.changes_of<AttemptFinished>();
  ASSERT_EQ(finished.size(), 1U);
  EXPECT_TRUE(finished[0].run_complete);
}

TEST(ApplyDone, the_same_result_again_changes_nothing) {
  Bench bench;
  bench.set_job(job_named("a"));
  bench.launch("a", 10);
  bench.finish("a", 10, true);
  const auto before = bench.dump();
  bench.finish("a", 10, true);
  bench.finish("a", 10, false);
  bench.finish("a", 999, true);
  EXPECT_EQ(bench.dump(), before);
}

TEST(ApplyDone, the_status_is_decided_when_the_last_target_is_final) {
  for (const auto& [first, second, status] : std::vector<std::tuple<bool, bool, std::string>>{
           {true, true, "success"}, {true, false, "partially_failed"}, {false, false, "failed"}}) {
    Bench bench;
    bench.set_job(job_named("a"));
    bench.launch("a", 10, {"n1", "n2"});
    bench.finish("a", 10, first, "n1");
    EXPECT_EQ(bench.state("a").status(), "");
    EXPECT_EQ(bench.state("a").open_groups(), 1U);
    bench.finish("a", 10, second, "n2");
    EXPECT_EQ(bench.state("a").status(), status);
  }
}

TEST(ApplyDone, a_retry_moves_to_the_first_other_node_that_has_no_part_of_the_run) {
  Bench bench;
  auto job = job_named("a");
  job.set_retries(1);
  const auto uid = bench.set_job(job);
  bench.launch("a", 10, {"n0", "n1"});
  EXPECT_EQ(bench.changes_of<AttemptOpened>().at(1).origin.target_number, 2U);
  bench.finish("a", 10, false, "n1");
  store::RetryCommand retry;
  retry.set_uid(uid);
  retry.set_group(10);
  retry.set_node("n1");
  retry.set_attempt(2);
  for (const char* other : {"n0", "n3", "n4"}) retry.add_others(other);
  for (const std::uint64_t journal : {2, 3, 4}) retry.add_other_journals(journal);
  EXPECT_EQ(bench.apply(Kind::Retry, retry).code, ErrorCode::Ok);
  const auto opened = bench.changes_of<AttemptOpened>();
  ASSERT_EQ(opened.size(), 1U);
  EXPECT_EQ(opened[0].node, "n3");
  EXPECT_EQ(opened[0].journal, 3U);
  EXPECT_EQ(opened[0].origin.target_number, 2U);
  bench.finish("a", 10, true, "n3", 2);
  bench.finish("a", 10, true, "n0");
  EXPECT_EQ(bench.state("a").status(), "success");
  EXPECT_EQ(bench.state("a").open_groups(), 0U);
}

TEST(ApplyDone, an_attempt_that_its_node_never_got_moves_without_a_trace) {
  Bench bench;
  const auto uid = bench.set_job(job_named("a"));
  bench.launch("a", 10, {"n1", "n2"});
  store::RetryCommand move;
  move.set_uid(uid);
  move.set_group(10);
  move.set_node("n1");
  move.set_attempt(1);
  move.set_is_move(true);
  move.add_others("n2");
  move.add_other_journals(2);
  EXPECT_EQ(bench.apply(Kind::Retry, move).code, ErrorCode::Conflict) << "n2 has its own part";
  move.add_others("n3");
  move.add_other_journals(3);
  EXPECT_EQ(bench.apply(Kind::Retry, move).code, ErrorCode::Ok);
  ASSERT_EQ(bench.changes_of<AttemptMoved>().size(), 1U);
  ASSERT_EQ(bench.changes_of<AttemptOpened>().size(), 1U);
  EXPECT_EQ(bench.changes_of<AttemptOpened>()[0].node, "n3");
  EXPECT_EQ(bench.changes_of<AttemptOpened>()[0].attempt, 1U);
  EXPECT_EQ(bench.apply(Kind::Retry, move).code, ErrorCode::Conflict) << "it is moved already";
  bench.finish("a", 10, true, "n2");
  bench.finish("a", 10, true, "n3");
  EXPECT_EQ(bench.state("a").status(), "success");
  EXPECT_EQ(bench.state("a").success_count(), 2);
}

TEST(ApplyDone, attempts_of_two_targets_never_share_a_number_on_one_node) {
  Bench bench;
  auto job = job_named("a");
  job.set_retries(2);
  const auto uid = bench.set_job(job);
  bench.launch("a", 10, {"n1", "n2"});
  store::RetryCommand retry;
  retry.set_uid(uid);
  retry.set_group(10);
  retry.add_other_journals(0);
  const auto move = [&](const std::string& from, std::uint32_t attempt, const std::string& to) {
    bench.finish("a", 10, false, from, attempt - 1);
    retry.set_node(from);
    retry.set_attempt(attempt);
    retry.clear_others();
    retry.add_others(to);
    EXPECT_EQ(bench.apply(Kind::Retry, retry).code, ErrorCode::Ok);
    return bench.changes_of<AttemptOpened>().at(0).attempt;
  };
  EXPECT_EQ(move("n1", 2, "n3"), 2U);
  EXPECT_EQ(move("n3", 3, "n1"), 3U);
  EXPECT_EQ(move("n2", 2, "n3"), 3U);  // The second attempt there was the other target's,
  EXPECT_EQ(move("n3", 4, "n2"), 4U);  // and is no retry of this one.
}

TEST(ApplyDone, a_child_without_target_leaves_a_failed_execution) {
  Bench bench;
  const auto parent = bench.set_job(job_named("p"));
  const auto child = bench.set_job(job_named("c", "p"));
  bench.launch("p", 10);
  bench.finish("p", 10, true);
  store::DependentRunCommand command;
  command.set_name("c");
  command.set_parent_uid(parent);
  command.set_parent_group(10);
  command.set_group(11);
  model::set_time(command.mutable_now(), at(kStart + 20));
  EXPECT_EQ(bench.apply(Kind::DependentRun, command).code, ErrorCode::Ok);
  EXPECT_EQ(bench.state("c").status(), "failed");
  EXPECT_EQ(bench.store.rows().at(keys::output(child, 11, "", 1)),
            "no target nodes found to run job c");
}

TEST(ApplyDone, a_failure_with_retries_left_waits_and_is_started_again_once) {
  Bench bench;
  auto job = job_named("a");
  job.set_retries(1);
  const auto uid = bench.set_job(job);
  bench.launch("a", 10);
  auto failure = bench.done_of("a", 10, false);
  failure.set_retry_delay_ns(5'000'000'000);
  bench.apply(Kind::Done, failure);
  const auto scheduled = bench.changes_of<RetryScheduled>();
  ASSERT_EQ(scheduled.size(), 1U);
  EXPECT_EQ(scheduled[0].attempt, 2U);
  EXPECT_EQ(scheduled[0].due, at(kStart + 16));
  EXPECT_FALSE(bench.changes_of<AttemptFinished>().at(0).run_complete);
  EXPECT_EQ(bench.state("a").status(), "");
  EXPECT_EQ(bench.state("a").open_groups(), 1U);

  store::RetryCommand retry;
  retry.set_uid(uid);
  retry.set_group(10);
  retry.set_node("n1");
  retry.set_attempt(3);
  EXPECT_EQ(bench.apply(Kind::Retry, retry).code, ErrorCode::Conflict);
  retry.set_attempt(2);
  retry.set_journal(12);
  EXPECT_EQ(bench.apply(Kind::Retry, retry).code, ErrorCode::Ok);
  const auto opened = bench.changes_of<AttemptOpened>();
  ASSERT_EQ(opened.size(), 1U);
  EXPECT_EQ(opened[0].journal, 12U);  // As the node has it now, not at the launch.
  EXPECT_EQ(opened[0].attempt, 2U);
  EXPECT_EQ(opened[0].fence, bench.machine->applied_index());
  EXPECT_EQ(bench.apply(Kind::Retry, retry).code, ErrorCode::Conflict);
  // The first attempt's result, sent again, is not the second one's.
  bench.finish("a", 10, false, "n1", 1);
  EXPECT_EQ(bench.state("a").open_groups(), 1U);

  bench.finish("a", 10, true, "n1", 2);
  EXPECT_EQ(bench.state("a").status(), "success");
  EXPECT_EQ(bench.state("a").error_count(), 1);
  EXPECT_EQ(bench.state("a").success_count(), 1);
  EXPECT_EQ(bench.apply(Kind::Retry, retry).code, ErrorCode::NotFound);
}

TEST(ApplyDone, the_last_failure_ends_the_run) {
  Bench bench;
  auto job = job_named("a");
  job.set_retries(1);
  bench.set_job(job);
  bench.launch("a", 10);
  bench.finish("a", 10, false);
  store::RetryCommand retry;
  retry.set_uid(1);
  retry.set_group(10);
  retry.set_node("n1");
  retry.set_attempt(2);
  bench.apply(Kind::Retry, retry);
  bench.finish("a", 10, false, "n1", 2);
  EXPECT_EQ(bench.state("a").status(), "failed");
  EXPECT_EQ(bench.state("a").open_groups(), 0U);
}

TEST(ApplyDone, a_late_result_replaces_what_was_given_up_as_lost) {
  Bench bench;
  const auto uid = bench.set_job(job_named("a"));
  bench.launch("a", 10);
  auto lost = bench.done_of("a", 10, false);
  lost.set_lost(true);
  lost.set_output("node lost during execution");
  bench.apply(Kind::Done, lost);
  EXPECT_EQ(bench.state("a").error_count(), 1);
  bench.apply(Kind::Done, lost);
  EXPECT_EQ(bench.state("a").error_count(), 1);

  bench.finish("a", 10, true);
  const auto row = bench.row<store::Execution>(keys::execution(uid, 10, "n1", 1));
  EXPECT_TRUE(row->success());
  EXPECT_FALSE(row->lost());
  EXPECT_EQ(model::get_time(row->scheduled_at()), at(kStart + 10));
  EXPECT_EQ(bench.store.rows().at(keys::output(uid, 10, "n1", 1)), "output");
  EXPECT_EQ(bench.state("a").error_count(), 0);
  EXPECT_EQ(bench.state("a").success_count(), 1);
  EXPECT_EQ(bench.state("a").execution_count(), 1U);
  const auto day = bench.row<store::DailyStatistics>(keys::statistics(at(kStart)));
  EXPECT_EQ(day->failed_count(), 0U);
  EXPECT_EQ(day->success_count(), 1U);
}

store::DoneCommand lost_of(const Bench& bench, std::int64_t group, const std::string& node = "n1") {
  auto lost = bench.done_of("a", group, false, node);
  lost.set_lost(true);
  return lost;
}

TEST(ApplyDone, a_late_result_is_told_and_corrects_the_status_that_its_run_decided) {
  Bench bench;
  bench.set_job(job_named("a"));
  bench.set_job(job_named("c", "a"));
  bench.launch("a", 10, {"n1", "n2"});
  bench.finish("a", 10, true, "n2");
  bench.apply(Kind::Done, lost_of(bench, 10));
  EXPECT_EQ(bench.state("a").status(), "partially_failed");
  bench.finish("a", 10, true);
  EXPECT_EQ(bench.state("a").status(), "success");
  const auto told = bench.changes_of<AttemptFinished>();
  ASSERT_EQ(told.size(), 1U);
  EXPECT_TRUE(told[0].was_told);
  EXPECT_TRUE(told[0].run_complete);
  EXPECT_TRUE(told[0].execution.success);
  EXPECT_FALSE(told[0].execution.lost);
  EXPECT_EQ(bench.count("f/"), 0U);  // What follows from a run is decided once.
  bench.finish("a", 10, true);
  EXPECT_TRUE(bench.changes_of<AttemptFinished>().empty());
}

TEST(ApplyDone, a_late_failure_is_told_and_leaves_the_status) {
  Bench bench;
  bench.set_job(job_named("a"));
  bench.launch("a", 10);
  bench.apply(Kind::Done, lost_of(bench, 10));
  bench.finish("a", 10, false);
  EXPECT_EQ(bench.state("a").status(), "failed");
  EXPECT_EQ(bench.state("a").error_count(), 1);
  ASSERT_EQ(bench.changes_of<AttemptFinished>().size(), 1U);
  EXPECT_TRUE(bench.changes_of<AttemptFinished>()[0].was_told);
}

TEST(ApplyDone, a_late_result_leaves_the_status_of_a_newer_run) {
  Bench bench;
  bench.set_job(job_named("a"));
  bench.launch("a", 10);
  bench.apply(Kind::Done, lost_of(bench, 10));
  bench.launch("a", 11);
  bench.finish("a", 11, false);
  bench.finish("a", 10, true);
  EXPECT_EQ(bench.state("a").status(), "failed");
  EXPECT_EQ(bench.state("a").success_count(), 1);
}

TEST(ApplyDone, a_late_success_counts_for_its_run_while_that_is_open) {
  Bench bench;
  bench.set_job(job_named("a"));
  bench.set_job(job_named("c", "a"));
  bench.launch("a", 10, {"n1", "n2"});
  bench.apply(Kind::Done, lost_of(bench, 10));
  bench.finish("a", 10, true);
  ASSERT_EQ(bench.changes_of<AttemptFinished>().size(), 1U);
  EXPECT_FALSE(bench.changes_of<AttemptFinished>()[0].run_complete);
  bench.finish("a", 10, true, "n2");
  EXPECT_EQ(bench.state("a").status(), "success");
  EXPECT_EQ(bench.count("f/"), 1U);
}

TEST(ApplyDone, a_late_success_takes_the_place_of_the_retry_that_waits) {
  Bench bench;
  auto job = job_named("a");
  job.set_retries(1);
  const auto uid = bench.set_job(job);
  bench.launch("a", 10);
  bench.apply(Kind::Done, lost_of(bench, 10));
  EXPECT_EQ(bench.state("a").open_groups(), 1U);
  bench.finish("a", 10, true);
  EXPECT_EQ(bench.state("a").status(), "success");
  EXPECT_EQ(bench.state("a").open_groups(), 0U);
  store::RetryCommand retry;
  retry.set_uid(uid);
  retry.set_group(10);
  retry.set_node("n1");
  retry.set_attempt(2);
  EXPECT_EQ(bench.apply(Kind::Retry, retry).code, ErrorCode::NotFound);
}

TEST(ApplyDone, a_late_success_does_not_end_the_attempt_that_followed) {
  Bench bench;
  auto job = job_named("a");
  job.set_retries(1);
  const auto uid = bench.set_job(job);
  bench.launch("a", 10);
  bench.apply(Kind::Done, lost_of(bench, 10));
  store::RetryCommand retry;
  retry.set_uid(uid);
  retry.set_group(10);
  retry.set_node("n1");
  retry.set_attempt(2);
  EXPECT_EQ(bench.apply(Kind::Retry, retry).code, ErrorCode::Ok);
  bench.finish("a", 10, true);
  EXPECT_EQ(bench.state("a").open_groups(), 1U);
  bench.finish("a", 10, false, "n1", 2);
  EXPECT_EQ(bench.state("a").status(), "failed");
}

TEST(ApplyDone, an_ephemeral_job_goes_with_its_first_success) {
  Bench bench;
  auto job = job_named("a");
  job.set_ephemeral(true);
  bench.set_job(job);
  bench.launch("a", 10);
  bench.launch("a", 11);
  bench.finish("a", 10, false);
  bench.launch("a", 12);
  bench.finish("a", 11, true);
  EXPECT_EQ(bench.count("j/"), 1U);  // Another run is still under way.
  bench.finish("a", 12, true);
  EXPECT_EQ(bench.count("j/"), 0U);
  EXPECT_EQ(bench.count("x/") + bench.count("o/") + bench.count("l/") + bench.count("s/"), 0U);
  EXPECT_EQ(bench.changes_of<JobDeleted>().size(), 1U);
}

TEST(ApplyDone, an_ephemeral_job_with_children_stays) {
  Bench bench;
  auto job = job_named("a");
  job.set_ephemeral(true);
  bench.set_job(job);
  bench.set_job(job_named("c", "a"));
  bench.launch("a", 10);
  bench.finish("a", 10, true);
  EXPECT_EQ(bench.count("j/"), 2U);
  EXPECT_EQ(bench.count("f/"), 1U);
}

TEST(ApplyDone, statistics_of_more_than_400_days_go_when_a_new_day_begins) {
  Bench bench;
  bench.set_job(job_named("a"));
  const std::int64_t day = std::int64_t{24} * 3600;
  const auto finish_on = [&](std::int64_t which, std::int64_t leader_day) {
    bench.launch("a", which * day);
    auto done = bench.done_of("a", which * day, true);
    model::set_time(done.mutable_now(), at(kStart + leader_day * day));
    EXPECT_EQ(bench.apply(Kind::Done, done).code, ErrorCode::Ok);
  };
  finish_on(1, 1);
  finish_on(400, 400);
  EXPECT_EQ(bench.count("d/"), 2U);
  finish_on(402, 402);
  EXPECT_EQ(bench.count("d/"), 2U);
  // A node whose clock is years ahead does not wipe out the history.
  finish_on(40'000, 403);
  EXPECT_EQ(bench.count("d/"), 3U);
}

TEST(ApplyDone, children_run_behind_the_end_that_they_wait_for) {
  Bench bench;
  bench.set_job(job_named("a"));
  for (const char* end : {"", "failure", "always"}) {
    store::JobDefinition child = job_named(std::string("child") + end, "a");
    child.set_on_parent(end);
    bench.set_job(child);
  }
  const auto children = [&bench](std::int64_t second, bool success) {
    bench.launch("a", second);
    bench.finish("a", second, success);
    std::vector<std::string> names;
    for (const auto& change : bench.changes_of<FollowUpOpened>())
      names.assign(change.follow_up.children().begin(), change.follow_up.children().end());
    return names;
  };
  EXPECT_EQ(children(10, true), (std::vector<std::string>{"child", "childalways"}));
  EXPECT_EQ(children(20, false), (std::vector<std::string>{"childfailure", "childalways"}));
}

TEST(ApplyDone, the_first_success_behind_a_failure_is_a_recovery) {
  Bench bench;
  bench.set_job(job_named("a"));
  std::vector<bool> recoveries;
  for (const bool success : {true, false, false, true, true}) {
    const auto group = static_cast<std::int64_t>(recoveries.size()) + 1;
    bench.launch("a", group);
    bench.finish("a", group, success);
    recoveries.push_back(bench.changes_of<AttemptFinished>().at(0).is_recovery);
  }
  EXPECT_EQ(recoveries, (std::vector<bool>{false, false, false, true, false}));
}

TEST(ApplyDone, that_a_run_takes_too_long_is_told_once) {
  Bench bench;
  store::TooLongCommand command;
  command.set_uid(bench.set_job(job_named("a")));
  command.set_group(1);
  command.set_node("n1");
  EXPECT_EQ(bench.apply(Kind::TooLong, command).code, ErrorCode::NotFound);
  bench.launch("a", 1);
  EXPECT_EQ(bench.apply(Kind::TooLong, command).code, ErrorCode::Ok);
  ASSERT_EQ(bench.changes_of<RunTooLong>().size(), 1U);
  EXPECT_EQ(bench.changes_of<RunTooLong>()[0].execution.group, 1);
  EXPECT_EQ(bench.apply(Kind::TooLong, command).code, ErrorCode::Conflict);
  EXPECT_TRUE(bench.changes_of<RunTooLong>().empty());
}

TEST(ApplyDone, a_retry_follows_only_the_ends_that_the_job_names) {
  Bench bench;
  store::JobDefinition definition = job_named("a");
  definition.set_retries(1);
  definition.add_retry_on("75");
  definition.set_retry_node("other");
  bench.set_job(definition);
  for (const int code : {74, 75}) {
    bench.launch("a", code);
    auto done = bench.done_of("a", code, false);
    done.set_exit_code(code);
    bench.apply(Kind::Done, done);
    const auto retries = bench.changes_of<RetryScheduled>();
    EXPECT_EQ(retries.size(), code == 75 ? 1U : 0U);
    EXPECT_EQ(bench.state("a").open_groups(), retries.size());
    for (const RetryScheduled& retry : retries) EXPECT_TRUE(retry.elsewhere);
  }
}

class Queued : public testing::Test {
 protected:
  Queued() {
    definition_.set_concurrency("queue");
    bench_.set_job(definition_);
    bench_.launch("a", 10);
    bench_.launch("a", 20);
  }
  // What the leader does when the run before has ended.
  void start_queued() {
    store::DependentRunCommand command;
    store::FollowUp turn;
    turn.ParseFromString(bench_.store.rows().lower_bound("f/")->second);
    command.set_name("a");
    command.set_parent_uid(turn.uid());
    command.set_parent_group(turn.group());
    command.set_group(25);
    command.add_targets("n1");
    model::set_time(command.mutable_now(), at(kStart + 25));
    EXPECT_EQ(bench_.apply(Kind::DependentRun, command).code, ErrorCode::Ok);
  }
  store::JobDefinition definition_ = job_named("a");
  Bench bench_;
};

TEST_F(Queued, an_instant_gets_the_run_that_it_waited_for) {
  bench_.finish("a", 10, true);
  start_queued();
  const auto opened = bench_.changes_of<AttemptOpened>();
  ASSERT_EQ(opened.size(), 1U);
  EXPECT_EQ(opened[0].scheduled_at, at(kStart + 20));
  const store::LedgerRow row = bench_.ledger("a").at(0);
  EXPECT_EQ(row.outcome(), store::LedgerRow::LATE);
  EXPECT_EQ(row.reason(), store::LedgerRow::QUEUED);
  EXPECT_EQ(row.group(), 25);
}

TEST_F(Queued, an_instant_whose_job_was_disabled_meanwhile_says_so) {
  store::SetJobCommand command;
  *command.mutable_definition() = definition_;
  command.mutable_definition()->set_disabled(true);
  model::set_time(command.mutable_now(), at(kStart + 20));
  bench_.apply(Kind::SetJob, command);
  bench_.finish("a", 10, true);
  start_queued();
  EXPECT_TRUE(bench_.changes_of<AttemptOpened>().empty());
  const store::LedgerRow row = bench_.ledger("a").at(0);
  EXPECT_EQ(row.outcome(), store::LedgerRow::SKIPPED);
  EXPECT_EQ(row.reason(), store::LedgerRow::DISABLED);
}

TEST_F(Queued, an_instant_that_a_newer_run_overtook_goes_on_waiting) {
  bench_.finish("a", 10, true);
  bench_.launch("a", 22);
  start_queued();
  EXPECT_TRUE(bench_.state("a").is_queued());
  EXPECT_EQ(model::get_time(bench_.state("a").queued_instant()), at(kStart + 20));
}

TEST(ApplyDone, a_queued_run_begins_when_the_slot_is_free) {
  Bench bench;
  store::JobDefinition definition = job_named("a");
  definition.set_concurrency("queue");
  bench.set_job(definition);
  EXPECT_TRUE(bench.launch("a", 10).launched());
  EXPECT_EQ(bench.launch("a", 20).reason(), store::LedgerRow::QUEUED);
  EXPECT_EQ(bench.launch("a", 30).reason(), store::LedgerRow::CONCURRENCY);
  bench.finish("a", 10, false);
  const auto opened = bench.changes_of<FollowUpOpened>();
  ASSERT_EQ(opened.size(), 1U);
  EXPECT_EQ(opened[0].follow_up.children(0), "a");
  EXPECT_EQ(bench.launch("a", 40).launched(), true);
}

}  // namespace
}  // namespace dkron::state
