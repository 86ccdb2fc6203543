// Every record of a run shows the same outcome, also after late results.
#include "core/state/runs/run_outcome.h"

#include "core/state/history/run_search.h"
#include "core/state/pipelines/pipeline_rows.h"
#include "core/state/runs/late_fixture.h"
#include "core/state/runs/run_history.h"

namespace dkron::state::testing_support {
namespace {

class RunOutcome : public LateFixture {
 protected:
  void define(std::uint32_t retries, const std::string& placement = "") {
    store::JobDefinition job = job_named("a");
    job.set_retries(retries);
    job.set_placement(placement);
    bench_.set_job(job);
    bench_.set_job(job_named("child", "a"));
  }

  // Compares the executions, the run index and the pipeline step, and then the job's status.
  void expect_outcome(std::string_view outcome, std::string_view status) {
    EXPECT_EQ(list_runs(reader(), uid()).value().at(0).result(), outcome);
    RunQuery query{at(kStart + 1'000)};
    query.filter = [this](const store::RunSummary& run) { return run.uid() == uid(); };
    EXPECT_EQ(result_name(search_runs(reader(), query).value().runs.at(0).outcome()), outcome);
    store::Root root;
    root.set_uid(uid());
    root.set_group(group_);
    const auto step = read_message<store::PipelineStep>(reader(), step_key(root, "a")).value();
    EXPECT_EQ(result_name(step.outcome()), outcome);
    EXPECT_EQ(bench_.state("a").status(), status);
  }
};

TEST_F(RunOutcome, a_late_success_counts_if_its_retry_got_no_slot) {
  define(1, "sticky");
  launch(1);
  give_slot();
  end(End::Lost);
  retry();
  drop(2);
  expect_outcome("failed", "failed");
  end(End::Success);
  expect_outcome("success", "success");
  EXPECT_EQ(bench_.ledger("child").at(0).reason(), store::LedgerRow::PARENT_LOST);
}

TEST_F(RunOutcome, a_late_success_counts_once_its_lost_retry_is_known_not_to_have_started) {
  define(1);
  launch(1);
  end(End::Lost);
  retry();
  end(End::Lost, "n1", 2);
  end(End::Success);
  expect_outcome("failed", "failed");
  end(End::NeverStarted, "n1", 2);
  expect_outcome("success", "success");
}

TEST_F(RunOutcome, a_late_success_ends_the_run_if_the_open_retry_never_starts) {
  define(5);
  launch(1);
  end(End::Lost);
  retry();
  end(End::Success);
  end(End::NeverStarted, "n1", 2);
  expect_outcome("success", "success");
  EXPECT_EQ(bench_.count("f/"), 1U) << "the child is triggered";
}

TEST_F(RunOutcome, a_late_success_replaces_a_third_attempt_that_is_pending) {
  define(5);
  launch(1);
  end(End::Lost);
  retry();
  end(End::NeverStarted, "n1", 2);
  end(End::Success);
  expect_outcome("success", "success");
}

TEST_F(RunOutcome, a_retry_that_ran_has_the_last_word) {
  define(1);
  launch(1);
  end(End::Lost);
  retry();
  end(End::Failure, "n1", 2);
  end(End::Success);
  expect_outcome("failed", "failed");
}

TEST_F(RunOutcome, a_late_success_after_a_successful_retry_skips_no_child) {
  define(1);
  launch(1);
  end(End::Lost);
  retry();
  end(End::Success, "n1", 2);
  end(End::Success);
  expect_outcome("success", "success");
  EXPECT_THAT(bench_.ledger("child"), testing::IsEmpty());
}

TEST_F(RunOutcome, a_canceled_run_stays_canceled_after_a_late_success_on_one_node) {
  define(0);
  launch(1, {"n1", "n2"});
  cancel();
  end(End::Lost, "n1");
  end(End::Failure, "n2");
  expect_outcome("cancelled", "failed");
  end(End::Success, "n1");
  expect_outcome("cancelled", "partially_failed");
}

TEST_F(RunOutcome, a_cancellation_that_came_too_late_does_not_count) {
  define(0);
  launch(1, {"n1", "n2"});
  cancel("n1");
  end(End::Success, "n1");
  end(End::Failure, "n2");
  expect_outcome("partially_failed", "partially_failed");
}

TEST_F(RunOutcome, a_cancellation_by_the_node_counts) {
  define(0);
  launch(1);
  store::DoneCommand done = bench_.done_of("a", 1, false);
  done.set_group(group_);
  done.set_canceled_by("max_run_time of 1s");
  bench_.apply(Kind::Done, done);
  expect_outcome("cancelled", "failed");
}

// The run on n1 has failed, and the job's next time has been due for a minute when the run ends.
class FailureLimit : public LateFixture {
 protected:
  void launch_on_two_nodes(const std::string& placement) {
    store::JobDefinition job = job_named("a");
    job.set_stop_on_failure(true);
    job.set_retries(1);
    job.set_placement(placement);
    bench_.set_job(job);
    launch(1, {"n1", "n2"});
    if (!placement.empty()) give_slot();
    end(End::Failure);
    retry();
    if (!placement.empty()) return drop(2);
    end(End::Failure, "n1", 2);
  }
  void expect_outcome_of_due_time() {
    EXPECT_TRUE(bench_.definition("a").disabled());
    const store::LedgerRow newest = bench_.ledger("a").front();
    EXPECT_EQ(newest.reason(), store::LedgerRow::EDITED);
    EXPECT_EQ(model::get_time(newest.last()), at(kStart + kEnd));
  }

  static constexpr std::int64_t kEnd = 100'060;
};

TEST_F(FailureLimit, records_the_due_times_if_a_late_success_ends_the_run) {
  launch_on_two_nodes("");
  end(End::Lost, "n2");
  now_ = kEnd - 1;  // The fixture commits a result a second later.
  end(End::Success, "n2");
  expect_outcome_of_due_time();
}

TEST_F(FailureLimit, records_the_due_times_if_the_run_ends_without_its_other_node) {
  launch_on_two_nodes("sticky");
  store::EndWaitCommand command;
  command.set_uid(uid());
  command.set_group(group_);
  command.set_node("n2");
  command.set_attempt(1);
  command.set_job_revision(bench_.definition("a").revision());
  command.set_reason(store::LedgerRow::NO_TARGET);
  model::set_time(command.mutable_now(), at(kStart + kEnd));
  ASSERT_EQ(bench_.apply(Kind::EndWait, command).code, ErrorCode::Ok);
  expect_outcome_of_due_time();
}

}  // namespace
}  // namespace dkron::state::testing_support
