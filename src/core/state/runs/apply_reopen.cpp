// Reopening attempts that were recorded as lost, when their node returns and is still running them.
//
// A reopened attempt is listed, counts for concurrency and can be canceled. What followed from its
// loss is not undone: its end is recorded like any late result (apply_done.cpp).
#include <algorithm>

#include "core/state/runs/no_start.h"
#include "core/state/runs/node_reports.h"
#include "core/state/runs/rules.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "domain/model/twin_messages.h"
#include "storage/store/keys.h"

namespace dkron::state {
namespace {

// Nullopt unless the attempt is recorded as lost, and nothing has canceled or replaced it.
Result<std::optional<store::Execution>> find_reopenable(const store::Reader& reader,
                                                        const std::string& node,
                                                        const model::RunKey& run) {
  DK_ASSIGN(auto row, find_message<store::Execution>(
                          reader, store::keys::execution(run.uid, run.group, node, run.attempt)));
  if (!row || !row->lost()) return std::nullopt;
  DK_ASSIGN(const std::string objection, why_unwanted(reader, run, node));
  if (!objection.empty()) row.reset();
  return row;
}

store::OpenGroup reopened_run(std::uint64_t uid, const store::Execution& lost) {
  store::OpenGroup group;
  group.set_uid(uid);
  group.set_group(lost.group());
  group.set_is_reopened(true);
  group.set_kind(lost.is_backfill() ? store::OpenGroup::BACKFILL : store::OpenGroup::MANUAL);
  group.set_repeats(lost.repeats());
  group.set_manual_work(lost.manual_work());
  if (lost.root_group() != 0) group.mutable_root()->set_group(lost.root_group());
  if (lost.root_uid() != 0) {
    group.mutable_step();
    if (group.has_root()) group.mutable_root()->set_uid(lost.root_uid());
  }
  if (lost.has_step()) *group.mutable_step() = lost.step();
  if (lost.has_scheduled_at()) *group.mutable_scheduled_at() = lost.scheduled_at();
  if (lost.has_inputs()) *group.mutable_inputs() = lost.inputs();
  return group;
}

Result<void> reopen_attempt(Txn& txn, const std::string& node, const model::RunKey& run) {
  DK_ASSIGN(const auto lost, find_reopenable(txn.batch(), node, run));
  DK_ASSIGN(auto job, txn.find_job(run.uid));
  if (!lost || !job) return {};
  auto& [definition, state] = *job;
  DK_ASSIGN(auto group, txn.find<store::OpenGroup>(store::keys::group(run.uid, run.group)));
  if (!group) {
    group = reopened_run(run.uid, *lost);
    state.set_open_groups(state.open_groups() + 1);
  }
  const auto index = static_cast<int>(
      std::ranges::find(group->targets(), node, &store::Target::node) - group->targets().begin());
  if (index == group->targets_size()) {
    store::Target* added = group->add_targets();
    added->set_attempt(run.attempt);
    added->set_number(lost->target_number());
  }
  store::Target& target = *group->mutable_targets(index);
  if (target.attempt() != run.attempt) return {};
  DK_ASSIGN(const std::uint64_t fence, next_fence(txn, &state));
  target.set_node(node);
  target.set_phase(store::Target::OPEN);
  target.set_fence(fence);
  target.set_pool(definition.pool());
  // With a start time, the dispatch can only reattach.
  *target.mutable_started_at() = lost->started_at();
  *target.mutable_lost_at() = lost->finished_at();

  txn.batch().erase(store::keys::execution(run.uid, run.group, node, run.attempt));
  txn.batch().erase(store::keys::output(run.uid, run.group, node, run.attempt));
  state.set_execution_count(state.execution_count() - 1);
  txn.open_groups().put(*group);
  txn.put_state(definition, &state);
  txn.publish(attempt_of(std::make_shared<const model::Job>(model::to_job(definition, state)),
                         *group, index, model::get_inputs(*group)));
  return confirm_lost_start(txn, run.uid, *lost);
}

}  // namespace

Result<store::ReopenRunsCommand> plan_reopening(const store::Reader& reader,
                                                const std::string& node,
                                                const std::vector<model::RunKey>& running) {
  store::ReopenRunsCommand command;
  command.set_node(node);
  for (const model::RunKey& run : running) {
    DK_ASSIGN(const auto lost, find_reopenable(reader, node, run));
    if (!lost) continue;
    auto* attempt = command.add_attempts();
    attempt->set_uid(run.uid);
    attempt->set_group(run.group);
    attempt->set_attempt(run.attempt);
  }
  return command;
}

Result<Outcome> apply_reopen_runs(Txn& txn, const store::ReopenRunsCommand& command) {
  for (const auto& run : command.attempts())
    DK_TRY(reopen_attempt(txn, command.node(), {run.uid(), run.group(), run.attempt()}));
  return Outcome{};
}

}  // namespace dkron::state
