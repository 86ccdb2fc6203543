// The list of due jobs that is shown before a resume comes true (docs/schedules.md, "Pausing the
// scheduler").
//
//   - A job on hold is listed with no runs.
//   - A job launches no more of its due times than the list says.
//   - It launches no fewer, except for what the list does not predict: concurrency, nodes, and
//     edits, holds or delays after the resume.
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/runner/due_jobs.h"
#include "core/state/commands.h"
#include "core/state/reasons.h"
#include "core/state/runs/open_run.h"
#include "core/state/start/waiting_times.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "starts/promise.h"

namespace dkron::sim {
namespace {

class DuePreviewPromise final : public Promise {
 public:
  using Promise::Promise;

  void before_entry(const raft::Command& first) override {
    if (static_cast<state::Kind>(first.kind) != state::Kind::ResumeScheduler) return;
    const state::OpenWork work = must(state::list_open_work(reader()));
    if (!work.scheduler.has_pause()) return;
    const auto resume = sim::decode<store::ResumeSchedulerCommand>(first.payload);
    listed_.clear();
    resumed_at_ = model::get_time(resume.now());
    const std::vector<runner::DueJob> later = list_at(resumed_at_ + kPromptly);
    for (const runner::DueJob& due : list_at(resumed_at_)) {
      Listed job{must(state::require_job(reader(), due.name)), due.runs};
      if (due.runs > 0 && has_hold_at(job.job, resumed_at_))
        broken(job.job, "the preview lists " + std::to_string(due.runs) + " runs of a held job");
      job.is_certain = std::ranges::any_of(later, [&due](const runner::DueJob& same) {
        return same.name == due.name && same.runs == due.runs && same.due_count == due.due_count;
      });
      job.has_due_times = is_due(job.job.next);
      for (const store::FollowUp& turn : work.follow_ups) {
        if (turn.job_name() == due.name && turn.has_queued_instant())
          job.queued.insert(model::get_time(turn.queued_instant()));
      }
      const auto row = must(state::find_job_rows(reader(), job.job.uid)).value().state;
      if (row.has_queued_instant()) job.queued.insert(model::get_time(row.queued_instant()));
      for (const store::WaitingTime& waiting : must(state::list_waiting_times(reader(), row.uid())))
        job.queued.insert(model::get_time(waiting.time()));
      // A run that waits for a slot has been launched. The other promises follow it from there.
      for (const store::OpenGroup& run : work.groups) {
        if (run.uid() == job.job.uid && state::is_scheduled(run) && state::is_unstarted(run))
          ++job.granted;
      }
      // The list assumes that each job's policy decides.
      if (!resume.skips_missed()) listed_.emplace(job.job.uid, job);
    }
  }

  void on_command(const raft::Command& command) override {
    if (listed_.empty()) return;
    const auto kind = static_cast<state::Kind>(command.kind);
    if (kind == state::Kind::PauseScheduler) {
      listed_.clear();
    } else if (kind == state::Kind::HoldJob) {
      const std::string name = sim::decode<store::HoldJobCommand>(command.payload).name();
      std::erase_if(listed_, [&name](const auto& job) { return job.second.job.name == name; });
    } else if (kind == state::Kind::Launch) {
      next_ = model::get_time(sim::decode<store::LaunchCommand>(command.payload).next());
    } else if (kind == state::Kind::Miss) {
      const auto miss = sim::decode<store::MissCommand>(command.payload);
      const auto job = listed_.find(miss.uid());
      if (job == listed_.end() || !job->second.has_due_times) return;
      job->second.has_due_times = is_due(model::get_time(miss.next()));
      job->second.last_reason = miss.reason();
      check_decided(job->second, model::get_time(miss.now()));
    }
  }

  void on_trigger(const Trigger& trigger) override {
    const auto found = listed_.find(trigger.uid);
    if (found == listed_.end() || trigger.cause != Trigger::Cause::Schedule) return;
    Listed& job = found->second;
    if (trigger.was_queued ? job.queued.erase(trigger.scheduled_at) == 0 : !job.has_due_times)
      return;
    if (!trigger.was_queued) job.has_due_times = is_due(next_);
    // It is counted when its wait ends.
    if (trigger.reason == store::LedgerRow::AWAITING_NEEDS) job.queued.insert(trigger.scheduled_at);
    if (trigger.launched_job != nullptr || is_unpredicted(trigger.reason)) {
      ++job.granted;
    } else {
      job.last_reason = trigger.reason;
    }
    const bool has_hold_ended =
        has_hold_at(job.job, resumed_at_) && !has_hold_at(job.job, trigger.now);
    // A leader whose clock is behind has another window.
    if (trigger.launched_job != nullptr && is_due(trigger.scheduled_at) &&
        trigger.now >= resumed_at_ && !has_hold_ended && ++job.launched > job.runs)
      broken(job.job, "the preview lists " + std::to_string(job.runs) + " runs, but " +
                          describe(trigger) + " is launched as number " +
                          std::to_string(job.launched));
    check_decided(job, trigger.now);
  }

  void on_edit(std::uint64_t uid) override { listed_.erase(uid); }
  void on_restore() override { listed_.clear(); }

 private:
  // A time that is decided later than this after the resume may have left its window meanwhile.
  static constexpr Duration kPromptly = milliseconds(250);
  struct Listed {
    model::Job job;
    std::uint32_t runs = 0;
    bool is_certain = false;  // The list does not change within kPromptly, and nothing took longer.
    bool has_due_times = false;
    std::set<Instant> queued{};
    std::uint32_t launched = 0;
    std::uint32_t granted = 0;  // Launched, or stopped by something that the list does not predict.
    store::LedgerRow::Reason last_reason = store::LedgerRow::NONE;
  };

  static bool is_unpredicted(store::LedgerRow::Reason reason) {
    using store::LedgerRow;
    return reason == LedgerRow::CONCURRENCY || reason == LedgerRow::QUEUED ||
           reason == LedgerRow::NO_TARGET || reason == LedgerRow::DRAINED ||
           reason == LedgerRow::ACTIVE_RUNS;
  }

  std::vector<runner::DueJob> list_at(Instant now) const {
    return must(runner::list_due_jobs(reader(), now, TimeZone::utc()));
  }

  bool is_due(Instant time) const { return !time.is_zero() && time <= resumed_at_; }

  void check_decided(Listed& job, Instant now) const {
    if (now < resumed_at_ || now - resumed_at_ > kPromptly) job.is_certain = false;
    if (!job.is_certain || job.has_due_times || !job.queued.empty() || job.granted >= job.runs)
      return;
    broken(job.job, "the preview lists " + std::to_string(job.runs) + " runs, but the job gets " +
                        std::to_string(job.granted) + ", with the reason \"" +
                        std::string(state::reason_name(job.last_reason)) + "\"");
  }

  Instant resumed_at_;
  Instant next_;  // The scheduled time that follows the latest launch.
  std::map<std::uint64_t, Listed> listed_;
};

}  // namespace

std::unique_ptr<Promise> make_due_preview_promise(const Scene& scene) {
  return std::make_unique<DuePreviewPromise>(scene);
}

}  // namespace dkron::sim
