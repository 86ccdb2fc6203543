// The apply rules of backfills.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "backfill.pb.h"
#include "core/state/subject.h"
#include "core/state/txn.h"

namespace dkron::state {

Result<void> prepare_start_backfill(const PrepareContext& context,
                                    store::StartBackfillCommand* command);
Result<void> prepare_cancel_backfill(const PrepareContext& context,
                                     store::CancelBackfillCommand* command);
Result<Outcome> apply_start_backfill(Txn& txn, const store::StartBackfillCommand& command);
Result<Outcome> apply_cancel_backfill(Txn& txn, const store::CancelBackfillCommand& command);
Result<Outcome> apply_backfill_run(Txn& txn, const store::BackfillRunCommand& command);
// Trims the records of backfilled times, so that this many more fit. The latest runs keep theirs.
Result<void> make_room_for_backfill(Txn& txn, std::uint64_t uid, std::uint32_t times);
Result<void> record_backfill_launch(Txn& txn, std::uint64_t uid, const store::Time& time,
                                    std::int64_t group, bool finishes_owed);
// The run for one time has ended, and so have those of the dependent jobs that it includes.
Result<void> count_backfilled_time(Txn& txn, std::uint64_t uid, bool has_succeeded,
                                   const store::Time& now);

struct SettledTimes {
  Instant first;
  Instant last;
  std::string_view cause;  // Completes "left out TIME, because".
  Instant now{};           // Zero if it is unknown.
};
// Takes the times out of the job's catch-up, if that has yet to launch them.
Result<void> leave_out_of_catch_up(Txn& txn, std::uint64_t uid, const SettledTimes& settled);
Result<void> leave_out_replayed_time(Txn& txn, const store::JobDefinition& definition,
                                     store::JobState* state, store::OpenGroup* run);

Result<void> end_backfill_run(Txn& txn, const EndedRun& ended);
Result<void> correct_backfill_run(Txn& txn, const store::JobState& state,
                                  const store::DoneCommand& result,
                                  const store::Execution& execution);
// For a state that may lack runs which were launched. Runs in progress continue.
Result<void> abandon_backfills(Txn& txn, const store::Time& now, const std::string& by);

// The invariants of a job's backfill, of which this many pipeline runs are unfinished.
Result<void> check_backfill(InvariantCheck& check, const store::Backfill& backfill,
                            std::uint64_t pipeline_runs);

}  // namespace dkron::state
