#include <gtest/gtest.h>

#include "core/state/test_support.h"
#include "starts/promise.h"

namespace dkron::sim {
namespace {

using state::testing_support::at;
using state::testing_support::kStart;

// The queued time 0 of a job with the default window is missed.
class MissedQueuedTime : public testing::Test {
 protected:
  MissedQueuedTime() {
    bench_.raise_version(state::kMaxClusterVersion);
    store::JobDefinition job = state::testing_support::job_named("a");
    job.mutable_missed_runs()->set_window_ns(Duration(seconds(60)).count());
    miss_.uid = bench_.set_job(job);
  }
  void pause(std::int64_t since, std::int64_t until) {
    bench_.pause(since);
    bench_.resume(until);
  }

  state::testing_support::Bench bench_;
  const Scene scene_{bench_.store.reader(), 1, hours(1)};
  const std::unique_ptr<Promise> promise_ = make_deadline_promise(scene_);
  Trigger miss_{
      .scheduled_at = at(kStart), .was_queued = true, .reason = store::LedgerRow::OUTSIDE_WINDOW};
};

TEST_F(MissedQueuedTime, is_explained_by_pauses_that_a_clock_step_has_put_out_of_order) {
  pause(50, 60);
  pause(10, 80);
  EXPECT_EXIT(
      {
        promise_->on_trigger(miss_);
        std::_Exit(0);
      },
      testing::ExitedWithCode(0), "");
}

TEST_F(MissedQueuedTime, is_a_fault_if_an_overlap_of_pauses_would_have_to_count_twice) {
  pause(20, 60);
  pause(10, 65);
  EXPECT_EXIT(promise_->on_trigger(miss_), testing::ExitedWithCode(1),
              "is missed only because it has waited");
}

}  // namespace
}  // namespace dkron::sim
