// When reports end the doubt about work, it is plainly owed. If only that doubt has kept it from
// starting, and the job's own policy still wants it, it is then finished without a user's request.
#include <algorithm>
#include <vector>

#include "core/state/cluster/scheduler_pause.h"
#include "core/state/definitions/job_facts.h"
#include "core/state/history/run_index.h"
#include "core/state/owed/rules.h"
#include "core/state/pipelines/pipeline.h"
#include "core/state/pipelines/pipeline_rows.h"
#include "core/state/reports/rules.h"
#include "core/state/runs/doubtful_attempts.h"
#include "core/state/runs/run_outcome.h"
#include "core/state/views.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

enum class Withheld : std::uint8_t {
  Nothing,   // Or not only: a step has also failed, or was skipped for another reason.
  Times,     // The missed-run policy decides about them.
  Progress,  // Steps and retries have no window.
};

Result<Withheld> find_withheld_steps(const Pipeline& pipeline) {
  if (pipeline.run().stop() != store::PipelineRun::NOT_STOPPED) return Withheld::Nothing;
  Withheld withheld = Withheld::Nothing;
  for (StepId id = 0; id < pipeline.graph().size(); ++id) {
    if (!is_unsuccessful(pipeline.phase(id)) || pipeline.phase(id) == StepPhase::Blocked) continue;
    DK_ASSIGN(const auto step, pipeline.step(id));
    DK_ASSIGN(const auto attempts, read_attempts(pipeline.reader(), step.uid(), step.group()));
    const bool is_skipped = step.group() == 0 && step.reason() == store::LedgerRow::FAILOVER;
    const bool lacks_retry = step.group() != 0 && step.is_lost() && has_withheld_retry(attempts);
    if (!is_skipped && !lacks_retry) return Withheld::Nothing;
    if (withheld == Withheld::Nothing)
      withheld = id == kRootStep && is_skipped ? Withheld::Times : Withheld::Progress;
  }
  return withheld;
}

Result<Withheld> find_withheld(const OwedList& list, const OwedEntry& entry) {
  if (!entry.is_lost() || entry.progress() != OwedEntry::IDLE) return Withheld::Nothing;
  if (entry.pipeline_run() != 0) {
    DK_ASSIGN(const auto pipeline,
              Pipeline::find(list.reader(), pipeline_root(list.uid(), entry.pipeline_run())));
    return pipeline ? find_withheld_steps(*pipeline) : Withheld::Nothing;
  }
  if (entry.run() == 0)
    return entry.reason() == store::LedgerRow::FAILOVER ? Withheld::Times : Withheld::Nothing;
  DK_ASSIGN(const auto attempts, read_attempts(list.reader(), list.uid(), entry.run()));
  return has_withheld_retry(attempts) ? Withheld::Progress : Withheld::Nothing;
}

// The oldest time that the job's missed-run policy would launch now. Nullopt if there is none.
Result<std::optional<Instant>> find_oldest_wanted_time(const OwedList& list, Instant now) {
  const auto& [definition, state] = list.job();
  DK_ASSIGN(const auto scheduler, read_scheduler(list.reader()));
  if (scheduler.has_pause()) return std::nullopt;  // Its resume may skip them.
  const JobFacts job = facts_of(definition, state);
  const Instant oldest =
      std::max(now - job.max_delay.value_or(model::default_window_of(definition)),
               skip_limit(scheduler, now) + nanoseconds(1));
  if (definition.missed_runs().policy() == store::MissedRuns::ALL) return oldest;
  if (state.has_next() && model::get_time(state.next()) <= now) return std::nullopt;
  return std::max(oldest, model::get_time(state.last_instant()));
}

Result<void> resolve_doubt(Txn& txn, std::uint64_t uid, Instant now) {
  DK_ASSIGN(auto list, OwedList::open(txn, uid));
  if (!list || list->job().state.owed().uncertain_times() == 0) return {};
  DK_ASSIGN(const auto oldest, find_oldest_wanted_time(*list, now));
  DK_ASSIGN(const auto entries, list_messages<OwedEntry>(txn.batch(), owed_rows_of(uid)));
  std::vector<store::OwedRange> wanted;
  for (const OwedEntry& entry : entries) {
    DK_ASSIGN(const Withheld withheld, find_withheld(*list, entry));
    if (withheld == Withheld::Nothing || (withheld == Withheld::Times && !oldest)) continue;
    store::OwedRange& range = wanted.emplace_back();
    range.set_kind(entry.kind());
    range.set_first(withheld == Withheld::Times ? std::max(entry.first(), index_time(*oldest))
                                                : time_to_finish(entry));
    range.set_last(entry.last());
    if (range.first() > range.last()) wanted.pop_back();
  }
  DK_TRY(clear_unreported(*list));
  DK_TRY(list->save());
  if (wanted.empty() || list->job().definition.disabled()) return {};

  // Without consent, the request leaves out what is still in doubt.
  store::ChangeOwedCommand request;
  request.set_uid(uid);
  request.set_by("dkron");
  model::set_time(request.mutable_now(), now);
  for (store::OwedRange& range : wanted) {
    // A time that is no longer in doubt may have joined the job's LATEST entry.
    DK_ASSIGN(const auto listed, find_owed_time(txn.batch(), uid, range.last()));
    if (range.kind() != OwedEntry::MANUAL)
      range.set_kind(listed ? listed->kind() : OwedEntry::TIMES);
    *request.add_ranges() = range;
  }
  return apply_change_owed(txn, request).transform([](const Outcome&) {});
}

void resolve_later(Txn& txn, std::uint64_t uid, Instant now) {
  txn.defer([uid, now](Txn& later) { return resolve_doubt(later, uid, now); });
}

}  // namespace

Result<void> resolve_all_doubt(Txn& txn, Instant now) {
  DK_ASSIGN(const auto lost, find_lost_history(txn.batch()));
  DK_ASSIGN(const auto owing, list_owing_jobs(txn.batch()));
  for (const std::uint64_t uid : owing) {
    if (lost) {
      resolve_later(txn, uid, now);
    } else {
      DK_TRY(OwedList::edit_later(txn, uid, clear_unreported));
    }
  }
  return {};
}

// The reports may have come while another of its steps was running.
Result<void> resolve_finished_pipeline(Txn& txn, const store::JobState& root,
                                       store::PipelineRun* run, bool) {
  if (has_succeeded(*run) || run->superseded_by() != 0 || run->is_dismissed()) return {};
  DK_ASSIGN(const auto lost, find_lost_history(txn.batch()));
  if (lost && lost->knew(run->root().group(), run->is_recalled()))
    resolve_later(txn, root.uid(), model::get_time(run->finished_at()));
  return {};
}

}  // namespace dkron::state
