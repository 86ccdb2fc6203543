#include "core/state/pipelines/replay_check.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "core/state/backfill/backfill_rows.h"
#include "core/state/pipelines/pipeline.h"
#include "core/state/pipelines/replay_plan.h"
#include "core/state/runs/execution_id.h"
#include "core/state/runs/run_outcome.h"
#include "core/state/runs/scheduled_time.h"
#include "core/state/typed_rows.h"
#include "lib/base/assert.h"

namespace dkron::state {
namespace {

using AttemptsByRun = std::map<std::int64_t, std::vector<store::Execution>>;

// Like the next two functions, it completes "The execution failed, but ...".
Result<std::string> describe_step_repair(const Pipeline& pipeline, const std::string& job,
                                         PartId part) {
  const auto id = pipeline.graph().find(job);
  if (!id) return "";
  const std::string place = " in pipeline run " + std::to_string(pipeline.run().root().group());
  DK_ASSIGN(const auto step, read_part_or_step(pipeline, *id, part));
  if ((step.part() != 0 ? phase_of(step) : pipeline.phase(*id)) <= StepPhase::Started)
    return "its step is running or waiting" + place;
  if (step.outcome() != store::RunSummary::SUCCESS) return "";
  return (step.marked_by().empty() ? "its step has since succeeded"
                                   : "its step has since been marked as done") +
         place;
}

Result<std::string> describe_time_repair(const store::Reader& reader, std::uint64_t uid,
                                         const store::Execution& failed) {
  if (failed.root_uid() != 0 || !failed.has_scheduled_at()) return "";
  const std::string key = pipeline_time_key(uid, model::get_time(failed.scheduled_at()));
  DK_ASSIGN(const auto time, read_message<store::PipelineTime>(reader, key));
  const bool is_marked = time.is_claimed() && time.group() > failed.group();
  return is_marked ? "its scheduled time has since been marked as done" : "";
}

// A step can have several runs for different parents. Only its pipeline run can tell them from a
// resume, so they count here only if that is no longer kept.
Result<std::string> describe_later_run(const store::Reader& reader, const store::JobDefinition& job,
                                       const AttemptsByRun& runs, const store::Execution& failed,
                                       bool has_pipeline) {
  DK_ASSERT(runs.contains(failed.group()));
  std::set<std::string> ids;  // A replay of any of these does the same work.
  if (!failed.repeats().empty()) ids.insert(failed.repeats());
  // The replay of a last step keeps its time, without being part of any pipeline run.
  const bool has_own_time = !scheduled_time_of(failed).is_zero() &&
                            (model::parents_of(job).empty() || failed.root_uid() == 0);
  const auto is_same_work = [&](const auto& run) {
    return ids.contains(run.repeats()) ||
           (has_own_time && scheduled_time_of(run) == scheduled_time_of(failed));
  };
  for (auto run = runs.find(failed.group()); run != runs.end(); ++run) {
    const auto& [group, attempts] = *run;
    const bool is_resume =
        !has_pipeline && attempts.front().root_group() == root_of(failed).group();
    if (group != failed.group() && !is_resume && !is_same_work(attempts.front())) continue;
    if (outcome_of(finished_run_of(attempts)) == store::RunSummary::SUCCESS)
      return "its work has since succeeded in run " + std::to_string(group);
    for (const store::Execution& attempt : attempts)
      ids.insert(model::Execution::make_id(model::get_time(attempt.started_at()), attempt.node()));
  }
  DK_ASSIGN(const auto open,
            list_messages<store::OpenGroup>(reader, store::keys::groups_of(job.uid())));
  for (const store::OpenGroup& run : open) {
    if (run.group() != failed.group() && is_same_work(run))
      return "run " + std::to_string(run.group()) + " is already repeating it";
  }
  return "";
}

}  // namespace

Result<DuplicateReplay> check_duplicate_replay(const store::Reader& reader, const FoundJob& found,
                                               const std::string& execution_id) {
  const store::JobDefinition& job = found.definition;
  store::Execution failed;
  AttemptsByRun runs;
  const auto add = [&](std::string_view, store::Execution&& row) {
    if (has_execution_id(row, execution_id)) failed = row;
    row.clear_inputs();
    if (row.step().has_scheduled_at()) *row.mutable_scheduled_at() = row.step().scheduled_at();
    row.clear_step();
    auto& attempts = runs[row.group()];
    attempts.push_back(std::move(row));
    return true;
  };
  DK_TRY(scan_prefix<store::Execution>(reader, store::keys::executions_of(job.uid()), add));
  if (failed.group() == 0 || failed.success()) return DuplicateReplay{};
  DK_ASSIGN(const auto pipeline,
            failed.root_uid() == 0 ? std::optional<Pipeline>()
                                   : find_current_pipeline(reader, root_of(failed), failed.step()));
  DK_ASSIGN(std::string repair,
            pipeline ? describe_step_repair(*pipeline, job.name(), failed.step().part())
                     : describe_time_repair(reader, job.uid(), failed));
  const bool needs_confirmation = !repair.empty() || is_in_pipeline(found);
  if (repair.empty()) {
    DK_ASSIGN(repair, describe_later_run(reader, job, runs, failed, pipeline.has_value()));
  }
  if (repair.empty()) return DuplicateReplay{};
  return DuplicateReplay{"execution " + execution_id + " failed, but " + repair +
                             ", so a replay would do the work twice",
                         needs_confirmation};
}

bool is_in_pipeline(const FoundJob& job) {
  return !job.state.dependent_jobs().empty() || !model::parents_of(job.definition).empty();
}

}  // namespace dkron::state
