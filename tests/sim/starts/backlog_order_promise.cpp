// After a pause or an outage, jobs that share a concurrency key start oldest scheduled time first.
//
// It compares the first time that each job launches or queues when scheduling continues. A job that
// does so only later has waited for something else, such as a node, and is left out.
#include <map>
#include <set>
#include <string>

#include "core/state/commands.h"
#include "core/state/views.h"
#include "starts/promise.h"

namespace dkron::sim {
namespace {

class BacklogOrderPromise final : public Promise {
 public:
  using Promise::Promise;

  void on_command(const raft::Command& command) override {
    if (static_cast<state::Kind>(command.kind) == state::Kind::ResumeScheduler && was_paused_)
      begin_backlog();
  }

  void before_entry(const raft::Command& first) override {
    was_paused_ = static_cast<state::Kind>(first.kind) == state::Kind::ResumeScheduler &&
                  must(state::read_scheduler(reader())).has_pause();
  }

  void on_trigger(const Trigger& trigger) override {
    if (trigger.cause != Trigger::Cause::Schedule || trigger.was_queued) return;
    if (continued_at_.is_zero()) {
      continued_at_ = trigger.now;
      leave_out_busy_catch_ups();
    }
    if (!seen_.insert(trigger.uid).second || trigger.scheduled_at > continued_at_ ||
        trigger.now < continued_at_ || trigger.now - continued_at_ > kTogether)
      return;
    if (trigger.reason == store::LedgerRow::AWAITING_NEEDS) return;  // It has not queued yet.
    const auto job = must(state::find_job(reader(), trigger.uid));
    if (job && trigger.launched_job == nullptr && is_at_active_limit(*job)) return;
    if (job && !job->concurrency_key.empty() && job->concurrency_scope != "node")
      backlog_[job->uid] = {job->concurrency_key, trigger.scheduled_at};
  }

  void on_start(const RunStart& start) override {
    const auto own = backlog_.find(start.job.uid);
    if (own == backlog_.end() || own->second.time != start.trigger.scheduled_at) return;
    for (const auto& [uid, other] : backlog_) {
      if (other.key == own->second.key && !other.started.empty() && other.time > own->second.time)
        broken(start.job, "after a pause or an outage, " + describe(start.trigger) +
                              " starts after " + other.started + ", which has the same key");
    }
    own->second.started = describe(start.trigger) + " of " + start.job.name;
  }

  void on_edit(std::uint64_t uid) override {
    seen_.insert(uid);
    backlog_.erase(uid);
  }

  void on_new_leader() override { begin_backlog(); }
  void on_restore() override { begin_backlog(); }

 private:
  static constexpr Duration kTogether = milliseconds(100);
  struct DueTime {
    std::string key;
    Instant time;
    std::string started{};  // Describes its run once that has started.
  };

  // With the policy `all`, a job waits for its own earlier run, however soon that ends.
  void leave_out_busy_catch_ups() {
    const state::OpenWork work = must(state::list_open_work(reader()));
    for (const store::OpenGroup& run : work.groups) {
      const auto job = must(state::find_job(reader(), run.uid()));
      if (job && job->missed().policy == model::MissedPolicy::All &&
          Instant::from_unix_nanos(run.group()) < continued_at_ - kTogether)
        seen_.insert(run.uid());
    }
  }

  void begin_backlog() {
    continued_at_ = {};
    seen_.clear();
    backlog_.clear();
  }

  bool was_paused_ = false;
  Instant continued_at_;  // The first launch after the pause or the outage.
  std::set<std::uint64_t> seen_;
  std::map<std::uint64_t, DueTime> backlog_;  // By job.
};

}  // namespace

std::unique_ptr<Promise> make_backlog_order_promise(const Scene& scene) {
  return std::make_unique<BacklogOrderPromise>(scene);
}

}  // namespace dkron::sim
