#include "pipelines/requests.h"

#include "backfill.pb.h"
#include "core/state/features.h"
#include "core/state/pipelines/resume_plan.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "process_values.h"
#include "report.h"

namespace dkron::sim {
namespace {

struct PipelineUser {
  Random& random;
  const store::Reader& reader;
  Instant now;
  state::Control& leader;
  const store::PipelineRun& run;
  bool may_backfill;

  template <class Command>
  void submit(state::Kind kind, const Command& command) {
    leader.submit(state::make_write(kind, command), [](const auto&) {});
  }

  void resume(const state::ResumeRequest& request) {
    const auto plan = must(state::plan_resume(reader, run, now, request));
    store::ResumePipelineCommand command;
    *command.mutable_root() = run.root();
    command.mutable_jobs()->Assign(plan.jobs.begin(), plan.jobs.end());
    *command.mutable_request() = request;
    command.set_revision(run.revision());
    submit(state::Kind::ResumePipeline, command);
  }

  void cancel() {
    store::CancelPipelineCommand command;
    *command.mutable_root() = run.root();
    submit(state::Kind::CancelPipeline, command);
  }

  void replay(const store::PipelineStep& step) {
    const auto rows = must(state::list_messages<store::Execution>(
        reader, store::keys::executions_from(step.uid(), step.group())));
    if (rows.empty()) return;
    leader.submit(state::RunJob{.name = step.job(),
                                .respect_concurrency = random.below(2) == 0,
                                .inputs = model::to_execution(rows.back(), {}).inputs,
                                .repeats = model::to_execution(rows.back(), {}).id(),
                                .scheduled_at = model::get_time(rows.back().scheduled_at())},
                  [](const auto&) {});
  }

  void backfill(const std::string& from_step) {
    if (!may_backfill) return;
    store::StartBackfillCommand command;
    command.set_name(run.job());
    store::BackfillRequest& request = *command.mutable_request();
    const Instant to = run.has_scheduled_at() ? model::get_time(run.scheduled_at()) : now;
    model::set_time(request.mutable_from(), to - seconds(1 + random.below(15)));
    model::set_time(request.mutable_to(), to);
    request.set_include_dependents(true);
    request.set_from_step(from_step);
    request.set_missed_only(from_step.empty() && random.below(2) == 0);
    request.set_parallel(1 + static_cast<std::uint32_t>(random.below(3)));
    submit(state::Kind::StartBackfill, command);
  }

  void change(const store::PipelineStep& step) {
    state::ResumeRequest request;
    request.set_include_may_have_run(random.below(4) == 0);
    switch (random.below(10)) {
      case 0: return backfill(random.below(2) == 0 ? step.job() : "");
      case 1:
      case 2: return cancel();
      case 3: return replay(step);
      case 4: request.set_from_step(step.job()); break;
      case 5:
      case 6:
        request.set_marked_step(step.job());
        request.set_mark_reason("done by hand");
        (*request.mutable_marked_values())[kUserValueName] = step.job();
        break;
      default: break;
    }
    resume(request);
  }
};

}  // namespace

void request_pipeline_change(Random& random, const store::Reader& reader, Instant now,
                             state::Control& leader, bool may_backfill) {
  auto runs = must(state::list_messages<store::PipelineRun>(reader, "y/p/"));
  if (runs.empty()) return;
  std::ranges::stable_sort(runs, std::greater<>(),
                           [](const auto& run) { return run.root().group(); });
  if (random.below(4) != 0 && runs.size() > 5) runs.resize(5);
  PipelineUser user{random, reader, now, leader, runs[random.below(runs.size())], may_backfill};
  const auto steps = must(state::list_steps(reader, user.run.root()));
  if (!steps.empty()) user.change(steps[random.below(steps.size())]);
}

}  // namespace dkron::sim
