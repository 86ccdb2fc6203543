#include <string>

#include "core/state/test_support.h"
#include "core/state/views.h"

namespace dkron::state {
namespace {

class OutlivingRuns : public ::testing::Test {
 protected:
  OutlivingRuns() { bench.raise_version(4); }

  void save(const std::string& name, const std::string& concurrency, const std::string& key = "") {
    store::JobDefinition job = testing_support::job_named(name);
    job.set_concurrency(concurrency);
    job.set_concurrency_key(key);
    bench.set_job(job);
  }
  // Deletes the job while a run is open, and returns the end of that run.
  store::DoneCommand delete_while_running(const std::string& name) {
    EXPECT_TRUE(bench.launch(name, 1).launched());
    store::DoneCommand done = bench.done_of(name, 1, true);
    store::DeleteJobCommand command;
    command.set_name(name);
    EXPECT_EQ(bench.apply(Kind::DeleteJob, command).code, ErrorCode::Ok);
    return done;
  }
  store::JobDefinition run_ephemeral_job() {
    store::JobDefinition job = testing_support::job_named("a");
    job.set_ephemeral(true);
    bench.set_job(job);
    bench.launch("a", 1);
    return job;
  }

  testing_support::Bench bench;
};

TEST_F(OutlivingRuns, KeepANewJobOfTheSameNameFromOverlapping) {
  save("a", "allow");
  const store::DoneCommand done = delete_while_running("a");
  EXPECT_EQ(list_open_work(bench.store.reader())->deleted_runs.list_size(), 1);
  save("a", "forbid");
  EXPECT_EQ(bench.launch("a", 2).reason(), store::LedgerRow::CONCURRENCY);
  EXPECT_EQ(bench.ledger("a").at(0).blocked_by(), 1);

  bench.apply(Kind::Done, done);
  EXPECT_EQ(bench.count("m/deleted-runs/"), 0U);
  EXPECT_EQ(bench.state("a").success_count(), 0);
  EXPECT_TRUE(bench.launch("a", 3).launched());
}

TEST_F(OutlivingRuns, HoldTheirConcurrencyKeyAndThenReleaseTheQueue) {
  save("a", "forbid", "db");
  save("b", "queue", "db");
  const store::DoneCommand done = delete_while_running("a");
  EXPECT_EQ(bench.launch("b", 2).reason(), store::LedgerRow::QUEUED);
  bench.apply(Kind::Done, done);
  ASSERT_EQ(bench.changes_of<FollowUpOpened>().size(), 1U);
  EXPECT_EQ(bench.changes_of<FollowUpOpened>()[0].follow_up.job_name(), "b");
}

TEST_F(OutlivingRuns, DoNotHoldUpTheQueueOfAKeyThatTheyNeverHad) {
  bench.raise_version(kMaxClusterVersion);
  save("a", "allow");
  delete_while_running("a");
  for (const char* name : {"a", "b", "c"}) save(name, "queue", "db");
  ASSERT_TRUE(bench.launch("b", 2).launched());
  ASSERT_EQ(bench.launch("a", 3).reason(), store::LedgerRow::QUEUED);
  ASSERT_EQ(bench.launch("c", 4).reason(), store::LedgerRow::QUEUED);
  bench.finish("b", 2, true);
  ASSERT_EQ(bench.changes_of<FollowUpOpened>().size(), 1U);
  EXPECT_EQ(bench.changes_of<FollowUpOpened>()[0].follow_up.job_name(), "c");
}

TEST_F(OutlivingRuns, AreCanceledByANewJobThatReplaces) {
  save("a", "replace");
  const store::DoneCommand done = delete_while_running("a");
  save("a", "replace");
  EXPECT_TRUE(bench.launch("a", 2).launched());
  ASSERT_EQ(bench.changes_of<CancelOrdered>().size(), 1U);
  EXPECT_EQ(bench.changes_of<CancelOrdered>()[0].uid, done.uid());
}

TEST_F(OutlivingRuns, DoNotDeleteAnEphemeralJobThatWasEdited) {
  store::JobDefinition job = run_ephemeral_job();
  job.set_schedule("@at 2035-01-01T00:00:00Z");
  bench.set_job(job);
  bench.finish("a", 1, true);
  ASSERT_EQ(bench.count("j/"), 1U);
  bench.launch("a", 2);
  bench.finish("a", 2, true);
  EXPECT_EQ(bench.count("j/"), 0U);
}

TEST_F(OutlivingRuns, AreNotRetriedWithTheNewDefinitionOfAnEphemeralJob) {
  store::JobDefinition job = run_ephemeral_job();
  job.set_retries(1);
  bench.set_job(job);
  bench.finish("a", 1, false);
  EXPECT_TRUE(bench.changes_of<RetryScheduled>().empty());
  EXPECT_EQ(bench.state("a").status(), "failed");
}

TEST_F(OutlivingRuns, DeleteAnEphemeralJobThatWasSavedUnchanged) {
  bench.set_job(run_ephemeral_job());
  bench.finish("a", 1, true);
  EXPECT_EQ(bench.count("j/"), 0U);
}

}  // namespace
}  // namespace dkron::state
