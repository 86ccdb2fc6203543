#include "roles/api/jobs/deletion_warning.h"

#include <fmt/format.h>

#include "core/state/backfill/backfill_rows.h"
#include "core/state/owed/owed_rows.h"
#include "core/state/pipelines/pipeline.h"
#include "core/state/pipelines/pipeline_rows.h"
#include "core/state/typed_rows.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"

namespace dkron::api {
namespace {

Result<std::vector<state::ActiveRun>> list_runs_in_progress(const store::Reader& reader,
                                                            std::uint64_t root_uid) {
  constexpr std::size_t kCountedRunsLimit = 1'000;
  return state::list_active_runs(reader, state::active_runs_of(root_uid), kCountedRunsLimit);
}

// The owed pipeline runs of all roots above the job in which it has not succeeded.
Result<std::size_t> count_runs_that_owe(const store::Reader& reader,
                                        const store::JobDefinition& step) {
  DK_ASSIGN(const auto above, state::with_ancestors(reader, model::parents_of(step)));
  std::vector<store::Root> runs;
  for (const std::string& name : above) {
    DK_ASSIGN(const auto root, state::find_job_rows(reader, name));
    if (!root || !root->state.has_owed()) continue;
    const std::uint64_t uid = root->state.uid();
    DK_TRY(state::visit_owed(reader, uid, "", [&runs, uid](const state::OwedEntry& entry) {
      if (entry.pipeline_run() != 0)
        runs.push_back(state::pipeline_root(uid, entry.pipeline_run()));
      return true;
    }));
  }
  std::size_t count = 0;
  for (const store::Root& run : runs) {
    DK_ASSIGN(const auto row,
              state::find_message<store::PipelineStep>(reader, state::step_key(run, step.name())));
    if (row && state::is_unsuccessful(*row)) ++count;
  }
  return count;
}

// The pipeline runs in progress of all roots above the job in which it has not ended.
Result<std::size_t> count_runs_that_await(const store::Reader& reader,
                                          const store::JobDefinition& step) {
  DK_ASSIGN(const auto above, state::with_ancestors(reader, model::parents_of(step)));
  std::size_t count = 0;
  for (const std::string& name : above) {
    DK_ASSIGN(const auto root, state::find_job_rows(reader, name));
    DK_ASSIGN(const auto runs, list_runs_in_progress(reader, root ? root->state.uid() : 0));
    for (const state::ActiveRun& run : runs) {
      DK_ASSIGN(const auto pipeline, state::Pipeline::find(reader, run.root));
      const auto id = pipeline ? pipeline->graph().find(step.name()) : std::nullopt;
      if (id && pipeline->phase(*id) <= state::StepPhase::Started) ++count;
    }
  }
  return count;
}

Result<void> warn_of_work_in_progress(const store::Reader& reader, const state::FoundJob& job,
                                      const char* will, std::vector<std::string>* warnings) {
  const std::string& name = job.state.name();
  DK_ASSIGN(const std::size_t awaiting, count_runs_that_await(reader, job.definition));
  if (awaiting > 0) {
    warnings->push_back(
        fmt::format("job {} {} not finish in {} pipeline {} in progress, which blocks any steps "
                    "that were below it",
                    name, will, awaiting, awaiting == 1 ? "run that is" : "runs that are"));
  }
  DK_ASSIGN(const auto own, list_runs_in_progress(reader, job.state.uid()));
  if (!own.empty()) {
    const bool is_one = own.size() == 1;
    warnings->push_back(
        fmt::format("{} pipeline run{} of job {} {} in progress, and {} start no further steps",
                    own.size(), is_one ? "" : "s", name, is_one ? "is" : "are", will));
  }
  DK_ASSIGN(const auto backfill, state::find_backfill(reader, job.state.uid()));
  if (backfill && state::has_pending(*backfill)) {
    const std::uint32_t times = backfill->total() - backfill->launched();
    warnings->push_back(fmt::format("the backfill of job {} {} never run its remaining {} time{}",
                                    name, will, times, times == 1 ? "" : "s"));
  }
  return {};
}

}  // namespace

std::vector<std::string> deletion_warnings(std::string_view owner, std::uint64_t owed_times,
                                           bool is_dry_run) {
  DK_ASSERT(!owner.empty());
  if (owed_times == 0) return {};
  return {fmt::format("{} still {} {} scheduled time{}, which {} never be finished", owner,
                      is_dry_run ? "owes" : "owed", owed_times, owed_times == 1 ? "" : "s",
                      is_dry_run ? "would" : "will")};
}

Result<void> check_nothing_owed(const store::Reader& reader, const std::string& name) {
  DK_ASSIGN(const auto job, state::find_job_rows(reader, name));
  if (!job) return {};
  DK_ASSIGN(const std::size_t runs, count_runs_that_owe(reader, job->definition));
  if (runs == 0 && state::owed_times_of(job->state).total() == 0) return {};
  return fail(ErrorCode::Conflict, fmt::format("job {} still owes work; finish or dismiss what "
                                               "`dkron owed` lists, or run `dkron job delete {}`",
                                               name, name));
}

Result<std::vector<std::string>> read_deletion_warnings(const store::Reader& reader,
                                                        const state::JobIndex& index,
                                                        const std::string& name, bool is_dry_run) {
  DK_ASSIGN(const auto job, state::find_job_rows(reader, name));
  if (!job) return std::vector<std::string>();
  state::JobSummary summary;
  index.find(job->state.uid(), &summary);
  auto warnings =
      deletion_warnings(is_dry_run ? "it" : "job " + name, summary.owed.total(), is_dry_run);
  DK_ASSIGN(const std::size_t runs, count_runs_that_owe(reader, job->definition));
  if (runs > 0) {
    warnings.push_back(
        fmt::format("job {} {} never run for {} owed pipeline run{} in which it has "
                    "not succeeded",
                    name, is_dry_run ? "would" : "will", runs, runs == 1 ? "" : "s"));
  }
  DK_TRY(warn_of_work_in_progress(reader, *job, is_dry_run ? "would" : "will", &warnings));
  return warnings;
}

}  // namespace dkron::api
