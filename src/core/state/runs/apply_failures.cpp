// The job options that watch a job's results: the failure limit and expect_success_within.
//
// Jobs without these options get no new fields in their rows.
#include <algorithm>
#include <string>
#include <utility>

#include "core/state/definitions/job_versions.h"
#include "core/state/runs/rules.h"
#include "core/state/runs/slot_waits.h"
#include "domain/model/rows.h"
#include "domain/model/run_limit.h"
#include "storage/store/keys.h"

namespace dkron::state {
namespace {

constexpr ClusterVersion kDisabledTimesVersion = 11;

std::uint32_t failure_limit_of(const store::JobDefinition& definition) {
  return definition.stop_on_failure() ? 1 : definition.disable_after_failures();
}

bool counts_failures(const store::JobDefinition& definition) {
  return failure_limit_of(definition) != 0 || definition.notify_after_failures() != 0;
}

void expect_success(const store::JobDefinition& definition, Instant since, store::JobState* state) {
  state->clear_is_success_overdue();
  state->clear_success_deadline();
  if (definition.expect_success_within_ns() <= 0) return;
  // The deadline is kept in nanoseconds since 1970, and a node's clock can be anywhere.
  const Instant bounded =
      std::clamp(since, Instant::from_unix(0), Instant::from_unix(std::int64_t{1} << 32));
  model::set_time(state->mutable_success_deadline(),
                  bounded + Duration(definition.expect_success_within_ns()));
}

}  // namespace

// A run that a user canceled says nothing about the job. One that exceeded max_run_time does.
bool is_canceled_by_user(const store::OpenGroup& group) {
  return std::ranges::any_of(group.targets(), [](const store::Target& target) {
    return !target.canceled_by().empty() && !target.canceled_by().starts_with(model::kRunLimitText);
  });
}

void count_run(Txn& txn, const store::JobDefinition& definition, const store::OpenGroup& group,
               bool has_succeeded, store::JobState* state) {
  if (has_succeeded) return count_success(definition, state);
  const std::uint32_t limit = failure_limit_of(definition);
  if (!counts_failures(definition) || definition.disabled() || is_canceled_by_user(group)) return;
  state->set_consecutive_failures(state->consecutive_failures() + 1);
  if (limit == 0 || state->consecutive_failures() < limit) return;
  txn.failing_jobs().push_back(definition.uid());
  // For a command without a time, the run's launch is the latest that is known.
  if (txn.result_time().is_zero()) txn.result_time() = Instant::from_unix_nanos(group.group());
}

void count_success(const store::JobDefinition& definition, store::JobState* state) {
  state->clear_consecutive_failures();
  expect_success(definition, model::get_time(state->last_success()), state);
}

void adopt_failure_options(const store::JobDefinition& before, const store::JobDefinition& after,
                           Instant now, store::JobState* state) {
  if (!after.disabled()) state->clear_disabled_reason();
  if (!counts_failures(after) || (before.disabled() && !after.disabled()))
    state->clear_consecutive_failures();
  if (before.expect_success_within_ns() == after.expect_success_within_ns()) return;
  expect_success(after, state->has_last_success() ? model::get_time(state->last_success()) : now,
                 state);
}

Result<void> disable_failing_jobs(Txn& txn) {
  const Instant now = std::exchange(txn.result_time(), {});
  for (const std::uint64_t uid : std::exchange(txn.failing_jobs(), {})) {
    DK_ASSIGN(auto found, txn.find_job(uid));
    if (!found || found->definition.disabled()) continue;
    auto& [definition, state] = *found;
    DK_TRY(keep_version(definition, &txn.batch()));
    const std::uint32_t failures = state.consecutive_failures();
    state.set_disabled_reason(
        failures == 1 ? "a run failed" : std::to_string(failures) + " consecutive runs failed");
    // Times that are due get an outcome, as they do when a user disables the job.
    DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
    if (version >= kDisabledTimesVersion && state.has_next()) {
      *state.mutable_disabled_from() = state.next();
      txn.put(store::keys::state(uid), state);  // For the hooks of record_overdue().
    }
    if (version >= 9) DK_TRY(record_overdue(txn, {}, now, definition, &state));
    state.clear_next();
    definition.set_disabled(true);
    definition.set_revision(txn.index());
    definition.set_schedule_revision(txn.index());
    *definition.mutable_changed_at() = state.last_error();
    definition.set_changed_by(definition.stop_on_failure() ? "stop_on_failure"
                                                           : "disable_after_failures");
    txn.put_job(definition, &state);
    DK_TRY(update_waiting(txn, definition, definition, state));
    txn.publish(JobAutoDisabled{uid, definition.name(), state.disabled_reason(),
                                model::get_time(state.last_error())});
  }
  return {};
}

Result<Outcome> apply_success_overdue(Txn& txn, const store::SuccessOverdueCommand& command) {
  DK_ASSIGN(auto found, txn.find_job(command.uid()));
  if (!found) return refuse(ErrorCode::NotFound, "the job was deleted");
  auto& [definition, state] = *found;
  const Instant deadline = model::get_time(command.deadline());
  if (!state.has_success_deadline() || model::get_time(state.success_deadline()) != deadline)
    return refuse(ErrorCode::Conflict, "the job has succeeded, or was already reported");
  state.clear_success_deadline();
  state.set_is_success_overdue(true);
  txn.put_state(definition, &state);
  txn.publish(SuccessOverdue{command.uid(), definition.name(),
                             Duration(definition.expect_success_within_ns()), deadline,
                             model::get_time(state.last_success())});
  return Outcome{};
}

Result<Outcome> apply_mark_node_wait(Txn& txn, const store::MarkNodeWaitCommand& command) {
  DK_ASSIGN(auto found, txn.find_job(command.uid()));
  if (!found) return refuse(ErrorCode::NotFound, "the job was deleted");
  if (found->state.waits_for_node() == command.is_waiting()) return Outcome{};
  found->state.set_waits_for_node(command.is_waiting());
  txn.put_state(found->definition, &found->state);
  return Outcome{};
}

}  // namespace dkron::state
