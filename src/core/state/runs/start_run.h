// How a rule starts a new run: it asks decide_start(), and has start_run() act on the verdict.
//
// The rule validates its command before, and afterwards records the outcome where its kind of run
// is shown, and stores the job's state.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "core/state/commands.h"
#include "core/state/start/policy.h"
#include "core/state/txn.h"

namespace dkron::state {

struct NewRun {
  StartRequest request{};
  store::OpenGroup row{};  // Without targets.
  std::vector<RunTarget> targets{};
  std::vector<RunTarget> others{};  // Nodes that may replace targets which are taken.
  bool has_limited_node = false;
  bool are_nodes_drained = false;  // That is why it has no targets.
  std::string why_no_target{};
  std::shared_ptr<const model::Job> job{};  // Optional; saves a conversion.

  // Set by decide_start().
  Verdict verdict{};
  std::uint64_t ticket = 0;
  bool waits_for_slot = false;
};

template <class Command>
NewRun new_run(const Command& command, const StartRequest& request, store::OpenGroup::Kind kind) {
  NewRun run{.request = request,
             .targets = targets_of(command),
             .has_limited_node = command.has_limited_node()};
  run.row.set_group(command.group());
  run.row.set_kind(kind);
  return run;
}

// Refuses the command if the run has to wait, is refused, or was meant for a drained node.
Result<Outcome> decide_start(Txn& txn, const store::JobDefinition& definition,
                             store::JobState* state, NewRun* run);
// Opens the run, queues it, or records that it failed without a node. It takes the run's row.
Result<Outcome> start_run(Txn& txn, const store::JobDefinition& definition, store::JobState* state,
                          NewRun* run);

// What a command responds if the verdict is Wait or Refuse.
Outcome refusal_of(const Verdict& verdict, RunKind kind, const store::JobState& state);
// The response of a command that was applied. The run has started if there is no reason.
Outcome accept_launch(store::LedgerRow::Reason reason, std::int64_t group);
bool lacks_node(store::LedgerRow::Reason reason);

// Records that the job's queued time will not run. The caller then stores the job's state.
Result<void> drop_queued_time(Txn& txn, store::LedgerRow::Reason reason, Instant now,
                              store::JobState* state);

}  // namespace dkron::state
