#include "core/state/command_table.h"

#include <algorithm>
#include <vector>

#include "core/state/outbox/rules.h"
#include "core/state/pipelines/rules.h"
#include "core/state/runs/rules.h"
#include "core/state/subject.h"

namespace dkron::state {

const CommandInfo* find_command(Kind kind) {
  static const std::vector<const CommandInfo*> kByKind = [] {
    std::vector<const CommandInfo*> all;
    for (const Subject& subject : subjects()) {
      for (const CommandInfo& info : subject.commands) {
        const auto number = static_cast<std::size_t>(info.kind);
        all.resize(std::max(all.size(), number + 1));
        DK_ASSERT(all[number] == nullptr);
        all[number] = &info;
      }
    }
    return all;
  }();
  const auto number = static_cast<std::size_t>(kind);
  return number < kByKind.size() ? kByKind[number] : nullptr;
}

Result<Outcome> apply_command(Txn& txn, const raft::CommandView& command) {
  DK_ASSERT(!txn.deferred_dependents() && txn.failing_jobs().empty());
  const auto kind = static_cast<Kind>(command.kind);
  txn.open_groups().set_deferring(kind == Kind::Started || kind == Kind::Done ||
                                  kind == Kind::EndWait);
  txn.batch().set_save_point();
  const std::size_t changes_before = txn.changes().size();
  const std::size_t indexed_before = txn.indexed_runs().size();
  DK_ASSIGN(Outcome outcome, apply_step(txn, command));
  if (outcome.code != ErrorCode::Ok) {
    txn.batch().roll_back_to_save_point();
    // Every write of a definition publishes a change.
    if (txn.changes().size() > changes_before) txn.ancestry().reset();
    txn.changes().resize(changes_before);
    txn.indexed_runs().resize(indexed_before);
    txn.failing_jobs().clear();
    txn.changed_pipelines().clear();
    txn.drop_deferred();
    txn.deferred_dependents().reset();
  }
  DK_TRY(advance_pipelines(txn));
  DK_TRY(disable_failing_jobs(txn));
  DK_TRY(txn.run_deferred());
  DK_TRY(raise_notifications(txn, changes_before));
  return outcome;
}

Result<Outcome> apply_step(Txn& txn, const raft::CommandView& command) {
  const CommandInfo* info = find_command(static_cast<Kind>(command.kind));
  if (info != nullptr && command.version == kCommandVersion)
    return info->apply(txn, command.payload);
  return fail(ErrorCode::Internal,
              "the Raft log contains a command of kind " + std::to_string(command.kind) +
                  ", version " + std::to_string(command.version) +
                  ", which this version of dkron does not support: upgrade this server");
}

Requirement requirement_of(Kind kind) {
  const CommandInfo* info = find_command(kind);
  if (info == nullptr || info->since == kFirstClusterVersion) return {};
  return {info->since, "the " + std::string(info->name) + " command"};
}

Requirement requirement_of(const raft::Command& command) {
  Requirement highest = requirement_of(static_cast<Kind>(command.kind));
  if (static_cast<Kind>(command.kind) != Kind::Transaction) return highest;
  store::TransactionCommand transaction;
  transaction.ParseFromString(command.payload);
  for (const auto& step : transaction.steps())
    highest.raise_to(requirement_of(static_cast<Kind>(step.kind())));
  return highest;
}

}  // namespace dkron::state
