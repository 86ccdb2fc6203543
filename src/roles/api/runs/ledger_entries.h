// The ledger as the API reports it: the stored rows, corrected by what else the state knows.
//
// 1. A scheduled time that has a run is reported as launched, whatever its row says. After a
//    recovery, nodes report runs that only the lost servers had recorded, and a node can do so long
//    after the leader has recorded their times as missed.
// 2. While the scheduler is paused, the times that are due but have no row yet are pending. So
//    are those that wait for a node or at max_active_runs.
// 3. A time that a backfill has run has a further entry.
// 4. A run that waits for a slot has the result "waiting".
//
// Reads the disk: worker threads only.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "domain/model/jobs/job.h"
#include "roles/api/pools/wait_causes.h"
#include "storage/store/store.h"
#include "store.pb.h"

namespace dkron::api {

struct LedgerEntry {
  store::LedgerRow row;
  bool is_pending = false;  // The row's outcome has no meaning then.
  bool is_backfill = false;
  std::string
      result{};  // Of its run, as RunRecord::result(). Empty: there is none, or it is not kept.
  std::optional<WaitingRun> waiting{};
  std::string dismissed_by{};    // Set if all its times were dismissed.
  std::uint32_t http_error = 0;  // See store::Target.

  // Unlike a waiting retry, no part of the run has started.
  bool awaits_first_slot() const { return waiting && row.has_wait() && !row.wait().is_over(); }

  bool has_run() const {
    return !is_pending &&
           (row.outcome() == store::LedgerRow::LAUNCHED || row.outcome() == store::LedgerRow::LATE);
  }
};

// The times that are due and have no row yet. The reason is NONE if the state shows no obstacle.
Result<std::optional<store::LedgerRow>> find_due_range(const store::Reader& reader,
                                                       const model::Job& job, Instant now);

// Newest first.
Result<std::vector<LedgerEntry>> list_ledger_entries(const store::Reader& reader,
                                                     const model::Job& job, Instant now);

// The latest backfill run for that time.
Result<std::optional<LedgerEntry>> find_backfill_entry(const store::Reader& reader,
                                                       const model::Job& job, Instant at);

// The entry whose range includes `at`, which need not be one of its scheduled times.
Result<std::optional<LedgerEntry>> find_ledger_entry(const store::Reader& reader,
                                                     const model::Job& job, Instant at,
                                                     Instant now);

}  // namespace dkron::api
