// The apply rules of deadlines.
//
// They record when a job starts to be watched, and for which scheduled times it has succeeded. All
// that depends on a clock or a time zone is decided by the leader (runner::DeadlineWatch), whose
// command replaces the job's row and publishes each report exactly once. Raft thread.
#pragma once

#include <cstdint>

#include "core/state/deadlines/deadline_rows.h"
#include "core/state/subject.h"
#include "core/state/txn.h"

namespace dkron::state {

// A job that its failure limit has disabled stays watched, because nobody has chosen that.
bool watches_deadlines(const store::JobDefinition& definition, const store::JobState& state);
// For an edit of a job. Only scheduled times after `now` get a deadline. The caller stores `state`.
Result<void> arm_deadlines(Txn& txn, const store::JobDefinition& before,
                           const store::JobDefinition& after, Instant now, store::JobState* state);

Result<void> note_deadline_success(Txn& txn, const EndedRun& ended);
// For the real result of a lost run, and for a run that is reported after a recovery.
Result<void> note_late_deadline_success(Txn& txn, const store::JobState& state,
                                        const store::DoneCommand& result,
                                        const store::Execution& row);
// For a time that a user has marked as done, and that has no run.
Result<void> note_marked_deadline(Txn& txn, std::uint64_t uid, Instant time, Instant now);

Result<Outcome> apply_update_deadlines(Txn& txn, const store::UpdateDeadlinesCommand& command);

}  // namespace dkron::state
