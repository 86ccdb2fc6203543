// The plan for resuming a pipeline run comes true (docs/pipelines.md, "Resuming").
//
// A step that the plan says will start is not then skipped because of an obstacle that already
// existed: the job was disabled, on hold or outside its dates, or a conflicting run was in
// progress.
#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "core/state/commands.h"
#include "core/state/pipelines/resume_plan.h"
#include "core/state/reasons.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "starts/promise.h"
#include "storage/store/keys.h"

namespace dkron::sim {
namespace {

class ResumePreviewPromise final : public Promise {
 public:
  using Promise::Promise;

  void before_entry(const raft::Command& first) override {
    planned_.clear();
    if (static_cast<state::Kind>(first.kind) != state::Kind::ResumePipeline) return;
    const auto resume = sim::decode<store::ResumePipelineCommand>(first.payload);
    const auto run = must(state::find_pipeline(reader(), resume.root()));
    if (!run) return;
    planned_request_ = first.payload;
    const Instant now = model::get_time(resume.now());
    const state::ResumePlan plan = must(state::plan_resume(reader(), *run, now, resume.request()));
    for (const std::string& name : plan.jobs) {
      const model::Job job = must(state::require_job(reader(), name));
      planned_[{job.uid, resume.root().group()}] = {job, now, find_conflicts(job), ticket_of(job)};
    }
  }

  void on_command(const raft::Command& command) override {
    if (static_cast<state::Kind>(command.kind) != state::Kind::ResumePipeline ||
        command.payload != planned_request_)
      return;
    for (const auto& [id, step] : planned_) resumed_.insert_or_assign(id, step);
  }

  void on_trigger(const Trigger& trigger) override {
    const auto resumed = resumed_.extract({trigger.uid, trigger.root.group()});
    if (resumed.empty() || trigger.was_queued || trigger.launched_job != nullptr) return;
    const Step& step = resumed.mapped();
    const auto rows = must(state::list_steps(reader(), trigger.root));
    const auto row = std::ranges::find(rows, step.job.name, &store::PipelineStep::job);
    if (row == rows.end() || row->outcome() != store::RunSummary::SKIPPED) return;
    if (existed(row->reason(), step))
      broken(step.job, "a step that the plan resumes is skipped with the reason \"" +
                           std::string(state::reason_name(row->reason())) +
                           "\", which already applied when it was planned");
  }

  void on_edit(std::uint64_t uid) override {
    std::erase_if(resumed_, [uid](const auto& resumed) {
      const auto& conflicts = resumed.second.conflicts;
      return resumed.second.job.uid == uid ||
             std::ranges::count(conflicts, uid, &store::OpenGroup::uid) > 0;
    });
  }

  void on_restore() override { resumed_.clear(); }

 private:
  using StepId = std::pair<std::uint64_t, std::int64_t>;  // The job, and the group of the root.
  // As it was when the resume was planned.
  struct Step {
    model::Job job;
    Instant now;
    std::vector<store::OpenGroup> conflicts;
    std::uint64_t queue_ticket = 0;  // Of the job's queued run; 0 if it has none.
  };

  // The runs in progress that exclude the job on all nodes.
  std::vector<store::OpenGroup> find_conflicts(const model::Job& job) const {
    if (job.concurrency_scope == "node") return {};
    std::vector<store::OpenGroup> runs = must(state::list_open_work(reader())).groups;
    std::erase_if(runs, [&](const store::OpenGroup& run) {
      if (run.uid() == job.uid) return false;
      const auto other = must(state::find_job(reader(), run.uid()));
      return !other || job.concurrency_key.empty() || other->concurrency_key != job.concurrency_key;
    });
    return runs;
  }

  std::uint64_t ticket_of(const model::Job& job) const {
    const auto row = must(reader().get(store::keys::state(job.uid)));
    return row ? sim::decode<store::JobState>(*row).queue_ticket() : 0;
  }

  bool existed(store::LedgerRow::Reason reason, const Step& step) const {
    const model::Job& job = step.job;
    switch (reason) {
      case store::LedgerRow::DISABLED: return job.disabled;
      case store::LedgerRow::HELD: return has_hold_at(job, step.now);
      case store::LedgerRow::NOT_STARTED_YET: return step.now < job.starts_at;
      case store::LedgerRow::EXPIRED: return !job.expires_at.is_zero() && step.now > job.expires_at;
      case store::LedgerRow::CONCURRENCY: return is_same_conflict(step);
      default: return false;
    }
  }

  // A step can be queued with `queue`, or behind a backfill run, unless that place is taken.
  bool is_same_conflict(const Step& step) const {
    const bool is_queue_taken = step.queue_ticket != 0 && step.queue_ticket == ticket_of(step.job);
    return std::ranges::any_of(step.conflicts, [&](const store::OpenGroup& run) {
      const bool can_queue =
          step.job.concurrency == "queue" || run.kind() == store::OpenGroup::BACKFILL;
      return (!can_queue || is_queue_taken) &&
             must(reader().get(store::keys::group(run.uid(), run.group()))).has_value();
    });
  }

  std::string planned_request_;
  std::map<StepId, Step> planned_;  // By the first command of this entry, which may be refused.
  std::map<StepId, Step> resumed_;
};

}  // namespace

std::unique_ptr<Promise> make_resume_preview_promise(const Scene& scene) {
  return std::make_unique<ResumePreviewPromise>(scene);
}

}  // namespace dkron::sim
