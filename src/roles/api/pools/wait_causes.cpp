#include "roles/api/pools/wait_causes.h"

#include <algorithm>
#include <optional>

#include "core/state/runs/slot_waits.h"
#include "domain/model/rows.h"
#include "lib/base/try.h"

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

store::LedgerRow::Reason WaitCauses::reason(const std::string& pool,
                                            store::LedgerRow::Reason obstacle) const {
  if (obstacle != store::LedgerRow::NONE) return obstacle;
  return limiting_pools_.contains(pool) ? store::LedgerRow::POOL_FULL : store::LedgerRow::NODE_FULL;
}

Result<void> visit_waiting_attempts(
    const store::Reader& reader, std::uint64_t uid,
    const std::function<void(const store::OpenGroup&, const store::Target&,
                             store::LedgerRow::Reason obstacle)>& visit) {
  std::optional<state::FoundJob> job;  // Its attempts are adjacent.
  Result<void> result;
  const auto ask = [&](const store::OpenGroup& run, const store::Target& target) -> Result<void> {
    if (!job || job->state.uid() != run.uid()) {
      DK_ASSIGN(job, state::find_job_rows(reader, run.uid()));
    }
    if (!job) return {};
    // Only whether it waits is of interest, and that does not depend on the present time.
    DK_ASSIGN(const auto verdict,
              state::may_take_slot(reader, job->definition, job->state, run, target,
                                   model::get_time(target.waiting_since())));
    const bool waits = verdict.action == state::Verdict::Action::Wait;
    const auto otherwise = state::lacks_node(job->state, target) ? store::LedgerRow::NO_TARGET
                                                                 : store::LedgerRow::NONE;
    visit(run, target, waits ? verdict.reason : otherwise);
    return {};
  };
  DK_TRY(state::visit_waiting(reader, uid, [&](const auto& run, const auto& target) {
    if (result) result = ask(run, target);
  }));
  return result;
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
  WaitingRuns runs;
  const auto add = [&](const store::OpenGroup& run, const store::Target& target,
                       store::LedgerRow::Reason obstacle) {
    if (runs.contains(run.group()) ||
        std::ranges::contains(run.targets(), store::Target::OPEN, &store::Target::phase))
      return;
    runs[run.group()] = {run.kind(), target.pool(), model::get_time(target.waiting_since()),
                         obstacle};
  };
  DK_TRY(visit_waiting_attempts(reader, uid, add));
  return runs;
}

Result<WaitingRuns> find_waiting_runs_with_reasons(const store::Reader& reader, std::uint64_t uid) {
  DK_ASSIGN(auto runs, find_waiting_runs(reader, uid));
  if (runs.empty()) return runs;
  DK_ASSIGN(const auto causes, WaitCauses::read(reader));
  for (auto& [group, run] : runs) run.reason = causes.reason(run.pool, run.obstacle);
  return runs;
}

}  // namespace dkron::api
