#include "core/runner/owed/owed_advice.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "core/state/backfill/backfill_rows.h"
#include "core/state/owed/blocking_run.h"
#include "core/state/pools/pools.h"
#include "core/state/runs/run_history.h"
#include "core/state/start/policy.h"
#include "core/state/start/rivals.h"
#include "core/state/typed_rows.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"

namespace dkron::runner {
namespace {

using AdvisedAction = OwedAdvice::Action;
using PlannedAction = state::FinishPlan::Action;
using OwedObstacle = std::optional<OwedAdvice>;

// Without a success to compare it with, every repair that takes a minute would be canceled. The
// limit grows with a canceled run, so that the next one gets further.
Result<bool> may_be_long_repair(const store::Reader& reader, const store::OpenGroup& run,
                                Duration age) {
  constexpr Duration kShortestLimit = hours(6);
  if (!run.finishes_owed()) return false;
  DK_ASSIGN(const auto runs, state::list_runs(reader, run.uid()));
  Duration longest(0);
  for (const state::RunRecord& one : runs) {
    if (one.outcome == store::RunSummary::SUCCESS) return false;
    longest = std::max(longest, one.running_time);
  }
  return age <= kShortestLimit || age / 3 <= longest;
}

// What a user must undo before a free slot can end the wait.
Result<OwedObstacle> find_stop_of_wait(const store::Reader& reader, const state::FoundJob& job,
                                       const store::OpenGroup& run, const store::Target& waiting,
                                       Instant now) {
  DK_ASSIGN(const state::Verdict verdict,
            state::may_take_slot(reader, job.definition, job.state, run, waiting, now));
  if (verdict.action != state::Verdict::Action::Wait) return std::nullopt;
  switch (verdict.reason) {
    case store::LedgerRow::HELD: return OwedAdvice{AdvisedAction::Release, job.state.name()};
    case store::LedgerRow::PAUSED: return OwedAdvice{AdvisedAction::ResumeScheduler};
    case store::LedgerRow::POOL_PAUSED:
      return OwedAdvice{AdvisedAction::ResumePool, waiting.pool()};
    default: return std::nullopt;
  }
}

// Of one run of the job, or of its oldest one if `id` is 0.
Result<OwedObstacle> find_stuck_run(const store::Reader& reader, std::uint64_t uid, std::int64_t id,
                                    Instant now) {
  std::optional<store::OpenGroup> run;
  DK_TRY(state::scan_prefix<store::OpenGroup>(
      reader, id == 0 ? store::keys::groups_of(uid) : store::keys::group(uid, id),
      [&run](std::string_view, const store::OpenGroup& first) {
        run = first;
        return false;
      }));
  DK_ASSIGN(const auto job, state::find_job_rows(reader, uid));
  if (!run || !job) return std::nullopt;
  const auto waiting =
      std::ranges::find(run->targets(), store::Target::WAITING, &store::Target::phase);
  if (waiting != run->targets().end()) return find_stop_of_wait(reader, *job, *run, *waiting, now);
  const auto is_ending = [](const store::Target& target) {
    return target.phase() == store::Target::FINAL || !target.canceled_by().empty();
  };
  if (std::ranges::all_of(run->targets(), is_ending))
    return OwedAdvice{.action = AdvisedAction::Wait, .detail = "a canceled run has yet to end"};
  // The wait for a slot is not part of its age.
  state::BlockingRun aged{job->state.name(), uid, run->group()};
  for (const store::Target& target : run->targets()) {
    if (target.has_admitted_at())
      aged.id = std::max(aged.id, model::get_time(target.admitted_at()).unix_nanos());
  }
  DK_ASSIGN(const bool hangs, state::is_hung(reader, aged, now));
  DK_ASSIGN(const bool is_spared,
            may_be_long_repair(reader, *run, now - Instant::from_unix_nanos(aged.id)));
  if (!hangs || is_spared) return std::nullopt;
  return OwedAdvice{AdvisedAction::CancelRun, job->state.name(), run->group()};
}

// Of the job, or of one that shares its concurrency key.
Result<OwedObstacle> find_stuck_rival(const store::Reader& reader, std::uint64_t uid, Instant now) {
  DK_ASSIGN(const auto job, state::find_job_rows(reader, uid));
  if (!job) return std::nullopt;
  DK_ASSIGN(const auto rivals, state::rivals_of(reader, job->definition, job->state));
  for (const state::FoundJob& rival : rivals) {
    if (rival.state.open_groups() == 0) continue;
    DK_ASSIGN(auto stuck, find_stuck_run(reader, rival.state.uid(), 0, now));
    if (stuck) return stuck;
  }
  return std::nullopt;
}

// A pipeline run is judged by its open steps, because a resumed one can have any age.
Result<OwedObstacle> find_stuck_step(const store::Reader& reader, const state::BlockingRun& run,
                                     Instant now) {
  if (!run.is_pipeline) return find_stuck_run(reader, run.uid, run.id, now);
  DK_ASSIGN(const auto pipeline,
            state::Pipeline::find(reader, state::pipeline_root(run.uid, run.id)));
  for (state::StepId id = 0; pipeline && id < pipeline->graph().size(); ++id) {
    if (!state::is_open(pipeline->phase(id))) continue;
    DK_ASSIGN(const auto step, pipeline->step(id));
    const bool has_run = pipeline->phase(id) == state::StepPhase::Started;
    const std::uint64_t uid = pipeline->graph()[id].uid();
    DK_ASSIGN(auto stuck, has_run ? find_stuck_run(reader, uid, step.group(), now)
                                  : find_stuck_rival(reader, uid, now));
    if (stuck) return stuck;
  }
  return std::nullopt;
}

// The run that made the job skip the time, or one for which finishing it has to wait.
Result<OwedObstacle> find_run_in_the_way(const store::Reader& reader, const store::JobState& job,
                                         const state::OwedEntry& entry, bool waits, Instant now) {
  std::vector<state::OwedEntry> probes{entry};
  if (waits) {
    probes.emplace_back().set_reason(store::LedgerRow::ACTIVE_RUNS);
    model::set_time(probes.back().mutable_changed_at(), now);
  }
  for (const state::OwedEntry& probe : probes) {
    DK_ASSIGN(const auto run, state::find_blocking_run(reader, job, probe));
    if (!run) continue;
    DK_ASSIGN(auto stuck, find_stuck_step(reader, *run, now));
    if (stuck) return stuck;
  }
  return waits ? find_stuck_rival(reader, job.uid(), now) : OwedObstacle();
}

// A time counts as in progress while a backfill has yet to launch it, also if that cannot go on.
Result<OwedObstacle> find_stop_of_backfill(const store::Reader& reader, const state::FoundJob& job,
                                           const state::OwedEntry& entry, Instant now) {
  const state::StartRequest request{state::RunKind::Backfill, now, now};
  DK_ASSIGN(const auto facts, state::read_start_facts(reader, job.definition, job.state, request));
  const store::LedgerRow::Reason reason = state::may_start(facts, request).reason;
  if (reason != store::LedgerRow::HELD && reason != store::LedgerRow::PAUSED) return std::nullopt;
  const Instant time = Instant::from_unix_nanos(state::time_to_finish(entry));
  DK_ASSIGN(const bool is_pending, state::is_pending_in_backfill(reader, job.state.uid(), time));
  if (!is_pending) return std::nullopt;
  return reason == store::LedgerRow::HELD ? OwedAdvice{AdvisedAction::Release, job.state.name()}
                                          : OwedAdvice{AdvisedAction::ResumeScheduler};
}

Result<OwedAdvice> advise_on_blocked(const store::Reader& reader, const state::FinishPlan& plan,
                                     Instant now) {
  DK_ASSIGN(const auto step, state::find_job_rows(reader, plan.step));
  if (step && step->state.has_hold()) return OwedAdvice{AdvisedAction::Release, plan.step};
  if (step && step->definition.disabled()) return OwedAdvice{AdvisedAction::Enable, plan.step};
  const bool is_root = step && model::parents_of(step->definition).empty();
  return OwedAdvice{AdvisedAction::Inspect, plan.step, 0, plan.cause,
                    is_root && state::is_outside_period(step->definition, now)};
}

}  // namespace

Result<OwedAdvice> advise_on_owed(const store::Reader& reader, const state::FoundJob& job,
                                  const state::TimesInProgress& running,
                                  const state::OwedEntry& entry, Instant now) {
  DK_ASSERT(state::is_valid(entry));
  DK_ASSIGN(const auto plan, state::plan_finish(reader, job, running, entry, now));
  if (entry.kind() == state::OwedEntry::MERGED)
    return OwedAdvice{.action = AdvisedAction::Dismiss, .detail = plan.cause};
  if (entry.kind() == state::OwedEntry::UNLISTED)
    return OwedAdvice{.action = AdvisedAction::Wait, .detail = plan.cause};
  if (plan.action == PlannedAction::Blocked) return advise_on_blocked(reader, plan, now);
  if (plan.reason == store::LedgerRow::HELD)
    return OwedAdvice{AdvisedAction::Release, job.state.name()};
  // The times that its failure limit has cost are listed only then.
  if (job.state.has_disabled_from() && state::must_each_succeed(job.definition))
    return OwedAdvice{AdvisedAction::Enable, job.state.name()};
  if (plan.reason == store::LedgerRow::PAUSED) return OwedAdvice{AdvisedAction::ResumeScheduler};
  const bool is_running = plan.action == PlannedAction::InProgress;
  if (is_running) {
    DK_ASSIGN(auto stop, find_stop_of_backfill(reader, job, entry, now));
    if (stop) return std::move(*stop);
  }
  const bool waits = plan.action == PlannedAction::Wait;
  DK_ASSIGN(auto obstacle, find_run_in_the_way(reader, job.state, entry, waits || is_running, now));
  if (obstacle) return std::move(*obstacle);
  if (is_running)
    return OwedAdvice{.action = AdvisedAction::Wait,
                      .detail = "it is in progress; see `dkron runs --outcome running,waiting`"};
  DK_ASSIGN(const auto pool, state::find_pool(reader, job.definition.pool()));
  if (plan.action == PlannedAction::Launch && pool && pool->has_pause())
    return OwedAdvice{AdvisedAction::ResumePool, pool->name()};
  if (entry.progress() == state::OwedEntry::IDLE)
    return OwedAdvice{.merged = plan.merged, .passed_over = plan.passed_over};
  return OwedAdvice{.action = AdvisedAction::Wait,
                    .detail = "it is being finished, and waits for " +
                              (waits ? plan.cause : "its turn and a matching node")};
}

}  // namespace dkron::runner
