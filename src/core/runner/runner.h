// Runner: what happens to a run after its launch was committed; the leader only.
//
// Lives on Changes: an opened attempt is handed to its node, a waiting retry gets its turn, the
// children of a finished run are started. Everything that is still to do stands in the replicated
// state, so a new leader's take_over() goes on where the old one stopped; nothing here is worth
// keeping. Main loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/runner/due/needs_watch.h"
#include "core/runner/engine/term.h"
#include "core/runner/services.h"
#include "core/runner/slots/slot_queue.h"
#include "core/runner/time_limits.h"
#include "core/runner/triggers.h"
#include "core/state/views.h"

namespace dkron::runner {

class Runner {
 public:
  static constexpr Duration kAgain = seconds(1);  // Pause after a proposal that did not go through.
  static constexpr std::size_t kPageRuns = 512;   // Taken over at a time.

  // Without `keys`, nothing launches scheduled times, so no turn has to wait for one.
  Runner(Services services, GroupIds& groups, KeyPlanner* keys = nullptr);

  // From now on Changes are acted on; those of before are told by take_over().
  void start();
  // Goes on with `work`. Jobs are read on the workers, in pages; `done` is called when every run of
  // it was handed to its node, or with the error that came in between: then take over anew, since
  // doing a part twice is harmless. After stop() the rest is left out, but `done` is still called.
  using OnTakenOver = std::function<void(const Result<void>&)>;
  void take_over(state::OpenWork work, OnTakenOver done);
  void stop();
  // Starts no retry, dependent job or queued run for this long: a node may report that it ran them.
  void await_reports(Duration timeout) {
    reports_awaited_until_ = services_.clock.steady() + timeout;
  }
  // The attempt never came to its node, which is gone: another one that matches takes it. `stays`
  // is called, maybe at once, when it is certain that none does.
  void move(const state::AttemptOpened& attempt, Task stays);

  void on_change(const state::AttemptOpened& change);
  void on_change(const state::CancelOrdered& change);
  void on_change(const state::RetryScheduled& change);
  void on_change(const state::FollowUpOpened& change);
  void on_change(const state::PipelineChanged& change);
  void on_change(const state::AttemptFinished& change);
  void on_change(const state::AttemptMoved& change);
  void on_change(const state::DeletedRunChanged& change);
  void on_change(const state::SchedulerChanged& change);
  void on_change(const state::AttemptWaiting& change);
  void on_change(const state::WaitEnded& change);
  void on_change(const state::NeedsAwaited& change);
  void on_change(const state::PoolChanged& change) { update_slots(change); }
  void on_change(const state::ClusterVersionRaised& change) { update_slots(change); }
  void on_change(const state::JobChanged& change);
  void on_change(const state::JobDeleted& change);

  std::map<std::string, state::PoolUsage> pool_usage() const;

 private:
  struct Retry {
    std::uint64_t uid = 0;
    std::int64_t group = 0;
    std::string node;
    std::uint32_t attempt = 0;
    bool elsewhere = false;
  };
  bool awaits_reports() const { return services_.clock.steady() < reports_awaited_until_; }
  bool are_retries_paused() const;
  template <class Kind>
  void update_slots(const Kind& change) {
    if (slots_ != nullptr) slots_->on_change(change);
  }
  void dispatch(const state::AttemptOpened& attempt);
  void dispatch(const store::DeletedRun& run);
  void begin_limits(const model::Job& job, const TimeLimits::Key& run, Instant since);
  store::RetryCommand retry_command(const Retry& retry,
                                    const std::vector<state::RunTarget>& others) const;
  void arm_retries();
  void propose_due_retries();
  void propose_retry(const Retry& retry);
  void propose_retry(const Retry& retry, const std::vector<state::RunTarget>& others);
  void propose_retry_later(const Retry& retry);
  struct TakeOver;
  void take_over_page(const std::shared_ptr<TakeOver>& take_over);
  void end_take_over(const Result<void>& result);
  void reopen(const store::OpenGroup& group, const std::shared_ptr<const model::Job>& job,
              const state::JobFacts& facts);

  Services services_;
  GroupIds& groups_;
  KeyPlanner* const keys_;
  Term term_{services_};
  OnTakenOver on_taken_over_;         // Null unless a takeover is in progress.
  std::unique_ptr<SlotQueue> slots_;  // These three are null unless it is running.
  std::unique_ptr<Triggers> triggers_;
  std::unique_ptr<NeedsWatch> needs_;
  TimeLimits allowed_times_;   // Behind which runs are ended,
  TimeLimits expected_times_;  // and told.
  // Attempts that are already past their max_run_time. They must not start, so they are dispatched
  // only once their cancellation is committed.
  std::map<TimeLimits::Key, state::AttemptOpened> past_limit_;
  std::multimap<Duration, Retry>
      retries_;  // By monotonic time: steps of the wall clock delay none.
  store::SchedulerState pauses_;
  Duration reports_awaited_until_{0};  // Steady time.
};

}  // namespace dkron::runner
