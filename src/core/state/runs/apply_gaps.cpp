#include <algorithm>

#include "core/state/machine.h"
#include "core/state/runs/gaps.h"
#include "core/state/txn.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

constexpr ClusterVersion kGapsVersion = 11;
constexpr std::uint32_t kUntracked = 0;
constexpr std::uint32_t kNoGap = 1;

std::uint32_t gap_second(Instant time) {
  return static_cast<std::uint32_t>(
      std::clamp<std::int64_t>(time.unix_seconds(), kNoGap + 1, UINT32_MAX));
}

bool has_pipeline_records(const store::JobState& state) {
  return state.pipeline_runs() > 0 || state.has_pipelines();
}

// False below the cluster version that has the field. Any earlier record may be a gap.
Result<bool> track_gaps(Txn& txn, Instant now, store::JobState* state) {
  if (state->last_gap() != kUntracked) return true;
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version < kGapsVersion) return false;
  const bool has_records = state->ledger_rows() > 0 || state->pipeline_runs() > 0;
  state->set_last_gap(
      has_records ? gap_second(std::max(now, model::get_time(state->last_instant()))) : kNoGap);
  return true;
}

}  // namespace

std::uint32_t last_gap_of(const store::JobState& state) {
  if (state.last_gap() != kUntracked) return state.last_gap() == kNoGap ? 0 : state.last_gap();
  // A backfill's pipeline run can have a later time than the ledger.
  if (has_pipeline_records(state)) return UINT32_MAX;
  return state.ledger_rows() > 0 ? gap_second(model::get_time(state.last_instant())) : 0;
}

bool may_have_gap(std::uint32_t last_gap, Instant since) {
  return last_gap != 0 && last_gap >= gap_second(since);
}

Result<void> note_gap(Txn& txn, Instant time, Instant now, store::JobState* state) {
  DK_ASSIGN(const bool is_tracked, track_gaps(txn, now, state));
  if (is_tracked) state->set_last_gap(std::max(state->last_gap(), gap_second(time)));
  return {};
}

Result<void> note_ledger_row(Txn& txn, const store::LedgerRow& row, store::JobState* state) {
  if (state->last_gap() == kNoGap && !is_gap(row)) return {};
  const Instant now = model::get_time(row.recorded_at());
  if (is_gap(row)) return note_gap(txn, model::get_time(row.last()), now, state);
  DK_ASSIGN(const bool is_tracked, track_gaps(txn, now, state));
  if (is_tracked && state->last_gap() < gap_second(now - kLedgerAgeLimit))
    state->set_last_gap(kNoGap);
  return {};
}

void note_edited_row(Txn& txn, std::uint64_t uid, const store::LedgerRow& row) {
  if (!is_gap(row)) return;
  txn.defer([uid, second = gap_second(model::get_time(row.last()))](Txn& later) -> Result<void> {
    DK_ASSIGN(auto job, later.find_job(uid));
    if (!job || job->state.last_gap() == kUntracked || job->state.last_gap() >= second) return {};
    job->state.set_last_gap(second);
    later.put_state(job->definition, &job->state);
    return {};
  });
}

}  // namespace dkron::state
