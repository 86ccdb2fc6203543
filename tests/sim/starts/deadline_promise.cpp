// A job's own deadline applies wherever its run has waited (docs/missed-runs.md).
//
// A scheduled run of a job that sets `missed_runs` or uses `@after` never starts later than that
// deadline, counted from its scheduled time. A job with `needs` gets its max_wait on top. Other
// jobs have no deadline. With `skip` or the default window, a run that waits for a slot or behind
// another run is missed only because of a pause. These simulations record no outages.
#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include "core/state/pools/pools.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "starts/node_wait.h"
#include "starts/paused_time.h"
#include "starts/promise.h"

namespace dkron::sim {
namespace {

constexpr Duration kShortestDeadline = seconds(5);
// A launch that was planned before an edit can be committed this long after it.
constexpr Duration kLongestLaunchDelay = seconds(30);

std::optional<Duration> find_deadline(const model::Job& job) {
  Duration deadline = kShortestDeadline;
  if (job.schedule.starts_with("@after")) {
    deadline = must(model::parse_schedule(job, TimeZone::utc())).grace();
  } else if (!job.missed_runs) {
    return std::nullopt;
  } else if (job.missed_runs->policy != model::MissedPolicy::Skip) {
    deadline = std::max(deadline, job.missed_runs->window);
  }
  Duration wait{0};
  for (const model::Need& need : job.needs) wait = std::max(wait, max_wait_for(need, job));
  if (promised_node_wait(job) == Duration(0)) return deadline + wait;
  return std::max(deadline, promised_node_wait(job) + kShortestDeadline) + wait;
}

bool has_excused_waits(const model::Job& job) {
  return job.missed_runs && !job.schedule.starts_with("@after") &&
         (job.missed_runs->policy == model::MissedPolicy::Skip ||
          job.missed_runs->window == seconds(60));
}

class DeadlinePromise final : public Promise {
 public:
  using Promise::Promise;

  void on_start(const RunStart& start) override {
    if (start.trigger.cause != Trigger::Cause::Schedule) return;
    const bool has_waited = start.has_waited_for_slot || start.trigger.was_queued;
    const Duration edited_at = std::max(restored_at_, edited_at_[start.job.uid]);
    if (!has_waited && scene().elapsed - edited_at < kLongestLaunchDelay) return;
    const Instant time = start.trigger.scheduled_at;
    const Duration delay = has_waited && has_excused_waits(start.job)
                               ? paused_between(time, start.now)
                               : start.now - time;
    const std::optional<Duration> deadline = find_deadline(start.job);
    if (!deadline || delay <= *deadline) return;
    broken(start.job, describe(start.trigger) + " starts " + format_duration(delay) + " late" +
                          (start.has_waited_for_slot ? " after waiting for a slot" : "") +
                          ", but its deadline is " + format_duration(*deadline));
  }

  void on_trigger(const Trigger& trigger) override {
    if (trigger.was_queued) check_miss(trigger.uid, trigger.reason, trigger.scheduled_at);
  }

  void on_changes(const state::Changes& changes) override {
    std::set<std::uint64_t> waited;
    for (const state::Change& change : changes) {
      const auto* edit = std::get_if<state::JobChanged>(&change);
      if (edit != nullptr && edit->definition_changed) on_edit(edit->summary.uid);
    }
    for (const state::Change& change : changes) {
      if (const auto* ended = std::get_if<state::WaitEnded>(&change)) waited.insert(ended->uid);
      const auto* skipped = std::get_if<state::InstantsSkipped>(&change);
      if (skipped != nullptr && waited.contains(skipped->uid) && has_waited_for_slot(*skipped))
        check_miss(skipped->uid, skipped->reason, skipped->first);
    }
  }

  void on_edit(std::uint64_t uid) override { edited_at_[uid] = scene().elapsed; }
  void on_restore() override { restored_at_ = scene().elapsed; }

 private:
  Duration paused_between(Instant since, Instant until) const {
    return paused_time(must(state::read_scheduler(reader())), since, until);
  }

  bool has_waited_for_slot(const state::InstantsSkipped& skipped) const {
    const auto row = must(state::find_outcome(reader(), skipped.uid, skipped.first));
    return row && row->has_wait();
  }

  void check_miss(std::uint64_t uid, store::LedgerRow::Reason reason, Instant time) {
    const auto job = must(state::find_job(reader(), uid));
    if (!job || !has_excused_waits(*job) || scene().elapsed == edited_at_[uid] ||
        (reason != store::LedgerRow::POLICY_SKIP && reason != store::LedgerRow::OUTSIDE_WINDOW))
      return;
    for (const store::Pool& pool : must(state::list_pools(reader()))) {
      if (pool.has_pause() || model::get_time(pool.resumed_at()) >= time) return;
    }
    if (paused_between(time, time + hours(24)) > *find_deadline(*job)) return;
    broken(*job, "the time " + format_rfc3339(time) + " is missed only because it has waited");
  }

  std::map<std::uint64_t, Duration> edited_at_;
  Duration restored_at_{0};
};

}  // namespace

std::unique_ptr<Promise> make_deadline_promise(const Scene& scene) {
  return std::make_unique<DeadlinePromise>(scene);
}

}  // namespace dkron::sim
