// The descriptor of pipeline runs.
#include <map>

#include "core/state/backfill/backfill_rows.h"
#include "core/state/backfill/rules.h"
#include "core/state/pipelines/rules.h"
#include "core/state/subject_builder.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

bool is_pipeline_row(std::string_view key, std::string_view value) {
  store::PipelineRun run;
  return parse_into(value, &run) && key == pipeline_key(run.root());
}

bool is_step_row(std::string_view key, std::string_view value) {
  store::PipelineStep step;
  return parse_into(value, &step) && key.size() == step_key({}, step.job()).size() &&
         key.ends_with(step.job());
}

// A restore ends all runs and drops all triggers. The pipeline run can then be resumed.
bool end_restored_pipeline(RestoredRow* row) {
  auto run = parse_as<store::PipelineRun>(row->value);
  run.clear_open_runs();
  run.clear_backfill_id();
  row->value = to_row_bytes(run);
  return true;
}

bool end_restored_step(RestoredRow* row) {
  auto step = parse_as<store::PipelineStep>(row->value);
  if (step.open_runs() == 0) return true;
  step.clear_open_runs();
  model::set_time(step.mutable_finished_at(), Instant::from_unix_nanos(step.group()));
  step.set_outcome(store::RunSummary::SKIPPED);
  step.set_reason(store::LedgerRow::RESTORED);
  row->value = to_row_bytes(step);
  return true;
}

// No step waits for a run that will never end.
Result<void> check_pipelines(InvariantCheck& check) {
  if (check.checked_index != 0) return {};
  std::map<std::string, std::uint32_t> pending;  // By the key of the step.
  DK_TRY(scan_prefix<store::OpenGroup>(check.reader, "g/", [&](auto, const auto& run) {
    if (!run.has_step()) return true;
    const auto name = check.reader.get(store::keys::name_of(run.uid())).value_or(std::nullopt);
    ++pending[step_key(root_of(run), name.value_or(""))];
    return true;
  }));
  DK_TRY(scan_prefix<store::FollowUp>(check.reader, "f/", [&](auto, const auto& trigger) {
    for (const std::string& name : trigger.children())
      ++pending[step_key(trigger.has_root() ? trigger.root() : trigger.queued_root(), name)];
    return true;
  }));
  DK_TRY(scan_prefix<store::JobState>(check.reader, "s/", [&](auto, const auto& job) {
    if (job.has_queued_root()) ++pending[step_key(job.queued_root(), job.name())];
    return true;
  }));
  return check.for_each<store::PipelineRun>("y/p/", [&](auto, const auto& run) -> Result<void> {
    DK_ASSIGN(const auto steps, list_steps(check.reader, run.root()));
    std::uint64_t open = 0;
    for (const store::PipelineStep& step : steps) {
      open += step.open_runs();
      check.expect(
          step.open_runs() == 0 || step.open_runs() <= pending[step_key(run.root(), step.job())],
          "a step of a pipeline run waits for a run that does not exist");
    }
    check.expect_count(open, run.open_runs(), "unfinished runs in a pipeline run");
    return {};
  });
}

Result<void> check_backfilled_pipelines(InvariantCheck& check, const FoundJob& job) {
  DK_ASSIGN(const auto backfill, find_backfill(check.reader, job.state.uid()));
  if (!backfill || !backfill->request().include_dependents()) return {};
  std::uint64_t unfinished = 0;
  DK_TRY(scan_prefix<store::PipelineRun>(check.reader, pipelines_of(job.state.uid()),
                                         [&unfinished](auto, const auto& run) {
                                           if (run.backfill_id() != 0) ++unfinished;
                                           return true;
                                         }));
  return check_backfill(check, *backfill, unfinished);
}

}  // namespace

Subject pipelines_subject() {
  Subject subject;
  subject.commands = {
      command_row<apply_dependent_run>(
          Kind::DependentRun, "DependentRun", 1, Origin::Cluster,
          [](auto& teller, auto& c) { return teller.job(c.name()) + " run after its parent"; }),
      command_row<apply_resume_pipeline, prepare_resume_pipeline>(
          Kind::ResumePipeline, "ResumePipeline", 9, Origin::User, [](auto& teller, auto& c) {
            return "pipeline run " + std::to_string(c.root().group()) + " of " +
                   teller.job(c.root().uid()) + " resumed";
          })};
  subject.rows = {
      {.prefix = "y/p/",
       .is_readable = is_pipeline_row,
       .owner = Owner::Job,
       .adapt = end_restored_pipeline},
      {.prefix = "y/s/",
       .is_readable = is_step_row,
       .owner = Owner::Job,
       .adapt = end_restored_step},
  };
  subject.hooks = {.run_opening = begin_step,
                   .run_retrying = retry_step,
                   .run_ended = end_step,
                   .result_corrected = correct_pipeline,
                   .backfill_canceled = cancel_backfill_steps};
  subject.check_job = check_backfilled_pipelines;
  subject.check = check_pipelines;
  return subject;
}

}  // namespace dkron::state
