#include "tools/simulate/needed_times.h"

#include "core/state/needs/judge.h"
#include "core/state/needs/results.h"
#include "core/state/typed_rows.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"

namespace dkron::simulate {

store::LedgerRow time_marker(const store::Time& first, const store::Time& last) {
  store::LedgerRow marker;
  *marker.mutable_first() = first;
  *marker.mutable_last() = last;
  return marker;
}

Result<void> assume_earlier_successes(const store::JobDefinition& job, Instant from,
                                      const TimeZone& zone, store::Batch& batch) {
  // A new @every job has no run at `from`, although that time is in its phase.
  for (const Instant until : {from, from - nanoseconds(1)}) {
    DK_ASSIGN(const auto needs, state::judge_needs(batch, job, until, &zone));
    for (const store::NeedStatus& need : needs) {
      if (need.state() != store::NeedStatus::UNKNOWN || !need.has_time()) continue;
      const std::string& name = need.need().job();
      DK_ASSIGN(const auto needed, state::find_job_rows(batch, name));
      DK_ASSIGN(const auto root,
                state::find_job_rows(batch, need.root().empty() ? name : need.root()));
      DK_ASSERT(needed && root);
      const Instant time = model::get_time(need.time());
      store::NeededResult result;
      result.set_group(time.unix_nanos());
      result.set_state(store::NeedStatus::SUCCEEDED);
      batch.put(state::need_row_key(state::kNeededResultRows, needed->state.uid(), time),
                state::to_row_bytes(result));
      batch.put(store::keys::ledger(root->state.uid(), time),
                state::to_row_bytes(time_marker(need.time(), need.time())));
    }
  }
  return {};
}

}  // namespace dkron::simulate
