// Several commands as one, under conditions (If-Match of the API, trees of jobs that are restored).
#include <algorithm>

#include "core/state/features.h"
#include "core/state/jobs/rules.h"
#include "core/state/write_options.h"
#include "storage/store/keys.h"

namespace dkron::state {

namespace {

Result<bool> holds(Txn& txn, const store::TransactionCommand::Condition& condition) {
  using Wanted = store::TransactionCommand::Condition;
  DK_ASSIGN(auto job, txn.find<store::JobDefinition>(store::keys::definition(condition.job())));
  if (condition.kind() == Wanted::ABSENT) return !job;
  if (!job || condition.kind() == Wanted::EXISTS) return job.has_value();
  const auto& revisions = condition.revisions();
  return std::find(revisions.begin(), revisions.end(), job->revision()) != revisions.end();
}

Result<Outcome> apply_steps(Txn& txn, const store::TransactionCommand& command) {
  Outcome outcome;
  for (const auto& step : command.steps()) {
    // The last step gives the outcome, and only SetJob is known not to read the dependents.
    if (&step == &*command.steps().rbegin() || static_cast<Kind>(step.kind()) != Kind::SetJob) {
      DK_TRY(add_deferred_dependents(txn));
      txn.deferred_dependents().reset();
    }
    if (static_cast<Kind>(step.kind()) == Kind::Transaction) {
      return refuse(ErrorCode::InvalidArgument, "transactions cannot be nested");
    }
    auto applied = apply_step(txn, {static_cast<std::uint16_t>(step.kind()),
                                    static_cast<std::uint16_t>(step.version()), 0, step.payload()});
    if (!applied || applied->code != ErrorCode::Ok) return applied;
    outcome = std::move(*applied);
  }
  return outcome;
}

}  // namespace

// A refusal makes apply_command() roll back what the steps before it wrote.
Result<Outcome> apply_transaction(Txn& txn, const store::TransactionCommand& command) {
  for (const auto& condition : command.conditions()) {
    DK_ASSIGN(auto held, holds(txn, condition));
    if (!held) {
      return refuse(ErrorCode::Conflict, std::string(kFailedCondition),
                    ErrorDetail::FailedCondition);
    }
  }
  if (command.steps_size() > 1) {
    DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
    if (version >= 4) txn.deferred_dependents().emplace();
  }
  auto outcome = apply_steps(txn, command);
  txn.deferred_dependents().reset();
  return outcome;
}

}  // namespace dkron::state
