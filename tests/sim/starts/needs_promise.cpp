// A scheduled time waits for the jobs that it needs (docs/needs.md).
//
//   - It is launched only if the latest scheduled time of each needed job in the window has had a
//     successful run, or a manual run has succeeded since that time.
//   - It is skipped no sooner than max_wait, never for a job that has succeeded, and with an alert.
//
// The promise keeps its own record of times and results. It judges a need only if the needed job
// has one root, and if none of the jobs involved has been edited, marked or restored since those
// times.
#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "core/state/backfill/backfill_rows.h"
#include "core/state/commands.h"
#include "core/state/definitions/job_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/cron/time_range.h"
#include "owed.pb.h"
#include "starts/promise.h"

namespace dkron::sim {
namespace {

class NeedsPromise final : public Promise {
 public:
  using Promise::Promise;

  void on_changes(const state::Changes& changes) override {
    for (const state::Change& change : changes) {
      if (const auto* opened = std::get_if<state::AttemptOpened>(&change)) add_attempt(*opened);
      if (const auto* ended = std::get_if<state::AttemptFinished>(&change)) add_result(*ended);
      const auto* skipped = std::get_if<state::InstantsSkipped>(&change);
      if (skipped != nullptr && skipped->reason == store::LedgerRow::NEEDS_UNMET)
        check_skip(*skipped, changes);
    }
  }

  void on_command(const raft::Command& command) override {
    const auto kind = static_cast<state::Kind>(command.kind);
    if (kind == state::Kind::Miss) {
      const auto miss = sim::decode<store::MissCommand>(command.payload);
      jobs_[miss.uid()].times[model::get_time(miss.first())] = {model::get_time(miss.last()),
                                                                scene().index};
    } else if (kind == state::Kind::MarkTime) {
      on_edit(sim::decode<store::MarkTimeCommand>(command.payload).uid());
    } else if (kind == state::Kind::ResumePipeline) {
      const auto resume = sim::decode<store::ResumePipelineCommand>(command.payload);
      if (const auto marked = must(state::find_job(reader(), resume.request().marked_step())))
        on_edit(marked->uid);
    }
  }

  void on_trigger(const Trigger& trigger) override {
    if (trigger.cause != Trigger::Cause::Schedule) return;
    const Instant time = trigger.scheduled_at;
    if (!trigger.was_queued) jobs_[trigger.uid].times[time] = {time, scene().index};
    if (trigger.launched_job == nullptr || !is_unedited(trigger.uid, time)) return;
    for (const model::Need& need : trigger.launched_job->needs) {
      const auto latest = find_latest(need, time);
      if (latest && (latest->time < time - need.within || !has_succeeded(*latest)))
        broken(*trigger.launched_job, describe(trigger) + " is launched, but the latest time of " +
                                          need.job + " is " + format_rfc3339(latest->time) +
                                          ", which is outside the window or has not succeeded");
    }
  }

  void on_edit(std::uint64_t uid) override { jobs_[uid].edited_at = scene().index; }
  void on_restore() override { jobs_.clear(); }

 private:
  // A command can be committed this long after the leader has read the state.
  static constexpr Duration kCommitDelay = seconds(5);

  struct Times {
    Instant last;
    std::uint64_t index = 0;
  };
  struct Run {
    Instant time;  // Zero for a manual run.
    bool has_success = false;
    bool has_failure = false;  // That is neither retried nor lost.
    bool is_flawless = true;
    std::optional<Duration> ended_at{};
  };
  struct History {
    std::uint64_t edited_at = 0;
    std::map<Instant, Times> times;  // By the first one.
    std::map<std::int64_t, Run> runs;
  };
  struct Latest {
    model::Job job;
    Instant time;
    std::uint64_t index = 0;  // Of its outcome.
  };

  void add_attempt(const state::AttemptOpened& attempt) {
    const Instant of_root = attempt.pipeline ? attempt.pipeline->scheduled_at : Instant();
    jobs_[attempt.job->uid].runs[attempt.group].time = std::max(attempt.scheduled_at, of_root);
  }

  void add_result(const state::AttemptFinished& attempt) {
    const model::Execution& result = attempt.execution;
    Run& run = jobs_[attempt.uid].runs[result.group];
    run.time = std::max(run.time, result.scheduled_at);
    run.has_success |= result.success;
    run.has_failure |= !result.success && run.is_flawless && !attempt.has_retry && !result.lost &&
                       !attempt.was_waiting;
    run.is_flawless &= result.success;
    if (attempt.run_complete) run.ended_at = scene().elapsed;
  }

  bool is_unedited(std::uint64_t uid, Instant time) {
    const History& job = jobs_[uid];
    return job.times.contains(time) && job.times.at(time).index > job.edited_at;
  }

  std::optional<Latest> find_latest(const model::Need& need, Instant until) {
    std::optional<model::Job> root;
    std::uint64_t edited_at = 0;
    for (const std::string& name : must(state::with_ancestors(reader(), {need.job}))) {
      auto job = must(state::find_job(reader(), name));
      if (!job || (root && !job->is_child())) return std::nullopt;
      edited_at = std::max(edited_at, jobs_[job->uid].edited_at);
      if (!job->is_child()) root = std::move(job);
    }
    if (!root) return std::nullopt;
    const auto& times = jobs_[root->uid].times;
    auto range = times.upper_bound(until);
    if (range == times.begin() || (--range)->second.index <= edited_at) return std::nullopt;
    const auto schedule = must(model::parse_schedule(*root, TimeZone::utc()));
    return Latest{must(state::require_job(reader(), need.job)),
                  cron::newest_due(schedule, range->first, until), range->second.index};
  }

  bool has_succeeded(const Latest& latest) {
    return std::ranges::any_of(jobs_[latest.job.uid].runs, [&latest](const auto& entry) {
      const auto& [group, run] = entry;
      const bool counts = run.time.is_zero() ? Instant::from_unix_nanos(group) >= latest.time
                                             : run.time == latest.time;
      return counts && run.has_success && !run.has_failure && run.ended_at;
    });
  }

  // Whether all runs for the time succeeded a while ago, and no further one is planned.
  bool has_clearly_succeeded(const Latest& latest) {
    bool has_run = false;
    for (const auto& [group, run] : jobs_[latest.job.uid].runs) {
      if (run.time != latest.time) continue;
      if (!run.is_flawless || !run.ended_at || scene().elapsed - *run.ended_at < kCommitDelay)
        return false;
      has_run = true;
    }
    return has_run && !latest.job.is_child() &&
           must(state::list_running_backfills(reader())).empty();
  }

  void check_skip(const state::InstantsSkipped& skip, const state::Changes& changes) {
    const auto job = must(state::find_job(reader(), skip.uid));
    if (!job || job->revision == scene().index) return;
    const std::string what = "the time " + format_rfc3339(skip.first) + " is skipped for its needs";
    const auto found = std::ranges::find_if(changes, [&skip](const state::Change& change) {
      const auto* alert = std::get_if<state::Alert>(&change);
      return alert != nullptr && alert->news == model::News::Missed && alert->uid == skip.uid &&
             alert->scheduled_at == skip.first;
    });
    if (found == changes.end()) broken(*job, what + " without an alert");
    if (!is_unedited(skip.uid, skip.first)) return;
    const Duration wait = std::get<state::Alert>(*found).at - skip.first;
    for (const model::Need& need : job->needs) {
      const auto latest = find_latest(need, skip.first);
      const bool is_need_met = latest && latest->time >= skip.first - need.within &&
                               latest->index > jobs_[skip.uid].edited_at &&
                               has_clearly_succeeded(*latest);
      if (!is_need_met && wait >= max_wait_for(need, *job)) return;
    }
    broken(*job, what + ", but each is met or still within its max_wait");
  }

  std::map<std::uint64_t, History> jobs_;
};

}  // namespace

std::unique_ptr<Promise> make_needs_promise(const Scene& scene) {
  return std::make_unique<NeedsPromise>(scene);
}

}  // namespace dkron::sim
