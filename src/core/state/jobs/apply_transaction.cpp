// Several commands as one, under conditions (If-Match of the API, trees of jobs that are restored).
#include <algorithm>

#include "core/state/applier.h"
#include "core/state/control.h"
#include "core/state/features.h"
#include "storage/store/keys.h"

namespace dkron::state {

Result<bool> Applier::holds(const store::TransactionCommand::Condition& condition) {
  using Wanted = store::TransactionCommand::Condition;
  auto job = find<store::JobDefinition>(store::keys::definition(condition.job()));
  if (!job) return fail(job.error());
  if (condition.kind() == Wanted::ABSENT) return !*job;
  if (!*job || condition.kind() == Wanted::EXISTS) return job->has_value();
  const auto& revisions = condition.revisions();
  return std::find(revisions.begin(), revisions.end(), (*job)->revision()) != revisions.end();
}

// A refusal makes apply() roll back what the steps before it wrote.
Result<raft::Outcome> Applier::transaction(const store::TransactionCommand& command) {
  for (const auto& condition : command.conditions()) {
    auto held = holds(condition);
    if (!held) return fail(held.error());
    if (!*held) return refuse(ErrorCode::Conflict, std::string(kFailedCondition));
  }
  if (command.steps_size() > 1) {
    const auto state = cluster();
    if (!state) return fail(state.error());
    if (cluster_version_of(*state) >= 4) deferred_dependents_.emplace();
  }
  auto outcome = apply_steps(command);
  deferred_dependents_.reset();
  return outcome;
}

Result<raft::Outcome> Applier::apply_steps(const store::TransactionCommand& command) {
  Outcome outcome;
  for (const auto& step : command.steps()) {
    // The last step gives the outcome, and only SetJob is known not to read the dependents.
    if (&step == &*command.steps().rbegin() || static_cast<Kind>(step.kind()) != Kind::SetJob) {
      if (auto added = add_deferred_dependents(); !added) return fail(added.error());
      deferred_dependents_.reset();
    }
    if (static_cast<Kind>(step.kind()) == Kind::Transaction) {
      return refuse(ErrorCode::InvalidArgument, "transactions cannot be nested");
    }
    auto applied = dispatch({static_cast<std::uint16_t>(step.kind()),
                             static_cast<std::uint16_t>(step.version()), 0, step.payload()});
    if (!applied || applied->code != ErrorCode::Ok) return applied;
    outcome = std::move(*applied);
  }
  return outcome;
}

}  // namespace dkron::state
