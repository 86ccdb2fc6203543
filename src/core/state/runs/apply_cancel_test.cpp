#include "core/state/test_support.h"
#include "core/state/views.h"

namespace dkron::state {
namespace {

namespace keys = store::keys;
using testing_support::Bench;
using testing_support::job_named;

class ApplyCancel : public testing::Test {
 protected:
  ApplyCancel() {
    store::JobDefinition definition = job_named("a");
    definition.set_retries(3);
    uid_ = bench_.set_job(definition);
  }
  raft::Outcome cancel(std::int64_t group = 0, const std::string& node = "",
                       const std::string& by = "somebody") {
    store::CancelRunsCommand command;
    command.set_uid(uid_);
    command.set_group(group);
    command.set_node(node);
    command.set_by(by);
    return bench_.apply(Kind::CancelRuns, command);
  }
  static std::uint32_t count(const raft::Outcome& outcome) {
    store::CancelRunsAnswer answer;
    EXPECT_TRUE(answer.ParseFromString(outcome.payload));
    return answer.count();
  }
  Bench bench_;
  std::uint64_t uid_ = 0;
};

TEST_F(ApplyCancel, orders_the_end_of_what_is_open_and_lets_no_retry_follow) {
  bench_.launch("a", 10, {"n1", "n2"});
  EXPECT_EQ(count(cancel(10, "n1")), 1U);
  const auto ordered = bench_.changes_of<CancelOrdered>();
  ASSERT_EQ(ordered.size(), 1U);
  EXPECT_EQ(ordered[0].job_name, "a");
  EXPECT_EQ(ordered[0].node, "n1");
  EXPECT_EQ(ordered[0].by, "somebody");
  bench_.finish("a", 10, false, "n1");
  EXPECT_EQ(bench_.changes_of<AttemptFinished>().at(0).execution.canceled_by, "somebody");
  EXPECT_TRUE(bench_.changes_of<RetryScheduled>().empty());
  EXPECT_EQ(bench_.row<store::Execution>(keys::execution(uid_, 10, "n1", 1))->canceled_by(),
            "somebody");
  bench_.finish("a", 10, false, "n2");
  EXPECT_EQ(bench_.changes_of<RetryScheduled>().size(), 1U);
}

TEST_F(ApplyCancel, the_first_who_wants_it_is_recorded_also_when_others_follow) {
  bench_.launch("a", 10);
  cancel(10, "n1", "first");
  EXPECT_EQ(count(cancel(10, "n1", "second")), 1U);
  EXPECT_EQ(bench_.changes_of<CancelOrdered>().at(0).by, "first");
  bench_.finish("a", 10, false);
  EXPECT_EQ(bench_.changes_of<AttemptFinished>().at(0).execution.canceled_by, "first");
}

TEST_F(ApplyCancel, a_success_that_was_quicker_is_a_success) {
  bench_.launch("a", 10);
  EXPECT_EQ(count(cancel()), 1U);
  bench_.finish("a", 10, true);
  EXPECT_EQ(bench_.changes_of<AttemptFinished>().at(0).execution.canceled_by, "");
  EXPECT_EQ(bench_.state("a").status(), "success");
}

TEST_F(ApplyCancel, ends_a_run_that_waits_for_its_retry) {
  bench_.launch("a", 10);
  bench_.finish("a", 10, false);
  EXPECT_EQ(bench_.state("a").open_groups(), 1U);
  EXPECT_EQ(count(cancel(10)), 1U);
  const auto told = bench_.changes_of<AttemptFinished>();
  ASSERT_EQ(told.size(), 1U);
  EXPECT_TRUE(told[0].was_told && told[0].run_complete && !told[0].has_retry);
  EXPECT_EQ(told[0].execution.canceled_by, "somebody");
  EXPECT_EQ(bench_.row<store::Execution>(keys::execution(uid_, 10, "n1", 1))->canceled_by(),
            "somebody");
  EXPECT_EQ(bench_.state("a").open_groups(), 0U);
  EXPECT_EQ(bench_.state("a").status(), "failed");
  EXPECT_EQ(cancel(10).code, ErrorCode::Conflict);
}

TEST_F(ApplyCancel, ends_a_run_that_waits_for_its_retry_also_when_its_record_was_deleted) {
  bench_.launch("a", 10);
  bench_.finish("a", 10, false);
  store::DeleteExecutionsCommand all;
  all.set_name("a");
  bench_.apply(Kind::DeleteExecutions, all);
  cancel(10);
  const auto told = bench_.changes_of<AttemptFinished>();
  ASSERT_EQ(told.size(), 1U);
  EXPECT_EQ(told[0].execution.group, 10);
  EXPECT_EQ(bench_.count(keys::executions_of(uid_)), 0U);
}

TEST_F(ApplyCancel, a_replaced_run_says_nothing_about_the_job) {
  store::JobDefinition definition = job_named("a");
  definition.set_concurrency("replace");
  bench_.set_job(definition);
  bench_.launch("a", 10);
  bench_.launch("a", 20);
  EXPECT_EQ(bench_.changes_of<CancelOrdered>().size(), 1U);
  bench_.finish("a", 20, true);
  bench_.finish("a", 10, false);
  EXPECT_EQ(bench_.state("a").status(), "success");
  EXPECT_EQ(bench_.state("a").error_count(), 1);
}

TEST_F(ApplyCancel, without_a_group_means_all_runs_of_the_job) {
  for (const std::int64_t group : {10, 20, 30}) bench_.launch("a", group);
  EXPECT_EQ(count(cancel()), 3U);
  EXPECT_EQ(bench_.changes_of<CancelOrdered>().size(), 3U);
}

}  // namespace
}  // namespace dkron::state
