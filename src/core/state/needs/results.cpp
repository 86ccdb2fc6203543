#include "core/state/needs/results.h"

#include <string>

#include "core/state/typed_rows.h"
#include "domain/model/rows.h"
#include "lib/base/try.h"
#include "storage/store/keys.h"

namespace dkron::state {

using store::NeedStatus;

NeedStatus::State need_state_of(store::RunSummary::Outcome outcome) {
  switch (outcome) {
    case store::RunSummary::WAITING: return NeedStatus::PENDING;
    case store::RunSummary::RUNNING: return NeedStatus::RUNNING;
    case store::RunSummary::SUCCESS: return NeedStatus::SUCCEEDED;
    case store::RunSummary::FAILED: return NeedStatus::FAILED;
    case store::RunSummary::PARTIALLY_FAILED: return NeedStatus::PARTIALLY_FAILED;
    case store::RunSummary::CANCELED: return NeedStatus::CANCELED;
    case store::RunSummary::UNKNOWN: return NeedStatus::UNKNOWN;
    default: return NeedStatus::NOT_RUN;
  }
}

NeedStatus::State need_state_of(const store::PipelineStep& step) {
  return step.is_lost() && step.outcome() == store::RunSummary::FAILED
             ? NeedStatus::LOST
             : need_state_of(step.outcome());
}

NeedStatus::State need_state_of(std::string_view result) {
  if (result == "success") return NeedStatus::SUCCEEDED;
  if (result == "failed") return NeedStatus::FAILED;
  if (result == "partially_failed") return NeedStatus::PARTIALLY_FAILED;
  return result == "cancelled" ? NeedStatus::CANCELED : NeedStatus::UNKNOWN;
}

Result<bool> is_any_job_needed(const store::Reader& reader) {
  return has_rows(reader, kNeededJobRows, store::keys::end_of(std::string(kNeededJobRows)));
}

Instant time_served_by(const store::OpenGroup& run) {
  return model::get_time(run.has_scheduled_at() ? run.scheduled_at() : run.step().scheduled_at());
}

Result<Instant> find_latest_row_time(const store::Reader& reader, std::string_view rows,
                                     std::uint64_t uid, Instant until) {
  Instant time;
  DK_TRY(reader.scan(need_row_key(rows, uid, until), store::keys::end_of(need_rows_of(rows, uid)),
                     [&](std::string_view key, std::string_view) {
                       key.remove_prefix(rows.size() - store::keys::kKindBytes);
                       time = store::keys::ledger_instant(key);
                       return false;
                     }));
  return time;
}

}  // namespace dkron::state
