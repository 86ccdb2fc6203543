// The descriptor of pipeline runs.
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

bool is_graph_row(std::string_view key, std::string_view value) {
  store::PipelineGraph graph;
  return key.size() == graph_key(0, 0).size() && parse_into(value, &graph) &&
         PipelineGraph::is_valid(graph);
}

bool is_active_run_row(std::string_view key, std::string_view value) {
  return key.size() == active_run_key({}).size() && value.size() == 1;
}

bool is_pipeline_time_row(std::string_view key, std::string_view value) {
  return is_timed_row_of<store::PipelineTime>(key.substr(2), value);
}

std::string name_pipeline_run(CommandTeller& teller, const store::Root& root) {
  return "pipeline run " + std::to_string(root.group()) + " of " + teller.job(root.uid());
}

// A restore ends all runs and drops all triggers. The pipeline run can then be resumed.
bool end_restored_pipeline(RestoredRow* row) {
  auto run = parse_as<store::PipelineRun>(row->value);
  run.clear_open_runs();
  run.clear_backfill_id();
  row->value = to_row_bytes(run);
  return true;
}

void end_open_runs(store::PipelineStep* step) {
  if (step->open_runs() == 0) return;
  step->clear_open_runs();
  model::set_time(step->mutable_finished_at(), Instant::from_unix_nanos(step->group()));
  step->set_outcome(store::RunSummary::SKIPPED);
  step->set_reason(store::LedgerRow::RESTORED);
}

bool end_restored_step(RestoredRow* row) {
  auto step = parse_as<store::PipelineStep>(row->value);
  if (step.open_runs() == 0 && step.claimed_index() == 0) return true;
  step.clear_claimed_index();  // It can be an index of another log.
  end_open_runs(&step);
  for (store::PipelineStep& part : *step.mutable_parts()) end_open_runs(&part);
  row->value = to_row_bytes(step);
  return true;
}

}  // namespace

Subject pipelines_subject() {
  Subject subject;
  subject.commands = {
      command_row<apply_dependent_run>(
          Kind::DependentRun, "DependentRun", 1, Origin::Cluster,
          [](auto& teller, auto& c) { return teller.job(c.name()) + " run after its parent"; }),
      command_row<apply_resume_pipeline, prepare_resume_pipeline>(
          Kind::ResumePipeline, "ResumePipeline", 9, Origin::User,
          [](auto& teller, auto& c) {
            const std::string& marked = c.request().marked_step();
            return name_pipeline_run(teller, c.root()) +
                   (marked.empty() ? " resumed" : ": " + teller.job(marked) + " marked as done");
          }),
      command_row<apply_cancel_pipeline, prepare_cancel_pipeline>(
          Kind::CancelPipeline, "CancelPipeline", kPipelineGraphVersion, Origin::User,
          [](auto& teller, auto& c) { return name_pipeline_run(teller, c.root()) + " canceled"; }),
      command_row<apply_advance_pipeline>(
          Kind::AdvancePipeline, "AdvancePipeline", kPipelineGraphVersion, Origin::Cluster,
          [](auto& teller, auto& c) {
            return "a pipeline run of " + teller.job(c.uid()) + " advanced";
          })};
  subject.rows = {
      {.prefix = kPipelineCountersKey, .is_readable = is_row_of<store::PipelineCounters>},
      {.prefix = "y/g/", .is_readable = is_graph_row, .owner = Owner::Job},
      {.prefix = kActiveRunRows, .is_readable = is_active_run_row, .owner = Owner::Job},
      {.prefix = "y/t/", .is_readable = is_pipeline_time_row, .owner = Owner::Job},
      {.prefix = "y/p/",
       .is_readable = is_pipeline_row,
       .owner = Owner::Job,
       .adapt = end_restored_pipeline},
      {.prefix = "y/s/",
       .is_readable = is_step_row,
       .owner = Owner::PipelineRoot,
       .adapt = end_restored_step},
  };
  subject.hooks = {.replay_requested = check_replay,
                   .run_opening = begin_step,
                   .run_retrying = retry_step,
                   .run_ended = end_step,
                   .result_corrected = correct_pipeline,
                   .times_recorded = block_below_missed_time,
                   .queue_canceled = cancel_queued_runs,
                   .backfill_canceled = cancel_backfill_steps,
                   .backfill_started_at_step = begin_backfill_at_step};
  subject.check_job = check_pipelines_of_job;
  subject.check = check_pipelines;
  return subject;
}

}  // namespace dkron::state
