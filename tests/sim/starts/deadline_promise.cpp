// A job's own deadline applies wherever its run has waited (docs/schedules.md, "Missed runs").
//
// A scheduled run of a job that sets `missed_runs` or uses `@after` never starts later than that
// deadline, counted from its scheduled time. A job with `needs` gets its max_wait on top. Other
// jobs have no deadline.
#include <algorithm>
#include <map>
#include <optional>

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
  if (job.wait_for_node == Duration(0)) return deadline + wait;
  return std::max(deadline, job.wait_for_node + kShortestDeadline) + wait;
}

class DeadlinePromise final : public Promise {
 public:
  using Promise::Promise;

  void on_start(const RunStart& start) override {
    if (start.trigger.cause != Trigger::Cause::Schedule) return;
    const bool has_waited = start.has_waited_for_slot || start.trigger.was_queued;
    const Duration edited_at = std::max(restored_at_, edited_at_[start.job.uid]);
    if (!has_waited && scene().elapsed - edited_at < kLongestLaunchDelay) return;
    const Duration delay = start.now - start.trigger.scheduled_at;
    const std::optional<Duration> deadline = find_deadline(start.job);
    if (!deadline || delay <= *deadline) return;
    broken(start.job, describe(start.trigger) + " starts " + format_duration(delay) + " late" +
                          (start.has_waited_for_slot ? " after waiting for a slot" : "") +
                          ", but its deadline is " + format_duration(*deadline));
  }

  void on_edit(std::uint64_t uid) override { edited_at_[uid] = scene().elapsed; }
  void on_restore() override { restored_at_ = scene().elapsed; }

 private:
  std::map<std::uint64_t, Duration> edited_at_;
  Duration restored_at_{0};
};

}  // namespace

std::unique_ptr<Promise> make_deadline_promise(const Scene& scene) {
  return std::make_unique<DeadlinePromise>(scene);
}

}  // namespace dkron::sim
