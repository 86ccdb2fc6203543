#include "core/state/owed/finish_plan.h"

#include <utility>

#include "core/state/backfill/backfill_rows.h"
#include "core/state/history/run_index.h"
#include "core/state/pipelines/root_backfill.h"
#include "core/state/pipelines/turned_off.h"
#include "core/state/start/policy.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

using FinishAction = FinishPlan::Action;

// A step that succeeded although it was replaced leaves only its children to run. If there is none
// to start, its success only has to be recorded.
Result<FinishPlan> plan_mark_of_replaced_step(const Pipeline& pipeline, const OwedEntry& entry) {
  const auto id = pipeline.graph().find(entry.step());
  DK_ASSIGN(const auto step, id ? pipeline.step(*id) : store::PipelineStep());
  if (!step.is_replaced() || step.outcome() != store::RunSummary::SUCCESS)
    return FinishPlan{FinishAction::Blocked, "none of its steps can start again"};
  FinishPlan plan{FinishAction::Resume};
  plan.request.set_marked_step(step.job());
  plan.request.set_mark_reason("it succeeded in run " + std::to_string(step.group()));
  return plan;
}

Result<FinishPlan> plan_finish_by_resume(const store::Reader& reader, std::uint64_t uid,
                                         const OwedEntry& entry, Instant now) {
  DK_ASSIGN(const auto pipeline, Pipeline::find(reader, pipeline_root(uid, entry.pipeline_run())));
  if (!pipeline) return FinishPlan{FinishAction::Blocked, "its pipeline run is no longer kept"};
  FinishPlan plan{FinishAction::Resume};
  const bool follows_mark = entry.awaits_turn() && entry.progress() != OwedEntry::IDLE;
  plan.request.set_only_waiting_steps(follows_mark);
  plan.request.set_include_may_have_run(needs_consent(entry) && !follows_mark);
  const bool marks_root =
      entry.has_root_success() && is_unsuccessful(pipeline->phase(kRootStep)) && !follows_mark;
  if (marks_root) {
    plan.request.set_marked_step(pipeline->run().job());
    plan.request.set_mark_reason("it succeeded in run " +
                                 std::to_string(entry.root_success().run()));
    *plan.request.mutable_marked_values() = entry.root_success().values();
  }
  DK_ASSIGN(const RootBackfill backfill, find_root_backfill(*pipeline));
  if (backfill == RootBackfill::Started && !marks_root)
    return FinishPlan{FinishAction::Blocked,
                      "a backfill has run its first job, but its values were not kept. Mark that "
                      "job as done with `dkron pipeline mark`, and pass any values with --value"};
  DK_ASSIGN(auto resume, plan_resume(reader, pipeline->run(), now, plan.request));
  if (resume.is_at_limit)
    return FinishPlan{FinishAction::Wait, "a pipeline run to finish (max_active_runs)",
                      store::LedgerRow::ACTIVE_RUNS};
  if (!resume.refusal.empty()) return FinishPlan{FinishAction::Blocked, resume.refusal};
  plan.resumed = std::move(resume.jobs);
  plan.following = std::move(resume.following);
  plan.merged = std::move(resume.merged);
  plan.passed_over = std::move(resume.passed_over);
  if (marks_root || !plan.resumed.empty()) return plan;
  for (const auto& [id, reason] : resume.skipped) {
    DK_ASSIGN(const bool is_off, is_step_turned_off(*pipeline, id, reason));
    if (is_off) resume.stopped.erase(pipeline->graph()[id].job());
  }
  auto stopped = resume.stopped.find(entry.step());
  if (stopped == resume.stopped.end()) stopped = resume.stopped.begin();
  if (stopped == resume.stopped.end()) return plan_mark_of_replaced_step(*pipeline, entry);
  return FinishPlan{
      .action = FinishAction::Blocked, .cause = stopped->second, .step = stopped->first};
}

// Unlike a backfill, a resume cannot start a root that is disabled or outside its period. A new
// pipeline run then takes over the time, provided that it repeats no success.
Result<bool> needs_new_pipeline(const store::Reader& reader, const store::JobDefinition& job,
                                const OwedEntry& entry, Instant now) {
  const bool is_inactive = job.disabled() || is_outside_period(job, now);
  if (!is_inactive || entry.kind() == OwedEntry::MANUAL) return false;
  DK_ASSIGN(const auto pipeline,
            Pipeline::find(reader, pipeline_root(job.uid(), entry.pipeline_run())));
  if (!pipeline || pipeline->run().lacks_inputs()) return false;
  DK_ASSIGN(const auto root, pipeline->step(kRootStep));
  if (!root.done_nodes().empty()) return false;
  const PipelineGraph& graph = pipeline->graph();
  for (StepId id = kRootStep + 1; id < graph.size(); ++id) {
    if (pipeline->phase(id) == StepPhase::Succeeded && !graph.is_finally(id) &&
        graph.follows(id, true))
      return false;
  }
  return true;
}

}  // namespace

bool is_outside_period(const store::JobDefinition& job, Instant now) {
  return now < model::get_time(job.starts_at()) ||
         (job.has_expires_at() && now > model::get_time(job.expires_at()));
}

bool spares_nodes(const store::JobState& job, const OwedEntry& entry) {
  return entry.pipeline_run() == 0 && (job.dependent_jobs().empty() || entry.is_root_only());
}

Result<TimesInProgress> TimesInProgress::read(const store::Reader& reader,
                                              const store::JobState& job) {
  TimesInProgress running(reader, job);
  if (job.open_groups() > 0) {
    DK_TRY(scan_prefix<store::OpenGroup>(reader, store::keys::groups_of(job.uid()),
                                         [&running](std::string_view, const store::OpenGroup& run) {
                                           if (run.manual_work() != 0)
                                             running.times_.insert(run.manual_work());
                                           if (run.has_scheduled_at())
                                             running.times_.insert(
                                                 index_time(model::get_time(run.scheduled_at())));
                                           return true;
                                         }));
  }
  DK_ASSIGN(const auto backfill, find_backfill(reader, job.uid()));
  if (!backfill || !has_pending(*backfill)) return running;
  DK_ASSIGN(const auto times, read_backfill_times(reader, job.uid()));
  for (std::size_t index = backfill->launched(); index < times.size(); ++index)
    running.times_.insert(index_time(times[index]));
  return running;
}

// Whether the entry's step was lost, but its node has returned and is still running it.
Result<bool> TimesInProgress::has_returned_step(const OwedEntry& entry) const {
  if (!entry.is_lost() || entry.pipeline_run() == 0) return false;
  DK_ASSIGN(const auto step,
            read_message<store::PipelineStep>(
                *reader_, step_key(pipeline_root(uid_, entry.pipeline_run()), entry.step())));
  DK_ASSIGN(const auto reopened, reader_->get(store::keys::group(step.uid(), entry.run())));
  DK_ASSIGN(const auto cluster, read_cluster(*reader_));
  return reopened && cluster_version_of(cluster) >= kSafeDefaultsVersion;
}

Result<bool> TimesInProgress::has(const OwedEntry& entry) const {
  if (entry.kind() == OwedEntry::UNLISTED || entry.kind() == OwedEntry::MERGED) return false;
  if (times_.contains(time_to_finish(entry))) return true;
  const Instant time = Instant::from_unix_nanos(time_to_finish(entry));
  if (has_pipelines_ && entry.pipeline_run() != 0) {
    DK_ASSIGN(const auto own, find_pipeline(*reader_, pipeline_root(uid_, entry.pipeline_run())));
    if (own && is_running(*own)) return true;
  }
  if (has_pipelines_ && entry.kind() != OwedEntry::MANUAL) {
    DK_ASSIGN(const auto run, find_pipeline_at(*reader_, uid_, time));
    if (run && is_running(*run)) return true;
  }
  if (entry.run() == 0) return false;
  DK_ASSIGN(const bool has_returned, has_returned_step(entry));
  if (has_returned) return true;
  // A lost run that turns out not to have started is queued again.
  DK_ASSIGN(const auto row,
            read_message<store::LedgerRow>(*reader_, store::keys::ledger(uid_, time)));
  return row.group() == 0 && row.reason() == store::LedgerRow::QUEUED;
}

Result<FinishPlan> plan_finish(const store::Reader& reader, const FoundJob& job,
                               const TimesInProgress& running, const OwedEntry& entry,
                               Instant now) {
  if (entry.kind() == OwedEntry::MERGED)
    return FinishPlan{FinishAction::Blocked, "its times are only counted"};
  if (entry.kind() == OwedEntry::UNLISTED)
    return FinishPlan{FinishAction::Blocked, "the leader has not listed its times yet"};
  DK_ASSIGN(const bool is_in_progress, running.has(entry));
  if (is_in_progress) return FinishPlan{FinishAction::InProgress};
  if (entry.pipeline_run() != 0) {
    DK_ASSIGN(auto plan, plan_finish_by_resume(reader, job.state.uid(), entry, now));
    if (plan.step != job.state.name()) return plan;
    DK_ASSIGN(const bool starts_anew, needs_new_pipeline(reader, job.definition, entry, now));
    if (!starts_anew) return plan;
  }
  const StartRequest request{RunKind::Backfill, now, now};
  DK_ASSIGN(const auto facts, read_start_facts(reader, job.definition, job.state, request));
  const Verdict verdict = may_start(facts, request);
  if (!verdict.starts())
    return FinishPlan{FinishAction::Wait, std::string(verdict.awaited), verdict.reason};
  return FinishPlan{entry.has_root_success() ? FinishAction::ContinueAfterRoot
                                             : FinishAction::Launch};
}

}  // namespace dkron::state
