// A queued run is never overtaken (docs/concurrency.md).
//
//   - With `queue`, a job's later scheduled time never starts before an earlier one.
//   - Among jobs that share a key with the scope `cluster`, no scheduled or dependent run starts
//     before a run that was already queued when it was triggered or queued itself.
//
// A run counts as queued until it is launched, also after its turn has come. It has been overtaken
// only if it starts in the end, and if its job was not edited meanwhile. A time that waits for
// max_active_runs lets other jobs pass, because the pipeline run that it waits for may need the
// key.
#include <map>
#include <string>
#include <tuple>

#include "core/state/views.h"
#include "starts/promise.h"

namespace dkron::sim {
namespace {

class OrderPromise final : public Promise {
 public:
  using Promise::Promise;

  void before_entry(const raft::Command& /*first*/) override {
    for (auto& [id, queued] : queue_) queued.lets_pass |= is_at_active_limit(queued.job);
  }

  void on_trigger(const Trigger& trigger) override {
    if (trigger.reason == store::LedgerRow::QUEUED) return enqueue(trigger);
    Trigger first = trigger;
    if (const auto queued = queue_.find(id_of(trigger));
        trigger.was_queued && queued != queue_.end()) {
      first = queued->second.trigger;
      first.triggered_at = first.position;
      if (trigger.launched_job != nullptr && !queued->second.overtaker.empty())
        overtaken_[trigger.group] = queued->second.overtaker;
      queue_.erase(queued);
    } else if (trigger.was_queued) {
      return;  // Its place in the queue is unknown after an edit.
    }
    if (trigger.launched_job != nullptr && !queue_.empty()) launched_[trigger.group] = first;
  }

  void on_start(const RunStart& start) override {
    const Trigger& trigger = start.trigger;
    if (const auto overtaker = overtaken_.find(trigger.group); overtaker != overtaken_.end())
      broken(start.job, describe(trigger) + " was overtaken by " + overtaker->second);
    const auto launched = launched_.extract(trigger.group);
    if (launched.empty()) return;
    for (auto& [id, queued] : queue_) {
      if (must_wait_for(queued, launched.mapped(), *trigger.launched_job))
        queued.overtaker = describe(trigger) + " of " + start.job.name;
    }
  }

  void on_edit(std::uint64_t uid) override {
    std::erase_if(queue_, [uid](const auto& queued) { return queued.second.job.uid == uid; });
  }

  void on_restore() override {
    queue_.clear();
    launched_.clear();
  }

 private:
  using QueueId = std::tuple<std::uint64_t, Instant, std::uint64_t, std::int64_t>;
  struct Queued {
    Trigger trigger;  // The one that first queued it.
    model::Job job;
    std::string overtaker{};
    bool lets_pass = false;
  };

  static QueueId id_of(const Trigger& trigger) {
    return {trigger.uid, trigger.scheduled_at, trigger.root.uid(), trigger.root.group()};
  }

  // Whether the run of `job` that `later` asked for has to let the queued run go first.
  static bool must_wait_for(const Queued& queued, const Trigger& later, const model::Job& job) {
    const Trigger& earlier = queued.trigger;
    const bool is_scheduled = later.cause == Trigger::Cause::Schedule;
    if (!is_scheduled && later.cause != Trigger::Cause::Parent) return false;
    if (later.triggered_at <= earlier.position) return false;
    // A scheduled run was triggered at its scheduled time, however late its launch is.
    const bool has_time = earlier.cause == Trigger::Cause::Schedule;
    if (is_scheduled && later.scheduled_at < (has_time ? earlier.scheduled_at : earlier.now))
      return false;
    if (job.uid == queued.job.uid && job.concurrency == "queue" && is_scheduled && has_time)
      return true;
    if (queued.lets_pass) return false;
    return !job.concurrency_key.empty() && job.concurrency_key == queued.job.concurrency_key &&
           job.concurrency_scope != "node" && queued.job.concurrency_scope != "node";
  }

  // A run that is queued again when its turn comes keeps its place.
  void enqueue(const Trigger& trigger) {
    if (trigger.was_queued) return;
    if (auto job = must(state::find_job(reader(), trigger.uid)))
      queue_.insert_or_assign(id_of(trigger), Queued{trigger, *job, "", is_at_active_limit(*job)});
  }

  std::map<QueueId, Queued> queue_;
  // Both by group, for runs that are launched and have not started.
  std::map<std::int64_t, Trigger> launched_;
  std::map<std::int64_t, std::string> overtaken_;
};

}  // namespace

std::unique_ptr<Promise> make_order_promise(const Scene& scene) {
  return std::make_unique<OrderPromise>(scene);
}

}  // namespace dkron::sim
