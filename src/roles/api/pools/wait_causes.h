// Why an attempt is waiting for a slot, as far as the replicated state shows it.
//
// Reads the disk: worker threads only.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "core/state/pools/pools.h"

namespace dkron::api {

class WaitCauses {
 public:
  // Scans all runs in progress, so call it only if something waits.
  static Result<WaitCauses> read(const store::Reader& reader);

  // The obstacle, if there is one; else POOL_FULL or NODE_FULL.
  store::LedgerRow::Reason reason(const std::string& pool, store::LedgerRow::Reason obstacle) const;

 private:
  std::set<std::string> limiting_pools_;
};

// Like state::visit_waiting(), and says what else than a slot each attempt waits for, or NONE.
Result<void> visit_waiting_attempts(
    const store::Reader& reader, std::uint64_t uid,
    const std::function<void(const store::OpenGroup&, const store::Target&,
                             store::LedgerRow::Reason obstacle)>& visit);

// "scheduled", "manual", "dependent" or "backfill".
std::string_view run_kind_name(store::OpenGroup::Kind kind);

// A run that has an attempt waiting for a slot, and none running.
struct WaitingRun {
  store::OpenGroup::Kind kind{};
  std::string pool;
  Instant since;
  store::LedgerRow::Reason obstacle{};
  store::LedgerRow::Reason reason{};
};
using WaitingRuns = std::map<std::int64_t, WaitingRun>;  // By group.

// Without the reasons, so it reads only the job's own runs.
Result<WaitingRuns> find_waiting_runs(const store::Reader& reader, std::uint64_t uid);
Result<WaitingRuns> find_waiting_runs_with_reasons(const store::Reader& reader, std::uint64_t uid);

}  // namespace dkron::api
