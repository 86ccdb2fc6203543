#include "core/state/runs/open_run.h"

#include <algorithm>

#include "domain/model/rows.h"
#include "lib/base/assert.h"

namespace dkron::state {
namespace {

using store::RunSummary;

RunKind first_attempt_kind(const store::OpenGroup& run) {
  switch (run.kind()) {
    case store::OpenGroup::MANUAL: return RunKind::Manual;
    case store::OpenGroup::DEPENDENT: return RunKind::Dependent;
    case store::OpenGroup::BACKFILL:
      return is_backfill_step(run) ? RunKind::BackfillStep : RunKind::Backfill;
    default: return RunKind::Scheduled;
  }
}

}  // namespace

bool is_scheduled(const store::OpenGroup& run) {
  return run.kind() == store::OpenGroup::SCHEDULED || run.kind() == store::OpenGroup::LATE;
}

bool is_automatic(const store::OpenGroup& run) {
  return is_scheduled(run) || run.kind() == store::OpenGroup::DEPENDENT;
}

bool is_retired(const store::Target& target) {
  return target.has_waiting_since() && target.attempt() == 0;
}

bool is_unstarted(const store::OpenGroup& run) {
  return std::ranges::all_of(run.targets(), [](const store::Target& target) {
    return target.has_waiting_since() && !target.has_admitted_at();
  });
}

bool yields_to_regular_runs(const store::OpenGroup& run) {
  return run.kind() == store::OpenGroup::BACKFILL && !run.is_awaited();
}

bool is_step(const store::OpenGroup& run) {
  return run.has_step() && !run.step().is_detached();
}

bool is_backfill_step(const store::OpenGroup& run) {
  return run.kind() == store::OpenGroup::BACKFILL && is_step(run) &&
         root_of(run).uid() != run.uid();
}

bool was_skipped(const store::OpenGroup& run) {
  if (!run.is_replaced() || !is_unstarted(run)) return false;
  // A newer run cancels a step of a backfill when it replaces it.
  const auto is_canceled = [](const store::Target& one) { return !one.canceled_by().empty(); };
  return is_automatic(run) ||
         (is_backfill_step(run) && std::ranges::none_of(run.targets(), is_canceled));
}

store::Root root_of(const store::OpenGroup& run) {
  if (run.has_root()) return run.root();
  store::Root root;
  root.set_uid(run.uid());
  root.set_group(run.group());
  return root;
}

RunSummary::Outcome outcome_of(const store::OpenGroup& run) {
  bool is_waiting = false;
  bool has_success = false;
  bool has_failure = run.targets().empty();
  bool is_canceled = false;
  for (const store::Target& target : run.targets()) {
    if (target.phase() == store::Target::OPEN || target.phase() == store::Target::RETRY_PENDING)
      return RunSummary::RUNNING;
    is_waiting |= target.phase() == store::Target::WAITING;
    has_success |= target.success();
    has_failure |= !target.success() && !is_retired(target);
    is_canceled |= !target.canceled_by().empty();
  }
  if (is_waiting) return RunSummary::WAITING;
  if (!has_failure) return RunSummary::SUCCESS;
  if (is_canceled) return RunSummary::CANCELED;
  return has_success ? RunSummary::PARTIALLY_FAILED : RunSummary::FAILED;
}

bool has_too_many_values(const store::DoneCommand& result, const store::OpenGroup& run) {
  if (!run.has_step() || result.values().empty()) return false;
  auto all = run.step().produced();
  for (const auto& [name, value] : result.values()) all[name] = value;
  std::size_t bytes = 0;
  for (const auto& [name, value] : all) bytes += name.size() + value.size();
  return all.size() > model::kValuesLimit || bytes > model::kValuesLimitBytes;
}

void keep_values(const store::DoneCommand& result, store::OpenGroup* run) {
  if (!run->has_step()) return;
  auto& produced = *run->mutable_step()->mutable_produced();
  for (const auto& [name, value] : result.values()) produced[name] = value;
}

StartRequest slot_request(const store::OpenGroup& run, const store::Target& target, Instant now) {
  DK_ASSERT(target.phase() == store::Target::WAITING);
  const Instant since = model::get_time(target.waiting_since());
  StartRequest request{.kind = target.has_admitted_at() ? RunKind::Retry : first_attempt_kind(run),
                       .time = is_scheduled(run) ? model::get_time(run.scheduled_at()) : since,
                       .now = now,
                       .waiting_since = since,
                       .has_started = !is_unstarted(run)};
  request.is_awaited = run.is_awaited();
  if (run.is_replaced())
    request.withdrawal = target.canceled_by().empty() ? Withdrawal::Edited : Withdrawal::Replaced;
  return request;
}

std::vector<AttemptWaiting> waiting_attempts(const std::shared_ptr<const model::Job>& job,
                                             const JobFacts& facts, const store::OpenGroup& run) {
  std::vector<AttemptWaiting> attempts;
  std::shared_ptr<store::OpenGroup> shared;
  for (int index = 0; index < run.targets_size(); ++index) {
    if (run.targets(index).phase() != store::Target::WAITING) continue;
    if (shared == nullptr) shared = std::make_shared<store::OpenGroup>(run);
    if (shared->has_inputs()) *shared->mutable_inputs() = store::RunInputs();
    attempts.push_back({job, shared, index, {}, facts});
  }
  return attempts;
}

}  // namespace dkron::state
