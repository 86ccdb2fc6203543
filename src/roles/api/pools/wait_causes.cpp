#include "roles/api/pools/wait_causes.h"

#include <algorithm>

#include "core/state/pools/waiting.h"
#include "core/state/views.h"
#include "domain/model/rows.h"

namespace dkron::api {

Result<WaitCauses> WaitCauses::read(const store::Reader& reader) {
  DK_ASSIGN(const auto pools, state::list_pools(reader));
  WaitCauses causes;
  if (pools.empty()) return causes;
  DK_ASSIGN(auto usage, state::read_slot_usage(reader));
  for (const store::Pool& pool : pools) {
    if (pool.max_starts_per_second() > 0 ||
        (pool.max_running() > 0 && usage.pools[pool.name()].running >= pool.max_running()))
      causes.limiting_pools_.insert(pool.name());
  }
  return causes;
}

store::LedgerRow::Reason WaitCauses::reason(const std::string& pool, bool is_paused) const {
  if (is_paused) return store::LedgerRow::PAUSED;
  return limiting_pools_.contains(pool) ? store::LedgerRow::POOL_FULL : store::LedgerRow::NODE_FULL;
}

std::string awaited_text(store::LedgerRow::Reason reason, const std::string& pool) {
  switch (reason) {
    case store::LedgerRow::PAUSED: return "the paused scheduler to be resumed";
    case store::LedgerRow::POOL_FULL: return pool.empty() ? "a slot" : "a slot in pool " + pool;
    case store::LedgerRow::NODE_FULL: return "a matching node with a free slot";
    case store::LedgerRow::NO_TARGET: return "a matching node";
    default: return "a slot";
  }
}

std::string_view run_kind_name(store::OpenGroup::Kind kind) {
  switch (kind) {
    case store::OpenGroup::MANUAL: return "manual";
    case store::OpenGroup::DEPENDENT: return "dependent";
    case store::OpenGroup::BACKFILL: return "backfill";
    default: return "scheduled";
  }
}

Result<WaitingRuns> find_waiting_runs(const store::Reader& reader, std::uint64_t uid) {
  DK_ASSIGN(const auto scheduler, state::read_scheduler(reader));
  WaitingRuns runs;
  const auto add = [&](const store::OpenGroup& run, const store::Target& target) {
    if (runs.contains(run.group()) ||
        std::ranges::count(run.targets(), store::Target::OPEN, &store::Target::phase) > 0)
      return;
    runs[run.group()] = {run.kind(), target.pool(), model::get_time(target.waiting_since()),
                         state::is_paused(scheduler, run, target)};
  };
  DK_TRY(state::visit_waiting(reader, uid, add));
  return runs;
}

Result<WaitingRuns> find_waiting_runs_with_reasons(const store::Reader& reader, std::uint64_t uid) {
  DK_ASSIGN(auto runs, find_waiting_runs(reader, uid));
  if (runs.empty()) return runs;
  DK_ASSIGN(const auto causes, WaitCauses::read(reader));
  for (auto& [group, run] : runs) run.reason = causes.reason(run.pool, run.is_paused);
  return runs;
}

}  // namespace dkron::api
