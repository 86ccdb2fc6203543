// A hold stops a job without changing its definition. The leader releases one whose end has passed.
#pragma once

#include "core/state/txn.h"
#include "domain/model/rows.h"

namespace dkron::state {

// Whether the hold stops a run for `time`. These two must agree.
inline bool is_on_hold(const store::JobState& state, Instant time) {
  return state.has_hold() &&
         (!state.hold().has_until() || time < model::get_time(state.hold().until()));
}
inline bool is_on_hold(const model::Job& job, Instant time) {
  return !job.held_since.is_zero() && (job.held_until.is_zero() || time < job.held_until);
}

inline Outcome refuse_on_hold(const store::JobState& state) {
  return refuse(ErrorCode::Conflict,
                "job " + state.name() + " is on hold (" + state.hold().reason() +
                    "); release it with `dkron job release " + state.name() + "`");
}

Result<void> prepare_hold_job(const PrepareContext& context, store::HoldJobCommand* command);
Result<Outcome> apply_hold_job(Txn& txn, const store::HoldJobCommand& command);

}  // namespace dkron::state
