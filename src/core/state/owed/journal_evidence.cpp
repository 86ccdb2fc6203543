#include "core/state/owed/journal_evidence.h"

#include <algorithm>
#include <utility>

#include "core/state/history/run_index.h"
#include "core/state/pipelines/pipeline.h"
#include "core/state/pipelines/pipeline_rows.h"
#include "core/state/reasons.h"
#include "core/state/runs/doubtful_attempts.h"
#include "core/state/runs/ledger_notes.h"
#include "core/state/runs/run_outcome.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"

namespace dkron::state {
namespace {

// Only the steps that are left matter.
Result<bool> are_steps_reported(const OwedList& list, const LostHistory& lost, std::int64_t id) {
  DK_ASSIGN(const auto pipeline, Pipeline::find(list.reader(), pipeline_root(list.uid(), id)));
  if (!pipeline) return false;
  for (StepId step = 0; step < pipeline->graph().size(); ++step) {
    if (!is_unsuccessful(pipeline->phase(step))) continue;
    DK_ASSIGN(const auto job, list.txn().read<store::JobDefinition>(
                                  store::keys::definition(pipeline->graph()[step].job())));
    DK_ASSIGN(const auto start, find_journals_start(list.reader(), lost, list.uid(), job));
    if (!start || id <= index_time(*start)) return false;
  }
  return true;
}

// An attempt that was lost with its node stays in doubt until its own result arrives.
Result<bool> has_lost_attempt(const OwedList& list, const OwedEntry& entry) {
  if (!entry.is_lost()) return false;
  if (entry.run() == 0) return !may_have_run(entry.reason());
  DK_ASSIGN(const auto attempts, read_attempts(list.reader(), list.uid(), entry.run()));
  return !has_withheld_retry(attempts);
}

// The times after the lost servers had stopped can share an entry with earlier ones.
Result<std::optional<Instant>> find_end_of_all_losses(const OwedList& list,
                                                      const LostHistory& lost) {
  DK_ASSIGN(const auto restore, read_restore(list.reader()));
  if (restore.id() != 0) return std::nullopt;
  DK_ASSIGN(const auto notes, read_ledger_notes(list.reader(), list.uid()));
  return std::optional(
      std::max({lost.until, lost.earlier_until, model::get_time(restore.decided_until()),
                model::get_time(notes.copied_at())}));
}

}  // namespace

Result<bool> may_be_reported(Txn& txn, store::LedgerRow::Reason reason) {
  if (reason != store::LedgerRow::RESTORED) return reason == store::LedgerRow::FAILOVER;
  DK_ASSIGN(const auto lost, find_lost_history(txn.batch()));
  return lost.has_value();
}

Result<std::optional<std::int64_t>> find_first_certain_time(const OwedList& list,
                                                            const LostHistory& lost,
                                                            const OwedEntry& entry) {
  if (!is_uncertain(entry)) return std::nullopt;
  if (entry.pipeline_run() != 0) {
    DK_ASSIGN(const bool is_reported, are_steps_reported(list, lost, entry.pipeline_run()));
    return is_reported ? std::optional(entry.first()) : std::nullopt;
  }
  if (entry.kind() != OwedEntry::TIMES && entry.kind() != OwedEntry::LATEST) return std::nullopt;
  DK_ASSIGN(const bool is_lost, has_lost_attempt(list, entry));
  if (is_lost) return std::nullopt;
  // Steps cannot have run without their root, unless the entry is for them alone.
  const bool is_for_steps = entry.has_root_success() || !entry.from_step().empty();
  const store::JobDefinition& job =
      is_for_steps ? store::JobDefinition::default_instance() : list.job().definition;
  DK_ASSIGN(auto start, find_journals_start(list.reader(), lost, list.uid(), job));
  if (!start && !entry.is_lost() && entry.run() == 0) {
    DK_ASSIGN(start, find_end_of_all_losses(list, lost));
  }
  if (!start || index_time(*start) >= entry.last()) return std::nullopt;
  return std::max(index_time(*start) + 1, time_to_finish(entry));
}

Result<void> clear_withheld_steps(OwedList& list, const OwedEntry& entry) {
  DK_ASSERT(entry.pipeline_run() != 0);
  DK_ASSIGN(auto pipeline,
            Pipeline::find(list.reader(), pipeline_root(list.uid(), entry.pipeline_run())));
  if (!pipeline || is_running(pipeline->run())) return {};
  for (StepId id = 0; id < pipeline->graph().size(); ++id) {
    if (!is_unsuccessful(pipeline->phase(id))) continue;
    DK_ASSIGN(auto step, pipeline->step(id));
    if (id == kRootStep && step.group() == 0 && step.reason() == store::LedgerRow::FAILOVER) {
      step.set_never_started(true);
      step.clear_finished_at();
    } else {
      DK_ASSIGN(const auto attempts, read_attempts(list.reader(), step.uid(), step.group()));
      if (step.group() == 0 || !step.is_lost() || !has_withheld_retry(attempts)) continue;
      step.clear_is_lost();
    }
    DK_TRY(pipeline->put(id, std::move(step)));
  }
  return pipeline->write(list.txn().batch());
}

}  // namespace dkron::state
