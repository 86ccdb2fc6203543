#include "core/state/pools/waiting.h"

#include <algorithm>

#include "core/state/cluster/scheduler_pause.h"
#include "domain/model/rows.h"

namespace dkron::state {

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

bool is_paused(const store::SchedulerState& scheduler, const store::OpenGroup& run,
               const store::Target& target) {
  if (!scheduler.has_pause()) return false;
  const store::SchedulerPause& pause = scheduler.pause();
  if (target.has_admitted_at() || run.kind() == store::OpenGroup::DEPENDENT)
    return pause.holds_all();
  if (run.kind() != store::OpenGroup::MANUAL) return true;
  return pause.holds_all() &&
         model::get_time(target.waiting_since()) < model::get_time(pause.since());
}

store::LedgerRow::Reason reason_to_skip(const store::SchedulerState& scheduler,
                                        const store::OpenGroup& run, const store::Target& target,
                                        bool is_disabled, Instant now, bool is_held) {
  using store::LedgerRow;
  const Instant time =
      model::get_time(is_scheduled(run) ? run.scheduled_at() : target.waiting_since());
  if (!target.has_admitted_at() && time <= takeover_limit(scheduler, now))
    return LedgerRow::FAILOVER;
  auto reason = is_held ? LedgerRow::HELD : LedgerRow::NONE;
  if (is_disabled) reason = LedgerRow::DISABLED;
  if (is_scheduled(run) && time <= skip_limit(scheduler, now)) reason = LedgerRow::PAUSED;
  if (run.is_replaced())
    reason = target.canceled_by().empty() ? LedgerRow::EDITED : LedgerRow::SUPERSEDED;
  return reason != LedgerRow::NONE && is_automatic(run) && is_unstarted(run) ? reason
                                                                             : LedgerRow::NONE;
}

std::vector<AttemptWaiting> waiting_attempts(const std::shared_ptr<const model::Job>& job,
                                             const store::OpenGroup& run) {
  std::vector<AttemptWaiting> attempts;
  std::shared_ptr<store::OpenGroup> shared;
  for (int index = 0; index < run.targets_size(); ++index) {
    if (run.targets(index).phase() != store::Target::WAITING) continue;
    if (shared == nullptr) shared = std::make_shared<store::OpenGroup>(run);
    shared->clear_inputs();
    attempts.push_back({job, shared, index});
  }
  return attempts;
}

}  // namespace dkron::state
