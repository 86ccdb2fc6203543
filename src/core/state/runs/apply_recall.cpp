// Recalling runs: after a recovery, the state takes in what only the lost servers had launched.
//
// A recalled run is opened at the latest attempt that a node reports for each target, so no retry
// is repeated. The node responds to its dispatch with the result, from which children follow as
// usual. The job also remembers the run's cause, a scheduled time or a parent's run, and
// may_start() launches nothing more for that cause.
#include <algorithm>
#include <set>

#include "core/state/machine.h"
#include "core/state/runs/node_reports.h"
#include "core/state/runs/rules.h"
#include "core/state/runs/slot_waits.h"
#include "core/state/subject.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "domain/model/twin_messages.h"
#include "lib/base/assert.h"
#include "storage/store/keys.h"

namespace dkron::state {
namespace {

using Cause = model::RunOrigin::Cause;
using ReportedAttempt = store::RecallRunCommand::Attempt;

// A trigger never comes if the parent's run was lost together with its node.
constexpr Duration kRecalledTriggerAge = hours(30L * 24);

std::string triggers_of(std::uint64_t uid) {
  std::string key = "w/";
  store::keys::append_u64(&key, uid);
  return key;
}

std::string trigger_key(std::uint64_t uid, const store::Root& root, std::int64_t group) {
  std::string key = triggers_of(uid);
  store::keys::append_u64(&key, root.uid());
  store::keys::append_u64(&key, static_cast<std::uint64_t>(root.group()));
  store::keys::append_u64(&key, static_cast<std::uint64_t>(group));
  return key;
}

store::OpenGroup open_recalled_run(Txn& txn, const store::RecallRunCommand& command,
                                   FoundJob* job) {
  auto cause = static_cast<Cause>(command.cause());
  if (cause == Cause::Unknown && command.has_scheduled_at()) cause = Cause::Schedule;
  if (cause == Cause::Unknown && !model::parents_of(job->definition).empty()) cause = Cause::Parent;
  store::OpenGroup group;
  group.set_uid(command.uid());
  group.set_group(command.group());
  group.set_is_recalled(true);
  group.set_lacks_inputs(cause == Cause::ManualWithInputs);
  if (!group.lacks_inputs()) add_defaults(job->definition, &group);
  if (command.has_scheduled_at()) *group.mutable_scheduled_at() = command.scheduled_at();
  if (command.has_root()) *group.mutable_root() = command.root();
  store::JobState& state = job->state;
  state.set_open_groups(state.open_groups() + 1);
  if (cause == Cause::Schedule) {
    const Instant time = model::get_time(command.scheduled_at());
    // A time far in the future was launched by a wrong clock.
    if (!is_recalled_time(state, time) && time - model::get_time(command.now()) <= kClockBack)
      *state.mutable_recalled_until() = command.scheduled_at();
  } else if (cause == Cause::Parent || (cause == Cause::Backfill && command.has_root())) {
    group.set_kind(cause == Cause::Parent ? store::OpenGroup::DEPENDENT
                                          : store::OpenGroup::BACKFILL);
    remember_recalled_trigger(txn, command.root(), command.group(), command.now(), &state);
  } else {
    group.set_kind(cause == Cause::Backfill ? store::OpenGroup::BACKFILL
                                            : store::OpenGroup::MANUAL);
  }
  return group;
}

bool is_dispatched_as(const ReportedAttempt& reported, const store::Target& target) {
  return target.phase() != store::Target::WAITING && target.node() == reported.node() &&
         target.attempt() == reported.attempt();
}

// Null if the attempt belongs to none of the group's targets.
store::Target* find_reported_target(const ReportedAttempt& reported, store::OpenGroup* group) {
  const auto find = [group](auto matches) {
    const auto found = std::ranges::find_if(*group->mutable_targets(), matches);
    return found == group->mutable_targets()->end() ? nullptr : &*found;
  };
  if (reported.target_number() != 0)
    return find([&](const auto& target) { return target.number() == reported.target_number(); });
  // An older node does not keep the number.
  if (auto* same = find([&](const auto& target) { return target.node() == reported.node(); }))
    return same;
  if (!group->is_recalled() && group->targets_size() == 1) return group->mutable_targets(0);
  return find([&](const auto& target) {
    return target.phase() != store::Target::FINAL && target.attempt() < reported.attempt();
  });
}

// Whether the lost servers had retried the target's attempt, or reassigned it before it started.
bool is_superseded_by(const store::Target& target, const ReportedAttempt& reported,
                      const store::RecallRunCommand& command) {
  if (target.phase() == store::Target::WAITING) return reported.attempt() >= target.attempt();
  if (target.phase() == store::Target::FINAL || !target.canceled_by().empty() ||
      target.has_lost_at())
    return false;
  if (reported.attempt() != target.attempt()) return reported.attempt() > target.attempt();
  return !command.is_late() && target.phase() == store::Target::OPEN && !target.has_started_at() &&
         std::ranges::none_of(command.attempts(), [&](const ReportedAttempt& other) {
           return other.node() == target.node() && other.attempt() == target.attempt();
         });
}

Result<void> record_superseded(Txn& txn, const store::RecallRunCommand& command,
                               const store::OpenGroup& group, const store::Target& target,
                               bool has_retry, store::JobState* state) {
  store::DoneCommand done =
      lost_result(group, target, "the result of this attempt was lost in an outage",
                  model::get_time(command.now()));
  // The start is part of an execution's ID, so each attempt needs its own.
  if (!target.has_started_at()) {
    model::set_time(done.mutable_started_at(),
                    Instant::from_unix_nanos(group.group()) + nanoseconds(target.attempt()));
  }
  *done.mutable_finished_at() = done.started_at();
  store::Execution row = execution_row(done, state->name(), &group);
  row.set_has_retry(has_retry);
  txn.publish(AttemptFinished{group.uid(), model::to_execution(row, {}), false, false, has_retry});
  return store_result(txn, done, row, state);
}

// A target that this changes or adds is left without a fence.
Result<void> advance_target(Txn& txn, const store::RecallRunCommand& command,
                            const ReportedAttempt& reported, store::OpenGroup* group,
                            store::JobState* state) {
  DK_ASSIGN(const auto result,
            txn.batch().get(store::keys::execution(group->uid(), group->group(), reported.node(),
                                                   reported.attempt())));
  if (result) return {};
  for (const store::Target& known : group->targets()) {
    if (is_dispatched_as(reported, known)) return {};
  }
  store::Target* target = find_reported_target(reported, group);
  if (target == nullptr) {
    if (!group->is_recalled()) return {};
    target = group->add_targets();
    target->set_number(reported.target_number());
  } else if (!is_superseded_by(*target, reported, command)) {
    return {};
  } else if (target->phase() == store::Target::OPEN && target->attempt() < reported.attempt()) {
    DK_TRY(record_superseded(txn, command, *group, *target, true, state));
  } else if (target->phase() == store::Target::WAITING) {
    txn.publish(WaitEnded{group->uid(), group->group(), target->node()});
  }
  const std::uint32_t number = target->number();
  const bool was_waiting = target->has_waiting_since() || target->has_admitted_at();
  target->Clear();
  target->set_number(number);
  target->set_node(reported.node());
  target->set_journal(reported.journal());
  target->set_attempt(reported.attempt());
  if (was_waiting)
    *target->mutable_admitted_at() =
        reported.has_started_at() ? reported.started_at() : command.now();
  if (reported.has_started_at()) *target->mutable_started_at() = reported.started_at();
  return {};
}

Result<void> open_advanced_targets(Txn& txn, const store::RecallRunCommand& command,
                                   store::OpenGroup* group, FoundJob* job) {
  std::set<std::string> nodes;
  for (const store::Target& target : group->targets()) {
    if (target.fence() != 0) nodes.insert(target.node());
  }
  const auto shared =
      std::make_shared<const model::Job>(model::to_job(job->definition, job->state));
  const model::RunInputsPtr inputs = model::get_inputs(*group);
  for (int index = 0; index < group->targets_size(); ++index) {
    store::Target& target = *group->mutable_targets(index);
    if (target.fence() != 0) continue;
    DK_ASSIGN(const std::uint64_t fence, next_fence(txn, &job->state));
    target.set_fence(fence);
    target.set_pool(job->definition.pool());
    if (nodes.insert(target.node()).second) {
      txn.publish(attempt_of(shared, *group, index, inputs));
      continue;
    }
    // Another target had left this node for one that has not reported. A node holds only one.
    DK_TRY(record_superseded(txn, command, *group, target, false, &job->state));
    target.set_phase(store::Target::FINAL);
    target.clear_node();
  }
  return {};
}

// Below version 9, only the first attempts of an unknown run can be recorded, as a manual run.
store::ManualRunCommand as_manual_run(const store::RecallRunCommand& run, const std::string& name) {
  store::ManualRunCommand command;
  command.set_name(name);
  command.set_group(run.group());
  command.set_is_recalled(true);
  *command.mutable_now() = run.now();
  if (run.has_scheduled_at()) *command.mutable_scheduled_at() = run.scheduled_at();
  for (const ReportedAttempt& attempt : run.attempts()) {
    if (attempt.attempt() == 1) add_targets(&command, {{attempt.node(), attempt.journal()}});
  }
  return command;
}

}  // namespace

Result<std::vector<raft::Command>> plan_recall(const store::Reader& reader,
                                               const std::vector<store::RecallRunCommand>& runs) {
  DK_ASSIGN(const auto cluster, read_cluster(reader));
  std::vector<raft::Command> commands;
  for (const store::RecallRunCommand& run : runs) {
    DK_ASSIGN(const bool is_known, has_run(reader, run.uid(), run.group()));
    if (cluster_version_of(cluster) < 9) {
      DK_ASSIGN(const auto name, reader.get(store::keys::name_of(run.uid())));
      if (!is_known && name)
        commands.push_back(make_command(Kind::ManualRun, as_manual_run(run, *name)));
      continue;
    }
    DK_ASSIGN(const auto open,
              find_message<store::OpenGroup>(reader, store::keys::group(run.uid(), run.group())));
    const auto is_current = [&open](const ReportedAttempt& reported) {
      return std::ranges::any_of(open->targets(),
                                 std::bind_front(is_dispatched_as, std::cref(reported)));
    };
    if (!is_known || (open && !std::ranges::all_of(run.attempts(), is_current)))
      commands.push_back(make_command(Kind::RecallRun, run));
  }
  return commands;
}

Result<Outcome> apply_recall_run(Txn& txn, const store::RecallRunCommand& command) {
  if (command.attempts().empty())
    return refuse(ErrorCode::InvalidArgument, "the run has no attempt");
  DK_ASSIGN(auto job, txn.find_job(command.uid()));
  if (!job) return refuse(ErrorCode::NotFound, "the job was deleted");
  DK_ASSIGN(auto group,
            txn.find<store::OpenGroup>(store::keys::group(command.uid(), command.group())));
  DK_ASSIGN(const bool is_known, has_run(txn.batch(), command.uid(), command.group()));
  if (is_known && (!group || group->is_reopened()))
    return refuse(ErrorCode::Conflict, "the run has already finished");
  if (!group) {
    bool is_settled = false;
    DK_TRY(call_hooks(&Hooks::run_recalled, txn, command, &is_settled));
    if (is_settled) return refuse(ErrorCode::Conflict, "its work has been dealt with since");
    group = open_recalled_run(txn, command, &*job);
    DK_TRY(call_hooks(&Hooks::run_opening, txn, job->definition, &job->state, &*group));
  }
  for (int index = 0; !group->is_recalled() && index < group->targets_size(); ++index)
    group->mutable_targets(index)->set_number(static_cast<std::uint32_t>(index + 1));

  std::vector<ReportedAttempt> attempts(command.attempts().begin(), command.attempts().end());
  std::ranges::stable_sort(attempts, {}, &ReportedAttempt::attempt);
  for (const ReportedAttempt& reported : attempts)
    DK_TRY(advance_target(txn, command, reported, &*group, &job->state));
  DK_TRY(open_advanced_targets(txn, command, &*group, &*job));
  DK_TRY(show_wait_in_ledger(txn, *group));
  return keep_or_complete(txn, job->definition, *group, &job->state);
}

bool is_recalled_time(const store::JobState& state, Instant time) {
  return state.has_recalled_until() && time <= model::get_time(state.recalled_until());
}

void remember_recalled_trigger(Txn& txn, const store::Root& root, std::int64_t group,
                               const store::Time& now, store::JobState* state) {
  txn.batch().put(trigger_key(state->uid(), root, group), "");
  *state->mutable_recalled_at() = now;
}

Result<bool> take_recalled_trigger(Txn& txn, const store::Root& root, Instant now,
                                   store::JobState* state) {
  if (!state->has_recalled_at()) return false;
  const std::uint64_t uid = state->uid();
  // An older node reports no root. Its run stands for any trigger from before its launch.
  for (const auto& [recalled, since] :
       {std::pair(root, std::int64_t{0}), std::pair(store::Root(), root.group())}) {
    std::string found;
    DK_TRY(txn.batch().scan(trigger_key(uid, recalled, since),
                            trigger_key(uid, recalled, INT64_MAX),
                            [&found](std::string_view key, std::string_view) {
                              found = key;
                              return false;
                            }));
    if (found.empty()) continue;
    txn.batch().erase(found);
    return true;
  }
  if (now - model::get_time(state->recalled_at()) > kRecalledTriggerAge) {
    txn.batch().erase_range(triggers_of(uid), store::keys::end_of(triggers_of(uid)));
    state->clear_recalled_at();
  }
  return false;
}

void forget_recalled_trigger(Txn& txn, std::uint64_t uid, const store::Root& root,
                             std::int64_t group) {
  txn.batch().erase(trigger_key(uid, root, group));
}

Result<bool> has_recalled_trigger(const store::Reader& reader, std::uint64_t uid,
                                  const store::Root& root) {
  return has_rows(reader, trigger_key(uid, root, 0), trigger_key(uid, root, INT64_MAX));
}

void keep_recalled_result(Txn& txn, const store::OpenGroup& run) {
  DK_ASSERT(run.lacks_root());
  store::PipelineStep result;
  result.set_group(run.group());
  *result.mutable_values() = run.step().produced();
  txn.put(trigger_key(run.uid(), run.root(), run.group()), result);
}

Result<std::vector<store::PipelineStep>> list_recalled_results(const store::Reader& reader,
                                                               std::uint64_t uid,
                                                               const store::Root& root) {
  std::vector<store::PipelineStep> results;
  const auto add = [&results](std::string_view, store::PipelineStep row) {
    if (row.group() != 0) results.push_back(std::move(row));
    return true;
  };
  DK_TRY(scan_rows<store::PipelineStep>(reader, trigger_key(uid, root, 0),
                                        trigger_key(uid, root, INT64_MAX), add));
  return results;
}

Result<void> remember_erased_run(Txn& txn, std::int64_t group, store::JobState* state) {
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version >= 9) state->set_erased_group(std::max(state->erased_group(), group));
  return {};
}

}  // namespace dkron::state
