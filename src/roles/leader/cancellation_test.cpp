#include "roles/leader/cancellation.h"

#include <algorithm>

#include "core/runner/test_support.h"
#include "core/state/features.h"
#include "core/state/typed_rows.h"

namespace dkron::leader {
namespace {

constexpr std::uint32_t kCancelBatch = state::kRunsCanceledAtOnce;
constexpr std::uint32_t kNodesPerRun = 64;

// Every run of the job "a" has 64 targets, so that 64 runs fill one command.
class CancellationTest : public testing::Test {
 protected:
  void launch(std::uint32_t attempts) {
    if (bench_.count("j/") == 0) bench_.set_job(state::testing_support::job_named("a"));
    std::vector<std::string> nodes;
    nodes.reserve(kNodesPerRun);
    for (std::uint32_t i = 0; i < kNodesPerRun; ++i) nodes.push_back("n" + std::to_string(i));
    for (std::uint32_t i = 0; i < attempts / kNodesPerRun; ++i)
      bench_.launch("a", ++second_, nodes);
  }
  Result<std::uint32_t> cancel(const std::string& node = "") {
    store::CancelRunsCommand command;
    command.set_uid(bench_.definition("a").uid());
    command.set_node(node);
    command.set_by("ann");
    const auto propose = [this](const auto& batch, const state::OnWritten& done) {
      if (++batches_ == failing_batch_) return done(fail(ErrorCode::Unavailable, "no leader"));
      if (batches_ > 1) launch(launched_between_batches_);
      const raft::Outcome outcome = bench_.apply(state::Kind::CancelRuns, batch);
      if (outcome.code != ErrorCode::Ok) return done(fail(outcome.code, outcome.message));
      done(outcome.payload);
    };
    Result<std::uint32_t> result = fail(ErrorCode::Internal, "no response");
    cancel_in_batches({leader_.loop, leader_.workers, bench_.store, propose}, command,
                      [&result](Result<std::uint32_t> count) { result = std::move(count); });
    while (!leader_.workers.tasks.empty()) leader_.work();
    return result;
  }
  std::int64_t uncanceled() {
    const auto runs = state::list_messages<store::OpenGroup>(bench_.store.reader(), "g/");
    std::int64_t count = 0;
    for (const store::OpenGroup& run : *runs)
      count += std::ranges::count(run.targets(), "", &store::Target::canceled_by);
    return count;
  }
  void replace() {
    store::JobDefinition job = state::testing_support::job_named("a");
    job.set_concurrency("replace");
    bench_.set_job(job);
    bench_.launch("a", ++second_);
  }

  runner::testing_support::Leader leader_;
  state::testing_support::Bench& bench_ = leader_.bench;
  std::int64_t second_ = 0;
  int batches_ = 0;
  int failing_batch_ = 0;
  std::uint32_t launched_between_batches_ = 0;
};

TEST_F(CancellationTest, cancels_more_runs_than_fit_in_one_command) {
  bench_.raise_version(state::kBatchedCancelVersion);
  launch(2 * kCancelBatch + kNodesPerRun);
  EXPECT_EQ(cancel().value_or(0), 2 * kCancelBatch + kNodesPerRun);
  EXPECT_EQ(uncanceled(), 0);
}

TEST_F(CancellationTest, succeeds_when_the_last_command_is_exactly_full) {
  bench_.raise_version(state::kBatchedCancelVersion);
  launch(2 * kCancelBatch);
  EXPECT_EQ(cancel().value_or(0), 2 * kCancelBatch);
}

TEST_F(CancellationTest, ends_although_the_job_keeps_launching) {
  bench_.raise_version(state::kBatchedCancelVersion);
  launch(kCancelBatch + kNodesPerRun);
  launched_between_batches_ = kCancelBatch;
  EXPECT_EQ(cancel().value_or(0), kCancelBatch + kNodesPerRun);
  EXPECT_EQ(uncanceled(), kCancelBatch);
}

TEST_F(CancellationTest, fails_if_a_later_command_fails_and_can_be_repeated) {
  bench_.raise_version(state::kBatchedCancelVersion);
  launch(kCancelBatch + kNodesPerRun);
  failing_batch_ = 2;
  const auto result = cancel();
  ASSERT_FALSE(result);
  EXPECT_EQ(result.error().code, ErrorCode::OutcomeUnknown);
  EXPECT_EQ(result.error().message,
            "canceled 4096 runs, but could not cancel the rest: no leader; repeat the request");
  EXPECT_TRUE(cancel());
  EXPECT_EQ(uncanceled(), 0);
}

TEST_F(CancellationTest, a_replacement_cancels_all_earlier_runs) {
  bench_.raise_version(state::kBatchedCancelVersion);
  launch(kCancelBatch + kNodesPerRun);
  replace();
  EXPECT_EQ(uncanceled(), 1);
}

TEST_F(CancellationTest, a_replacement_replays_as_before_at_an_earlier_cluster_version) {
  bench_.raise_version(state::kBatchedCancelVersion - 1);
  launch(kCancelBatch + kNodesPerRun);
  replace();
  EXPECT_EQ(uncanceled(), kNodesPerRun + 1);
}

}  // namespace
}  // namespace dkron::leader
