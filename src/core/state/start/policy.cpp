// The table of obstacles. Each row is one obstacle, and each column one kind of run.
//
// The log of every release must replay to the same rows and responses. A cell therefore names the
// cluster version from which it applies, and the `cause` of a launch that waits must not change.
#include "core/state/start/policy.h"

#include <algorithm>
#include <array>

#include "core/state/reasons.h"
#include "core/state/start/doubt.h"
#include "lib/base/assert.h"

namespace dkron::state {
namespace {

using store::LedgerRow;
using Action = Verdict::Action;

// It has no default, so a row with a missing cell does not compile.
struct Cell {
  constexpr Cell(Action cell_action, ClusterVersion version)
      : action(cell_action), since(version) {}
  Action action;
  ClusterVersion since;
};

constexpr Cell kGo{Action::Start, kFirstClusterVersion};
constexpr Cell kWait{Action::Wait, kFirstClusterVersion};
constexpr Cell kQueue{Action::Queue, kFirstClusterVersion};
constexpr Cell kSkip{Action::Skip, kFirstClusterVersion};
constexpr Cell kDeny{Action::Refuse, kFirstClusterVersion};
constexpr Cell kWait9{Action::Wait, kSlotsVersion};
constexpr Cell kWait10{Action::Wait, kStartRulesVersion};
constexpr Cell kQueue10{Action::Queue, kStartRulesVersion};
constexpr Cell kSkip10{Action::Skip, kStartRulesVersion};
constexpr Cell kDeny10{Action::Refuse, kStartRulesVersion};
constexpr Cell kSkip11{Action::Skip, kUnreportedStepsVersion};
constexpr Cell kSkip12{Action::Skip, kSafeDefaultsVersion};

struct Obstacle {
  bool (*applies)(const StartFacts& facts, const StartRequest& run);
  LedgerRow::Reason reason;
  std::string_view cause;
  std::string_view awaited;
  std::array<Cell, 8> at_launch;  // By RunKind.
  std::array<Cell, 5> at_slot;    // For a run that waits for a slot; see find_cell().
};

// ---- When each obstacle applies

// The lost region cannot have run what was requested here during the pause.
bool is_before_takeover(const StartFacts& facts, const StartRequest& run) {
  const bool has_time = run.kind == RunKind::Scheduled || run.kind == RunKind::Queued;
  const auto& paused_at = facts.scheduler.unreported_pause_since;
  if (!has_time && paused_at && facts.version >= kRunReportsVersion) return run.time <= *paused_at;
  return run.time <= facts.scheduler.takeover_until;
}

bool was_launched_by_lost_servers(const StartFacts& facts, const StartRequest& run) {
  const bool has_time = run.kind == RunKind::Scheduled || run.kind == RunKind::Queued;
  const auto& until = facts.job.recalled_until;
  return run.is_recalled || (has_time && until && run.time <= *until);
}

// A manual run that was requested during the pause is meant to run.
bool is_in_recovery_pause(const StartFacts& facts, const StartRequest& run) {
  const auto& since = facts.scheduler.recovery_pause_since;
  return since && (run.kind != RunKind::Manual || run.time < *since);
}

bool is_passed_step(const StartFacts&, const StartRequest& run) {
  return run.was_passed;
}

template <Withdrawal Cause>
bool is_withdrawn(const StartFacts&, const StartRequest& run) {
  return run.withdrawal == Cause && !run.has_started;
}

bool is_in_pause(const StartFacts& facts, const StartRequest&) {
  return facts.scheduler.is_paused;
}

bool is_skipped_by_resume(const StartFacts& facts, const StartRequest& run) {
  const Instant until = facts.scheduler.skipped_until;
  return !until.is_zero() && run.time <= until && !run.has_started;
}

bool awaits_release(const StartFacts& facts, const StartRequest& run) {
  return facts.job.has_hold && !run.has_started;
}

// It would keep its concurrency key from other jobs for the whole hold.
bool blocks_others_in_hold(const StartFacts& facts, const StartRequest& run) {
  return run.is_awaited && awaits_release(facts, run);
}

// A backfill leaves the job and its key to regular runs, on all nodes.
bool is_job_busy(const StartFacts& facts, const StartRequest& run) {
  return run.is_at_parallel_limit || facts.rivals.has_open_runs || !facts.rivals.queued.empty();
}

bool is_job_disabled(const StartFacts& facts, const StartRequest& run) {
  return facts.job.is_disabled && !run.has_started;
}

bool is_before_start(const StartFacts& facts, const StartRequest& run) {
  return facts.job.starts_at && run.time < *facts.job.starts_at;
}

bool is_after_expiry(const StartFacts& facts, const StartRequest& run) {
  return facts.job.expires_at && run.time > *facts.job.expires_at;
}

// A time that comes from the ID of a run can be in the future, after the clock has been ahead.
bool is_within_hold(const StartFacts& facts, const StartRequest& run) {
  Instant time = run.waiting_since.value_or(run.time);
  if (facts.version >= kStartRulesVersion) time = std::min(time, run.now);
  return facts.job.is_on_hold(time) && !run.has_started;
}

// It would keep its pipeline run open, and unlisted as owed work, for the whole hold.
bool is_held_backfill_step(const StartFacts& facts, const StartRequest& run) {
  return run.kind == RunKind::BackfillStep && is_within_hold(facts, run);
}

template <NeedsState State>
bool has_needs_in(const StartFacts&, const StartRequest& run) {
  return run.needs == State;
}

template <bool SkipsMissed>
bool is_too_late(const StartFacts& facts, const StartRequest& run) {
  const JobFacts& job = facts.job;
  if (job.skips_missed != SkipsMissed || !job.max_delay || run.has_started) return false;
  return counted_delay(facts, run) > *job.max_delay ||
         (job.grace && run.now - run.time > *job.grace);
}

bool has_too_many_runs(const StartFacts& facts, const StartRequest&) {
  return facts.job.has_pool && facts.job.open_runs >= kWaitingJobRunsLimit;
}

// A resumed step would be skipped, or would cancel that run.
bool has_own_run(const StartFacts& facts, const StartRequest& run) {
  const Concurrency policy = facts.job.concurrency;
  return facts.job.open_runs > 0 && !run.is_catching_up &&
         (policy == Concurrency::Forbid || policy == Concurrency::Replace);
}

// A resume makes jobs due together that their schedules keep apart. A catch-up waits in any case.
bool meets_rival_after_pause(const StartFacts& facts, const StartRequest& run,
                             const Holder& holder) {
  const bool has_time = run.kind == RunKind::Scheduled || run.kind == RunKind::Queued;
  return facts.version >= kQueuedAfterPauseVersion && has_time && !run.is_catching_up &&
         !holder.job_name.empty() && run.time < facts.scheduler.resumed_at;
}

// `forbid` gives up a time for the job's own run, which does the same work. That of another job
// does not, and two jobs with one schedule would starve one of them.
bool meets_other_job(const StartFacts& facts, const StartRequest& run, const Holder& holder) {
  return facts.version >= kSafeDefaultsVersion && !run.is_catching_up && !holder.job_name.empty();
}

// A backfill must not cost a regular run, nor may a run that has not even started, so a run queues
// behind those even with `forbid`.
bool may_queue(const StartFacts& facts, const StartRequest& run) {
  const auto holder = find_holder(facts, run);
  return holder && !facts.job.has_queued_run &&
         (facts.job.concurrency == Concurrency::Queue || holder->is_backfill ||
          holder->group == 0 || meets_rival_after_pause(facts, run, *holder) ||
          meets_other_job(facts, run, *holder));
}

bool is_excluded(const StartFacts& facts, const StartRequest& run) {
  return find_holder(facts, run) && !may_queue(facts, run);
}

bool is_excluded_in_catch_up(const StartFacts& facts, const StartRequest& run) {
  return run.is_catching_up && is_excluded(facts, run);
}

template <bool Waits>
bool is_behind_earlier_run(const StartFacts&, const StartRequest& run) {
  return run.is_behind_earlier_run && run.is_catching_up == Waits;
}

bool would_replace_in_catch_up(const StartFacts& facts, const StartRequest& run) {
  return run.is_catching_up && facts.job.concurrency == Concurrency::Replace &&
         facts.job.open_runs > 0;
}

bool is_at_limit(const StartFacts& facts, const StartRequest&) {
  return facts.job.is_at_active_limit;
}

bool may_queue_at_limit(const StartFacts& facts, const StartRequest&) {
  return facts.job.is_at_active_limit && !facts.job.has_queued_run &&
         (facts.job.concurrency == Concurrency::Queue || facts.job.has_active_backfill);
}

bool is_at_limit_in_catch_up(const StartFacts& facts, const StartRequest& run) {
  return run.is_catching_up && facts.job.is_at_active_limit;
}

bool is_in_paused_pool(const StartFacts& facts, const StartRequest&) {
  return facts.is_pool_paused;
}

// ---- The table

constexpr std::string_view kResume = "the scheduler to be resumed";
constexpr std::string_view kEndOfRun = "a run in progress to finish";
constexpr std::string_view kAtLimit = "it is at its max_active_runs";
constexpr std::string_view kEndOfPipeline = "a pipeline run to finish (max_active_runs)";
constexpr std::string_view kIsBehind = "an earlier pipeline run must pass this step first";

// The first obstacle decides, with two exceptions. A refusal takes precedence, because it records
// nothing. And a run that waits for a slot is skipped as soon as it is certain not to start.
//
// A scheduled time is not launched before a takeover or after its deadline either, but the leader
// records such times as ranges, before it asks (scheduler::plan).
//
// clang-format off
constexpr std::array kObstacles{
    //  At launch:
    //   Scheduled Queued   Dependent Resumed  Manual   Retry    Backfill BackfillStep
    //  Waiting for a slot:
    //   Scheduled Dependent Manual   Retry    Backfill
    Obstacle{is_before_takeover, LedgerRow::FAILOVER, "it may have run in the lost region", "",
        {kGo,      kSkip,   kGo,      kGo,     kGo,     kGo,     kGo,     kGo},
        {kSkip,    kSkip,   kSkip,    kGo,     kSkip}},
    Obstacle{was_launched_by_lost_servers, LedgerRow::RESTORED, "it ran before a recovery", "",
        {kSkip,    kSkip,   kSkip,    kGo,     kGo,     kGo,     kGo,     kSkip},
        {kGo,      kGo,     kGo,      kGo,     kGo}},
    Obstacle{is_withdrawn<Withdrawal::PipelineCanceled>, LedgerRow::CANCELED,
             "its pipeline run was canceled", "",
        {kGo,      kGo,     kSkip10,  kGo,     kGo,     kGo,     kGo,     kSkip10},
        {kGo,      kGo,     kGo,      kGo,     kGo}},
    Obstacle{is_in_recovery_pause, LedgerRow::PAUSED, "the scheduler is paused", kResume,
        {kDeny,    kWait9,  kWait9,   kGo,     kGo,     kWait9,  kWait,   kWait9},
        {kWait,    kWait,   kWait,    kWait,   kWait}},
    Obstacle{is_in_doubt, LedgerRow::FAILOVER, "it may have run on the lost servers", "",
        {kSkip12,  kSkip12, kSkip11,  kGo,     kGo,     kSkip12, kGo,     kSkip11},
        {kSkip12,  kSkip12, kSkip12,  kSkip12, kSkip12}},
    Obstacle{is_passed_step, LedgerRow::RESTORED, "a later step ran before a recovery", "",
        {kGo,      kGo,     kSkip11,  kGo,     kGo,     kGo,     kGo,     kSkip11},
        {kSkip11,  kSkip11, kSkip11,  kSkip11, kSkip11}},
    Obstacle{is_withdrawn<Withdrawal::BackfillCanceled>, LedgerRow::NONE,
             "its backfill was canceled", "",
        {kGo,      kGo,     kGo,      kGo,     kGo,     kGo,     kGo,     kSkip},
        {kGo,      kGo,     kGo,      kGo,     kGo}},
    Obstacle{is_withdrawn<Withdrawal::Replaced>, LedgerRow::SUPERSEDED,
             "a newer run has replaced it", "",
        {kGo,      kGo,     kGo,      kGo,     kGo,     kGo,     kGo,     kGo},
        {kSkip,    kSkip,   kGo,      kGo,     kGo}},
    Obstacle{is_withdrawn<Withdrawal::Edited>, LedgerRow::EDITED, "the job was edited", "",
        {kGo,      kGo,     kGo,      kGo,     kGo,     kGo,     kGo,     kGo},
        {kSkip,    kSkip,   kGo,      kGo,     kGo}},
    Obstacle{is_in_pause, LedgerRow::PAUSED, "the scheduler is paused", kResume,
        {kDeny,    kWait,   kGo,      kGo,     kGo,     kGo,     kWait,   kWait},
        {kWait,    kGo,     kGo,      kGo,     kWait}},
    Obstacle{is_skipped_by_resume, LedgerRow::PAUSED, "the resume skipped its time", "",
        {kDeny,    kSkip,   kGo,      kGo,     kGo,     kGo,     kGo,     kGo},
        {kSkip,    kGo,     kGo,      kGo,     kGo}},
    Obstacle{awaits_release, LedgerRow::HELD, "the job is on hold",
             "the job to be released from its hold",
        {kGo,      kGo,     kGo,      kGo,     kGo,     kGo,     kWait,   kGo},
        {kGo,      kGo,     kGo,      kGo,     kWait10}},
    Obstacle{is_held_backfill_step, LedgerRow::HELD, "it is on hold", "",
        {kGo,      kGo,     kGo,      kGo,     kGo,     kGo,     kGo,     kGo},
        {kGo,      kGo,     kGo,      kGo,     kSkip11}},
    Obstacle{blocks_others_in_hold, LedgerRow::HELD,
             "the job is on hold, and a regular run is waiting for this one", "",
        {kGo,      kGo,     kGo,      kGo,     kGo,     kGo,     kGo,     kGo},
        {kGo,      kGo,     kGo,      kGo,     kSkip10}},
    Obstacle{is_job_busy, LedgerRow::CONCURRENCY, "another run must finish first", kEndOfRun,
        {kGo,      kGo,     kGo,      kGo,     kGo,     kGo,     kWait,   kWait},
        {kGo,      kGo,     kGo,      kGo,     kGo}},
    Obstacle{is_job_disabled, LedgerRow::DISABLED, "it is disabled", "",
        {kSkip,    kSkip,   kSkip,    kDeny,   kGo,     kGo,     kGo,     kSkip},
        {kSkip,    kSkip,   kGo,      kGo,     kGo}},
    Obstacle{is_before_start, LedgerRow::NOT_STARTED_YET, "its starts_at has not come", "",
        {kSkip,    kSkip,   kSkip,    kDeny10, kGo,     kGo,     kGo,     kSkip},
        {kGo,      kGo,     kGo,      kGo,     kGo}},
    Obstacle{is_after_expiry, LedgerRow::EXPIRED, "it has expired", "",
        {kSkip,    kSkip,   kSkip,    kDeny10, kGo,     kGo,     kGo,     kSkip},
        {kGo,      kGo,     kGo,      kGo,     kGo}},
    Obstacle{is_within_hold, LedgerRow::HELD, "it is on hold", "",
        {kSkip,    kSkip,   kSkip,    kDeny,   kDeny,   kGo,     kGo,     kSkip},
        {kSkip,    kSkip,   kGo,      kGo,     kGo}},
    Obstacle{has_needs_in<NeedsState::Unmet>, LedgerRow::AWAITING_NEEDS,
             "a job that it needs has not succeeded", "a job that it needs to succeed",
        {kQueue10, kWait10, kGo,      kGo,     kGo,     kGo,     kWait10, kGo},
        {kGo,      kGo,     kGo,      kGo,     kGo}},
    Obstacle{has_needs_in<NeedsState::Overdue>, LedgerRow::NEEDS_UNMET,
             "a job that it needs did not succeed within max_wait", "",
        {kSkip10,  kSkip10, kGo,      kGo,     kGo,     kGo,     kSkip10, kGo},
        {kGo,      kGo,     kGo,      kGo,     kGo}},
    Obstacle{is_too_late<true>, LedgerRow::POLICY_SKIP, "its missed-run policy is skip", "",
        {kGo,      kSkip10, kGo,      kGo,     kGo,     kGo,     kGo,     kGo},
        {kSkip10,  kGo,     kGo,      kGo,     kGo}},
    Obstacle{is_too_late<false>, LedgerRow::OUTSIDE_WINDOW, "its missed-run window has passed", "",
        {kGo,      kSkip10, kGo,      kGo,     kGo,     kGo,     kGo,     kGo},
        {kSkip10,  kGo,     kGo,      kGo,     kGo}},
    Obstacle{has_too_many_runs, LedgerRow::OVERLOAD, "too many of its runs are waiting", "",
        {kSkip,    kSkip,   kSkip,    kDeny10, kGo,     kGo,     kGo,     kSkip},
        {kGo,      kGo,     kGo,      kGo,     kGo}},
    Obstacle{has_own_run, LedgerRow::CONCURRENCY, "another of its runs is in progress", "",
        {kGo,      kGo,     kGo,      kDeny,   kGo,     kGo,     kGo,     kGo},
        {kGo,      kGo,     kGo,      kGo,     kGo}},
    Obstacle{is_behind_earlier_run<true>, LedgerRow::CONCURRENCY, kIsBehind,
             "an earlier pipeline run to pass this step",
        {kGo,      kGo,     kWait10,  kGo,     kGo,     kGo,     kGo,     kWait10},
        {kGo,      kGo,     kGo,      kGo,     kGo}},
    Obstacle{is_behind_earlier_run<false>, LedgerRow::CONCURRENCY, kIsBehind, "",
        {kGo,      kGo,     kSkip10,  kGo,     kGo,     kGo,     kGo,     kGo},
        {kGo,      kGo,     kGo,      kGo,     kGo}},
    Obstacle{would_replace_in_catch_up, LedgerRow::CONCURRENCY,
             "another of its runs is in progress", kEndOfRun,
        {kGo,      kWait10, kWait10,  kGo,     kGo,     kGo,     kGo,     kGo},
        {kGo,      kGo,     kGo,      kGo,     kGo}},
    Obstacle{awaits_earlier_turn, LedgerRow::CONCURRENCY, "an earlier run is about to start",
             "an earlier run to start",
        {kWait10,  kWait10, kWait10,  kDeny10, kDeny10, kGo,     kGo,     kGo},
        {kGo,      kGo,     kGo,      kGo,     kGo}},
    Obstacle{may_queue, LedgerRow::QUEUED, "a conflicting run is in progress", kEndOfRun,
        {kQueue,   kQueue,  kQueue,   kGo,     kDeny,   kGo,     kGo,     kGo},
        {kGo,      kGo,     kGo,      kGo,     kGo}},
    Obstacle{is_excluded_in_catch_up, LedgerRow::CONCURRENCY, "a conflicting run is in progress",
             kEndOfRun,
        {kWait9,   kWait10, kWait10,  kGo,     kGo,     kGo,     kGo,     kGo},
        {kGo,      kGo,     kGo,      kGo,     kGo}},
    Obstacle{is_excluded, LedgerRow::CONCURRENCY, "a conflicting run is in progress", "",
        {kSkip,    kSkip,   kSkip,    kDeny10, kDeny,   kGo,     kGo,     kGo},
        {kGo,      kGo,     kGo,      kGo,     kGo}},
    Obstacle{may_queue_at_limit, LedgerRow::QUEUED, kAtLimit, kEndOfPipeline,
        {kQueue10, kQueue10, kGo,      kGo,     kGo,     kGo,     kGo,     kGo},
        {kGo,      kGo,     kGo,      kGo,     kGo}},
    Obstacle{is_at_limit_in_catch_up, LedgerRow::ACTIVE_RUNS, kAtLimit, kEndOfPipeline,
        {kWait10,  kWait10, kGo,      kGo,     kGo,     kGo,     kGo,     kGo},
        {kGo,      kGo,     kGo,      kGo,     kGo}},
    Obstacle{is_at_limit, LedgerRow::ACTIVE_RUNS, kAtLimit, kEndOfPipeline,
        {kSkip10,  kSkip10, kGo,      kGo,     kDeny10, kGo,     kWait10, kGo},
        {kGo,      kGo,     kGo,      kGo,     kGo}},
    Obstacle{is_in_paused_pool, LedgerRow::POOL_PAUSED, "its pool is paused",
             "its pool to be resumed",
        {kGo,      kGo,     kGo,      kGo,     kGo,     kGo,     kGo,     kGo},
        {kWait10,  kWait10, kWait10,  kWait10, kWait10}},
};
// clang-format on

const Cell& find_cell(const Obstacle& obstacle, const StartRequest& run) {
  if (!run.waiting_since) return obstacle.at_launch.at(static_cast<std::size_t>(run.kind));
  switch (run.kind) {
    case RunKind::Scheduled:
    case RunKind::Queued: return obstacle.at_slot[0];
    case RunKind::Dependent:
    case RunKind::Resumed: return obstacle.at_slot[1];
    case RunKind::Manual: return obstacle.at_slot[2];
    case RunKind::Retry: return obstacle.at_slot[3];
    case RunKind::Backfill:
    case RunKind::BackfillStep: break;
  }
  return obstacle.at_slot[4];
}

}  // namespace

Verdict may_start(const StartFacts& facts, const StartRequest& request) {
  DK_ASSERT(!request.has_started || request.waiting_since);
  Verdict verdict;
  for (const Obstacle& obstacle : kObstacles) {
    const Cell& cell = find_cell(obstacle, request);
    const bool is_final =
        cell.action == Action::Refuse || (cell.action == Action::Skip && request.waiting_since);
    if (cell.action == Action::Start || facts.version < cell.since ||
        !(verdict.starts() || is_final) || !obstacle.applies(facts, request))
      continue;
    verdict = {cell.action, obstacle.reason, {}, obstacle.cause, obstacle.awaited};
    if (is_final) break;
  }
  if (verdict.reason == LedgerRow::CONCURRENCY || verdict.reason == LedgerRow::QUEUED)
    verdict.holder = find_holder(facts, request).value_or(Holder());
  return verdict;
}

std::optional<Instant> find_deadline(const StartFacts& facts, StartRequest request) {
  if (!facts.job.max_delay) return std::nullopt;
  Instant deadline = request.time + *facts.job.max_delay;
  if (excuses_wait(facts, request)) {
    const bool is_counting = facts.scheduler.is_paused || facts.is_pool_paused;
    if (!is_counting && !facts.job.grace) return std::nullopt;
    deadline = request.now + (*facts.job.max_delay - counted_delay(facts, request));
    if (facts.job.grace) {
      const Instant end_of_grace = request.time + *facts.job.grace;
      deadline = is_counting ? std::min(deadline, end_of_grace) : end_of_grace;
    }
  }
  request.now = deadline + nanoseconds(1);
  if (!is_past_deadline(may_start(facts, request).reason)) return std::nullopt;
  return deadline;
}

}  // namespace dkron::state
