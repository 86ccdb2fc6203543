#include "core/state/runs/node_reports.h"

#include "core/state/test_support.h"

namespace dkron::state::testing_support {
namespace {

using ReportedCause = model::RunOrigin::Cause;

class NodeReports : public testing::Test {
 protected:
  NodeReports() {
    bench_.raise_version(9);
    auto parent = job_named("parent");
    parent.set_concurrency("forbid");
    bench_.set_job(parent);
    auto child = job_named("child", "parent");
    child.set_retries(1);
    bench_.set_job(child);
  }

  ErrorCode recall(const std::string& job, std::int64_t group, ReportedCause cause,
                   std::uint32_t attempt = 1) {
    store::RecallRunCommand command;
    command.set_uid(bench_.definition(job).uid());
    command.set_group(group);
    command.set_cause(static_cast<std::uint32_t>(cause));
    model::set_time(command.mutable_now(), at(kStart));
    if (job == "parent") model::set_time(command.mutable_scheduled_at(), at(kStart + group));
    command.add_attempts()->set_node("n1");
    command.mutable_attempts(0)->set_attempt(attempt);
    return bench_.apply(Kind::RecallRun, command).code;
  }
  bool launches_child_of(std::int64_t group) {
    store::DependentRunCommand command;
    command.set_name("child");
    command.set_parent_uid(1);
    command.set_parent_group(group);
    command.set_group(group + 100);
    command.add_targets("n1");
    model::set_time(command.mutable_now(), at(kStart));
    bench_.apply(Kind::DependentRun, command);
    return !bench_.changes_of<AttemptOpened>().empty();
  }
  void lose(const std::string& node = "n1") {
    auto done = bench_.done_of("parent", 10, false, node);
    done.set_lost(true);
    bench_.apply(Kind::Done, done);
  }
  bool reopen(const std::string& node = "n1") {
    bench_.apply(Kind::ReopenRuns, *plan_reopening(bench_.store.reader(), node, {{1, 10, 1}}));
    return !bench_.changes_of<AttemptOpened>().empty();
  }

  Bench bench_;
};

TEST_F(NodeReports, a_recalled_time_is_not_launched_again) {
  recall("parent", 10, ReportedCause::Schedule);
  bench_.finish("parent", 10, true);
  EXPECT_EQ(bench_.launch("parent", 10).reason(), store::LedgerRow::RESTORED);
  EXPECT_TRUE(bench_.launch("parent", 11).launched());
}

TEST_F(NodeReports, a_child_run_from_an_older_node_stands_for_one_earlier_trigger) {
  recall("child", 15, ReportedCause::Unknown);
  for (const std::int64_t group : {10, 11, 20}) {
    bench_.launch("parent", group);
    bench_.finish("parent", group, true);
  }
  EXPECT_TRUE(launches_child_of(20));
  EXPECT_FALSE(launches_child_of(10));
  EXPECT_TRUE(launches_child_of(11));
}

TEST_F(NodeReports, a_retry_from_an_older_node_is_not_repeated) {
  bench_.launch("child", 10, {"n2"});
  recall("child", 10, ReportedCause::Unknown, 2);
  bench_.finish("child", 10, false, "n1", 2);
  EXPECT_EQ(bench_.state("child").open_groups(), 0U);
  EXPECT_EQ(bench_.state("child").execution_count(), 2U);
}

TEST_F(NodeReports, a_recalled_run_is_not_retried_without_its_inputs) {
  recall("child", 10, ReportedCause::ManualWithInputs);
  bench_.finish("child", 10, false);
  EXPECT_EQ(bench_.state("child").status(), "failed");
}

TEST_F(NodeReports, a_recalled_backfill_run_triggers_no_child) {
  recall("parent", 10, ReportedCause::Backfill);
  bench_.finish("parent", 10, true);
  EXPECT_FALSE(launches_child_of(10));
}

TEST_F(NodeReports, a_run_whose_executions_were_deleted_is_not_recalled) {
  bench_.launch("parent", 10);
  bench_.finish("parent", 10, true);
  store::DeleteExecutionsCommand deletion;
  deletion.set_name("parent");
  bench_.apply(Kind::DeleteExecutions, deletion);
  EXPECT_EQ(recall("parent", 10, ReportedCause::Schedule), ErrorCode::Conflict);
}

TEST_F(NodeReports, a_reopened_run_holds_its_slot_and_is_counted_once) {
  bench_.launch("parent", 10);
  for (int losses = 0; losses < 2; ++losses) {
    lose();
    ASSERT_TRUE(reopen());
  }
  EXPECT_EQ(bench_.launch("parent", 11).reason(), store::LedgerRow::CONCURRENCY);
  EXPECT_EQ(bench_.set_drained("n1", true).active_runs(), 1U);
  bench_.finish("parent", 10, true);
  const auto state = bench_.state("parent");
  EXPECT_EQ(std::tuple(state.status(), state.success_count(), state.error_count()),
            std::tuple("success", 1, 0));
  EXPECT_FALSE(launches_child_of(10));
  ASSERT_EQ(bench_.ledger("child").size(), 2U);
  EXPECT_EQ(bench_.ledger("child")[0].reason(), store::LedgerRow::PARENT_LOST);
  EXPECT_EQ(bench_.ledger("child")[1].reason(), store::LedgerRow::BLOCKED);
}

TEST_F(NodeReports, children_follow_if_the_node_returns_before_the_run_has_ended_elsewhere) {
  bench_.launch("parent", 10, {"n1", "n2"});
  lose();
  ASSERT_TRUE(reopen());
  for (const char* node : {"n2", "n1"}) bench_.finish("parent", 10, true, node);
  EXPECT_TRUE(launches_child_of(10));
  EXPECT_TRUE(bench_.ledger("child").empty());
}

TEST_F(NodeReports, a_canceled_run_is_not_reopened) {
  bench_.launch("parent", 10);
  store::CancelRunsCommand cancel;
  cancel.set_uid(1);
  cancel.set_by("user");
  bench_.apply(Kind::CancelRuns, cancel);
  lose();
  EXPECT_FALSE(reopen());
}

}  // namespace
}  // namespace dkron::state::testing_support
