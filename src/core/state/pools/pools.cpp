#include "core/state/pools/pools.h"

#include "core/state/pipelines/run_order.h"
#include "core/state/runs/open_run.h"
#include "domain/model/rows.h"
#include "lib/base/try.h"
#include "storage/store/keys.h"

namespace dkron::state {

Result<void> validate_pool(const store::Pool& pool) {
  DK_TRY(model::validate_name(pool.name()));
  if (pool.max_running() > 1'000'000) return invalid("max_running must be at most 1000000");
  const double rate = pool.max_starts_per_second();
  if (rate != 0 && !(rate >= 0.01 && rate <= 100'000))
    return invalid("max_starts_per_second must be between 0.01 and 100000, or \"unlimited\"");
  if (max_wait_of(pool) < seconds(1) || max_wait_of(pool) > hours(7L * 24))
    return invalid("max_wait must be between 1s and 168h");
  return {};
}

Result<SlotUsage> read_slot_usage(const store::Reader& reader) {
  SlotUsage usage;
  const auto add_running = [&usage](const auto& attempt) {
    ++usage.pools[attempt.pool()].running;
    ++usage.nodes[attempt.node()];
  };
  DK_TRY(scan_prefix<store::OpenGroup>(reader, "g/", [&](std::string_view, const auto& run) {
    for (const store::Target& target : run.targets()) {
      if (target.phase() == store::Target::OPEN) add_running(target);
      if (target.phase() != store::Target::WAITING) continue;
      PoolUsage& pool = usage.pools[target.pool()];
      const Instant since = model::get_time(target.waiting_since());
      pool.oldest_wait = pool.waiting++ == 0 ? since : std::min(pool.oldest_wait, since);
    }
    return true;
  }));
  DK_ASSIGN(const auto deleted,
            list_messages<store::DeletedRuns>(reader, store::keys::kDeletedRunsByUid));
  for (const store::DeletedRuns& runs : deleted) std::ranges::for_each(runs.list(), add_running);
  return usage;
}

Result<Verdict> may_take_slot(const store::Reader& reader, const store::JobDefinition& definition,
                              const store::JobState& state, const store::OpenGroup& run,
                              const store::Target& target, Instant now) {
  StartRequest request = slot_request(run, target, now);
  request.open_run = &run;
  request.target = &target;
  DK_ASSIGN(request.was_passed, was_run_passed(reader, definition, run));
  DK_ASSIGN(auto facts, read_start_facts(reader, definition, state, request));
  if (!target.pool().empty()) {
    DK_ASSIGN(const auto pool, find_pool(reader, target.pool()));
    if (pool) add_pool_pause(*pool, &facts);
  }
  return may_start(facts, request);
}

Result<void> visit_waiting(
    const store::Reader& reader, std::uint64_t uid,
    const std::function<void(const store::OpenGroup&, const store::Target&)>& visit) {
  const std::string rows = uid == 0 ? "g/" : store::keys::groups_of(uid);
  return scan_prefix<store::OpenGroup>(reader, rows, [&](std::string_view, const auto& run) {
    for (const store::Target& target : run.targets()) {
      if (target.phase() == store::Target::WAITING) visit(run, target);
    }
    return true;
  });
}

}  // namespace dkron::state
