#include <gmock/gmock.h>

#include "core/state/cluster/run_reports.h"
#include "core/state/invariants.h"
#include "core/state/jobs/rules.h"
#include "core/state/pipelines/resume_plan.h"
#include "core/state/pools/pools.h"
#include "core/state/reports/undecided.h"
#include "core/state/runs/ledger_notes.h"
#include "core/state/test_support.h"
#include "core/state/views.h"
#include "storage/store/generations.h"
#include "storage/store/row_bytes.h"

namespace dkron::state {
namespace {

using testing_support::at;
using testing_support::job_named;
using testing_support::kStart;

// A test prepares a cluster on the bench, and upload() moves it to a store with generations.
class RestoredObjects : public testing::Test {
 protected:
  void start(ClusterVersion version = kPartialRestoreVersion) {
    bench_.raise_version(version);
    bench_.set_job(job_named("a"));
    bench_.launch("a", 1);
    bench_.finish("a", 1, true);
  }
  void save() {
    for (const auto& [key, value] : bench_.store.rows()) {
      if (is_archived(key)) store::append_row(page_.mutable_rows(), key, value);
    }
  }
  void hold(const std::string& reason) {
    store::HoldJobCommand command;
    command.set_name("a");
    command.mutable_hold()->set_reason(reason);
    bench_.apply(Kind::HoldJob, command);
  }
  void erase(const std::string& name) {
    store::DeleteJobCommand command;
    command.set_name(name);
    ASSERT_EQ(bench_.apply(Kind::DeleteJob, command).code, ErrorCode::Ok);
  }
  void upload() {
    store_ = store::with_generations(std::make_unique<store::MemoryStore>()).value();
    for (const auto& [key, value] : bench_.store.rows()) store_->batch().put(key, value);
    ASSERT_TRUE(store_->commit());
    bench_.machine = Machine::open(*store_, [](const Changes&, std::uint64_t) {}).value();
    store::BeginRestoreCommand command;
    command.set_id(7);
    page_.set_id(7);
    page_.set_page(1);
    bench_.apply(Kind::BeginRestore, command);
    ASSERT_EQ(bench_.apply(Kind::RestoreRows, page_).code, ErrorCode::Ok);
  }
  void restore_all() {
    upload();
    store::FinishRestoreCommand command;
    command.set_id(7);
    command.set_pages(1);
    ASSERT_EQ(bench_.apply(Kind::FinishRestore, command).code, ErrorCode::Ok);
  }
  Result<store::RestoreObjectsCommand> prepare(const std::vector<std::string>& jobs,
                                               bool replaces) {
    store::RestoreObjectsCommand command;
    command.set_id(7);
    command.mutable_jobs()->Assign(jobs.begin(), jobs.end());
    command.set_replaces(replaces);
    DK_TRY(prepare_restore_objects({store_->reader(), at(kStart + 100), TimeZone::utc(), "ann"},
                                   &command));
    return command;
  }
  ErrorCode restore(const std::vector<std::string>& jobs, bool replaces = true) {
    const auto command = prepare(jobs, replaces);
    if (!command) return command.error().code;
    const ErrorCode code = bench_.apply(Kind::RestoreObjects, *command).code;
    EXPECT_THAT(check_invariants(store_->reader()).value(), testing::IsEmpty());
    return code;
  }
  FoundJob job() const { return find_job_rows(store_->reader(), "a")->value_or(FoundJob()); }

  std::unique_ptr<store::Store> store_;
  testing_support::Bench bench_;
  store::RestoreRowsCommand page_;
};

TEST_F(RestoredObjects, a_whole_restore_keeps_current_holds_by_name_and_pool_pauses) {
  start();
  store::Pool pool;
  pool.set_name("db");
  pool.set_max_running(1);
  bench_.apply(Kind::SetPool, pool);
  hold("old");
  save();
  erase("a");
  bench_.set_job(job_named("a"));
  hold("new");
  pool.mutable_pause();
  bench_.apply(Kind::SetPool, pool);
  restore_all();
  EXPECT_EQ(job().state.hold().reason(), "new");
  EXPECT_TRUE(find_pool(store_->reader(), "db")->value().has_pause());
}

TEST_F(RestoredObjects, a_whole_restore_of_an_earlier_version_replays_as_it_did) {
  start(kKeptHoldsVersion - 1);
  save();
  hold("new");
  restore_all();
  EXPECT_FALSE(job().state.has_hold());
}

TEST_F(RestoredObjects, an_unfinished_pipeline_run_returns_with_steps_that_may_have_run) {
  start();
  bench_.set_job(job_named("b", "a"));
  bench_.launch("a", 2);
  save();
  erase("b");
  erase("a");
  upload();
  ASSERT_EQ(restore({"a", "b"}), ErrorCode::Ok);
  EXPECT_EQ(job().state.pipelines().failed_step(), "a");
  EXPECT_EQ(job().state.pipelines().active(), 0U);
  const store::Reader& reader = store_->reader();
  const auto run = list_messages<store::PipelineRun>(reader, "y/p/")->at(0);
  EXPECT_THAT(plan_resume(reader, run, at(kStart))->uncertain, testing::ElementsAre("a"));
  ResumeRequest mark;
  mark.set_marked_step("a");
  EXPECT_THAT(plan_resume(reader, run, at(kStart), mark)->uncertain, testing::ElementsAre("b"));
}

TEST_F(RestoredObjects, a_deleted_job_returns_with_its_history_and_repeats_no_time) {
  start();
  bench_.launch("a", 2);
  hold("migration");
  save();
  erase("a");
  upload();
  for (int request = 0; request < 2; ++request) {
    ASSERT_EQ(restore({"a"}), ErrorCode::Ok);
    const store::JobState state = job().state;
    EXPECT_EQ(state.uid(), 2U);
    EXPECT_EQ(state.hold().reason(), "migration");
    EXPECT_EQ(state.execution_count(), 2U);
    EXPECT_EQ(state.open_groups(), 0U);
    EXPECT_EQ(model::get_time(state.next()), at(kStart + 101));
    const auto gap = find_outcome(store_->reader(), 2, at(kStart + 50))->value();
    EXPECT_EQ(gap.reason(), store::LedgerRow::RESTORED);
    EXPECT_EQ(gap.count(), 98U);
  }
}

TEST_F(RestoredObjects, no_run_report_covers_the_time_before_a_job_returned) {
  start(kMaxClusterVersion);
  save();
  erase("a");
  store::RunReports reports;
  reports.set_is_complete(true);
  reports.set_covers_from_ns(1);
  bench_.store.batch().put(kRunReportsKey, reports.SerializeAsString());
  ASSERT_TRUE(bench_.store.commit());
  upload();
  ASSERT_EQ(restore({"a"}), ErrorCode::Ok);
  EXPECT_EQ(find_reports_start(store_->reader(), job().state.uid()).value(), at(kStart + 100));
}

TEST_F(RestoredObjects, a_time_that_a_faster_clock_launched_is_not_repeated) {
  start();
  save();
  bench_.launch("a", 103);
  erase("a");
  upload();
  ASSERT_EQ(restore({"a"}), ErrorCode::Ok);
  EXPECT_EQ(model::get_time(job().state.next()), at(kStart + 104));
}

TEST_F(RestoredObjects, an_existing_job_keeps_its_runs_and_its_hold) {
  start();
  hold("old");
  save();
  erase("a");
  auto edited = job_named("a");
  edited.set_retries(3);
  bench_.set_job(edited);
  bench_.launch("a", 50);
  hold("new");
  upload();
  ASSERT_EQ(restore({"a"}, false), ErrorCode::Ok);
  EXPECT_EQ(job().definition.retries(), 3U);
  ASSERT_EQ(restore({"a"}), ErrorCode::Ok);
  EXPECT_EQ(job().definition.retries(), 0U);
  EXPECT_EQ(job().state.hold().reason(), "new");
  EXPECT_EQ(job().state.open_groups(), 1U);
  EXPECT_EQ(job().state.execution_count(), 1U);
}

TEST_F(RestoredObjects, a_request_restores_all_of_its_jobs_or_none) {
  start();
  bench_.set_job(job_named("b", "a"));
  bench_.set_job(job_named("c", "b"));
  save();
  for (const char* name : {"c", "b", "a"}) erase(name);
  upload();
  EXPECT_EQ(restore({"a", "c"}), ErrorCode::NotFound);
  EXPECT_EQ(restore({"a", "typo"}), ErrorCode::NotFound);
  EXPECT_EQ(restore({"a", "a"}), ErrorCode::InvalidArgument);
  EXPECT_EQ(restore({}), ErrorCode::InvalidArgument);
  EXPECT_EQ(job().state.uid(), 0U);
  const auto overtaken = prepare({"a"}, false).value();
  EXPECT_EQ(restore({"a", "b"}), ErrorCode::Ok);
  EXPECT_EQ(bench_.apply(Kind::RestoreObjects, overtaken).code, ErrorCode::Conflict);
}

TEST_F(RestoredObjects, a_time_that_was_queued_in_the_snapshot_is_undecided) {
  start();
  store::JobDefinition job = job_named("q");
  job.set_concurrency("queue");
  bench_.set_job(job);
  bench_.launch("q", 2);
  bench_.launch("q", 3);
  save();
  restore_all();
  const model::Job restored = require_job(store_->reader(), "q").value();
  EXPECT_THAT(
      list_undecided(store_->reader(), restored, Instant(), at(kStart + 100), TimeZone::utc())
          .value(),
      testing::Not(testing::IsEmpty()));
}

}  // namespace
}  // namespace dkron::state
