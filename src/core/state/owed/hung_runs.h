// Hung runs that no skipped time reveals, and waits for a concurrency key that have run out.
//
// A run hangs by the rule of blocking_run.h. That matters once it is in the way of later work: with
// `allow`, when a later run of the job has begun, and with `forbid`, when the job waits for the key
// that the run holds. Reads the disk: worker threads and the Raft thread only.
#pragma once

#include <optional>

#include "core/state/owed/blocking_run.h"

namespace dkron::state {

struct RunReview {
  std::optional<BlockingRun> hung{};
  // Set if the job's queued time has passed its deadline.
  store::LedgerRow::Reason expiry = store::LedgerRow::NONE;
  // When the result may differ, even if the job does not change.
  std::optional<Instant> again_at{};

  bool changes(const store::JobState& job) const {
    return hung.has_value() != job.has_hung_run() || expiry != store::LedgerRow::NONE;
  }
};
// It finds nothing below kSafeDefaultsVersion.
Result<RunReview> review_runs(const store::Reader& reader, const FoundJob& job, Instant now);

}  // namespace dkron::state
