// Holding and releasing a job. A hold stops a job without changing its definition;
// may_start() acts on it, and the leader releases one whose end has passed.
#include <cstddef>
#include <map>
#include <string>

#include "core/state/features.h"
#include "core/state/jobs/rules.h"
#include "core/state/runs/slot_waits.h"
#include "domain/model/rows.h"
#include "domain/model/user_reason.h"
#include "storage/store/generations.h"

namespace dkron::state {

Result<void> prepare_hold_job(const PrepareContext& context, store::HoldJobCommand* command) {
  constexpr Duration kLongestHold = hours(24 * 3'653);
  model::set_time(command->mutable_now(), context.now);
  if (!command->has_hold()) return {};
  store::JobState::Hold& hold = *command->mutable_hold();
  DK_TRY(model::check_required_reason("a hold", hold.reason()));
  const Instant until = model::get_time(hold.until());
  if (hold.has_until() && (until <= context.now || until > context.now + kLongestHold))
    return invalid("until must be in the future, and at most 10 years ahead");
  hold.set_by(context.by.empty() ? "unknown" : context.by);
  *hold.mutable_since() = command->now();
  return {};
}

Result<Outcome> apply_hold_job(Txn& txn, const store::HoldJobCommand& command) {
  DK_ASSIGN(auto found, txn.find_job(command.name()));
  if (!found) return refuse(ErrorCode::NotFound, "job " + command.name() + " not found");
  auto& [definition, state] = *found;
  const bool is_in_force = facts_of(definition, state).is_on_hold(model::get_time(command.now()));
  if (command.is_expiry() && is_in_force)
    return refuse(ErrorCode::Conflict, "the hold has been extended");
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version >= kHoldReleaseVersion && state.has_hold() && !command.has_hold())
    *state.mutable_released_at() = is_in_force ? command.now() : state.hold().until();
  state.clear_hold();
  if (command.has_hold()) *state.mutable_hold() = command.hold();
  txn.put_state(definition, &state);
  DK_TRY(update_waiting(txn, definition, definition, state));
  return accept(state.hold());
}

// Jobs are matched by name, because a job that was created again has another uid.
Result<void> carry_over_holds(Txn& txn, std::uint32_t generation) {
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version < kKeptHoldsVersion) return {};
  std::map<std::string, store::JobState::Hold> holds;
  DK_TRY(scan_prefix<store::JobState>(txn.batch(), "s/", [&holds](auto, const auto& job) {
    if (job.has_hold()) holds[job.name()] = job.hold();
    return true;
  }));
  store::GenerationBatch restored(txn.batch(), generation);
  for (const auto& [name, hold] : holds) {
    DK_ASSIGN(auto job, find_job_rows(restored, name));
    if (!job) continue;
    *job->state.mutable_hold() = hold;
    restored.put(store::keys::state(job->state.uid()), to_row_bytes(job->state));
  }
  return {};
}

}  // namespace dkron::state
