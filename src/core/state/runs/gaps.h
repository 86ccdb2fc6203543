// A gap is a scheduled time whose ledger row has no started run, or whose pipeline run has failed.
//
// JobState.last_gap bounds the job's gaps, so that a search for missed work skips most jobs without
// reading their ledgers. The bound may be too late, but never too early. It is dropped once it is
// older than kLedgerAgeLimit, so a search that goes back further must read every job.
#pragma once

#include <cstdint>

#include "lib/base/error.h"
#include "lib/base/time.h"
#include "store.pb.h"

namespace dkron::state {

class Txn;

inline bool is_gap(const store::LedgerRow& row) {
  return row.group() == 0 || row.has_no_start();
}

// In seconds since 1970; 0 if the job has no gap. It also covers the records of earlier versions.
std::uint32_t last_gap_of(const store::JobState& state);
// Whether a job with that result of last_gap_of() can have a gap at or after `since`.
bool may_have_gap(std::uint32_t last_gap, Instant since);

// These are called before the record is counted in `state`, which the caller then stores.
Result<void> note_ledger_row(Txn& txn, const store::LedgerRow& row, store::JobState* state);
Result<void> note_gap(Txn& txn, Instant time, Instant now, store::JobState* state);
// For a stored row that may have lost its run. The state is written when the command is complete.
void note_edited_row(Txn& txn, std::uint64_t uid, const store::LedgerRow& row);

}  // namespace dkron::state
