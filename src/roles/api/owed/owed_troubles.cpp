#include "roles/api/owed/owed_troubles.h"

#include "core/state/history/run_index.h"
#include "core/state/runs/run_outcome.h"
#include "core/state/runs/scheduled_time.h"
#include "domain/model/rows.h"
#include "lib/base/try.h"

namespace dkron::api {
namespace {

// The ID of the pipeline run that the trouble is about, or else its scheduled time. 0: neither.
Result<std::int64_t> find_troubled_time(const store::Reader& reader, const store::JobState& job,
                                        Trouble trouble) {
  if (trouble == Trouble::PipelineFailed) return job.pipelines().failed_run();
  if (trouble == Trouble::Blocked) return job.blocked_run();
  if (trouble == Trouble::Missed) return state::index_time(model::get_time(job.last_missed()));
  if (trouble != Trouble::Failing) return 0;
  DK_ASSIGN(const auto attempts, state::read_attempts(reader, job.uid(), job.status_group()));
  if (attempts.empty()) return 0;
  const store::Execution& run = attempts.front();
  if (run.root_uid() != 0) return run.root_group() != 0 ? run.root_group() : run.group();
  if (run.manual_work() != 0) return run.manual_work();
  return state::index_time(state::scheduled_time_of(run));
}

Result<bool> owes_time(const store::Reader& reader, std::uint64_t uid, std::int64_t time) {
  DK_ASSIGN(const auto run, state::find_pipeline(reader, state::pipeline_root(uid, time)));
  if (run && (run->is_owed() || !run->has_scheduled_at())) return run->is_owed();
  if (run) time = state::index_time(model::get_time(run->scheduled_at()));
  DK_ASSIGN(const auto entry, state::find_owed_around(reader, uid, time));
  if (entry) return true;
  DK_ASSIGN(const auto manual, state::find_owed_from(reader, uid, state::OwedEntry::MANUAL, time));
  return manual && manual->last() == time;
}

}  // namespace

Result<std::optional<std::uint64_t>> find_owing_root(const OwedView& view, std::uint64_t uid,
                                                     Trouble trouble) {
  if (trouble == Trouble::Owed) return uid;
  const store::Reader& reader = view.reader();
  DK_ASSIGN(const auto job, state::find_job_rows(reader, uid));
  if (!job) return std::nullopt;
  DK_ASSIGN(const std::int64_t time, find_troubled_time(reader, job->state, trouble));
  if (time == 0) return std::nullopt;
  // The job that blocks a step is nearer to the root, which keeps this short in a long chain.
  DK_ASSIGN(const auto above,
            state::with_ancestors(reader, {trouble == Trouble::Blocked ? job->state.blocked_by()
                                                                       : job->state.name()}));
  for (const std::string& name : above) {
    DK_ASSIGN(const auto root, state::find_job_rows(reader, name));
    if (!root || !root->state.has_owed() || !view.is_shown(name)) continue;
    DK_ASSIGN(const bool is_owed, owes_time(reader, root->state.uid(), time));
    if (is_owed) return root->state.uid();
  }
  return std::nullopt;
}

}  // namespace dkron::api
