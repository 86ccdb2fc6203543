// Attempts that wait for a slot. The leader counts the slots (runner/slots); these rules check the
// rest. If its decision is out of date, the attempt is published again, and it decides anew.
#include <algorithm>

#include "core/state/cluster/rules.h"
#include "core/state/history/rules.h"
#include "core/state/pipelines/rules.h"
#include "core/state/pools/pools.h"
#include "core/state/pools/rules.h"
#include "core/state/reasons.h"
#include "core/state/runs/open_run.h"
#include "core/state/runs/rules.h"
#include "core/state/runs/slot_waits.h"
#include "core/state/start/doubt.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "domain/model/twin_messages.h"
#include "storage/store/keys.h"

namespace dkron::state {
namespace {

using store::LedgerRow;

constexpr ClusterVersion kHeldStepsVersion = 11;
constexpr Duration kLateStart = seconds(5);  // As scheduler::kOnTime.

void close_ledger_wait(LedgerRow::Reason reason, Instant now, LedgerRow* row) {
  const Duration length = now - Instant::from_unix_nanos(row->group());
  row->mutable_wait()->set_is_over(true);
  row->mutable_wait()->set_reason(reason);
  row->mutable_wait()->set_length_ns(std::max(length, Duration(0)).count());
}

Result<void> record_never_started(Txn& txn, const store::OpenGroup& run, LedgerRow::Reason reason,
                                  Instant now, const store::JobState& state) {
  const Instant time = is_scheduled(run) ? model::get_time(run.scheduled_at()) : Instant();
  txn.publish(InstantsSkipped{run.uid(), state.name(), reason, 1, time, time});
  return edit_ledger_row(txn, run, [&](LedgerRow& row) {
    close_ledger_wait(reason, now, &row);
    const bool is_missed = may_have_run(reason) || is_past_deadline(reason);
    row.set_outcome(is_missed ? LedgerRow::MISSED : LedgerRow::SKIPPED);
    row.set_reason(reason);
    row.clear_group();
  });
}

// For a run that is skipped; see was_skipped().
void end_waits(Txn& txn, store::OpenGroup* run) {
  for (store::Target& target : *run->mutable_targets()) {
    txn.publish(WaitEnded{run->uid(), run->group(), target.node()});
    target.set_phase(store::Target::FINAL);
  }
  run->set_is_replaced(true);
}

// One EndWait command, and the rows that it is about.
struct EndingWait {
  Txn& txn;
  const store::EndWaitCommand& command;
  const store::JobDefinition& definition;
  store::JobState& state;
  store::OpenGroup& run;
  int index;
  store::Target& target = *run.mutable_targets(index);
  Instant now = model::get_time(command.now());

  Result<Outcome> keep_waiting() const {
    DK_TRY(publish_waiting(txn, definition, state, run, target.node()));
    return Outcome{};
  }

  Result<Outcome> skip(const Verdict& verdict) {
    const LedgerRow::Reason reason = verdict.reason;
    DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
    const bool is_doubtful = reason == LedgerRow::FAILOVER && version >= kSafeDefaultsVersion;
    const bool skips_step = (reason == LedgerRow::HELD && version >= kHeldStepsVersion) ||
                            (is_doubtful && is_unstarted(run));
    if (skips_step && is_backfill_step(run) &&
        std::ranges::all_of(run.targets(), &std::string::empty, &store::Target::canceled_by))
      return skip_backfill_step(reason);
    if (!is_automatic(run) && !may_have_run(reason))
      return drop(reason, "the run did not start: " + std::string(verdict.cause));
    if (!is_automatic(run) || !is_unstarted(run)) {
      const std::string where = reason == LedgerRow::RESTORED || is_doubtful ? "on the lost servers"
                                                                             : "in the lost region";
      return drop(reason, "the run may have started " + where + ", so it was not started here");
    }
    if (is_superseded(reason) && is_scheduled(run))
      *state.mutable_last_missed() = run.scheduled_at();
    if (is_past_deadline(reason)) remember_missed(run.scheduled_at(), &state);
    DK_TRY(skip_waiting_run(txn, reason, now, &run, &state));
    DK_TRY(close_group(txn, definition, run, &state));
    return Outcome{};
  }

  // As at its launch, it gets neither an execution nor a ledger row.
  Result<Outcome> skip_backfill_step(LedgerRow::Reason reason) {
    DK_ASSERT(is_unstarted(run));
    end_waits(txn, &run);
    DK_TRY(skip_step(txn, root_of(run), state.name(), reason, now));
    DK_TRY(close_group(txn, definition, run, &state));
    return Outcome{};
  }

  Result<Outcome> drop(LedgerRow::Reason reason, std::string output) {
    txn.publish(WaitEnded{run.uid(), run.group(), target.node()});
    if (run.targets_size() > 1) output += " (it was meant for node " + target.node() + ")";
    DK_TRY(close_target(reason));
    DK_TRY(skip_used_attempts(txn, run, &target));  // Those without a node would share a key.
    store::DoneCommand done = lost_result(run, target, output, now);
    done.set_lost(false);
    done.set_never_started(!may_have_run(reason));
    DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
    if (version >= kUnstartedRunsVersion && may_have_run(reason))
      run.set_lost_attempts(run.lost_attempts() + 1);
    return finish_attempt(txn, done, definition, &run, &target, &state);
  }

  // A launch would now leave this target out: its node is gone, or the job asks for fewer nodes.
  bool is_surplus(const model::Job& job) const {
    if (target.has_admitted_at() || run.targets_size() == 1) return false;
    if (target.lacks_node() && !is_unstarted(run)) return false;  // The others have counted on it.
    const auto targets = std::ranges::count_if(run.targets(), std::not_fn(is_retired));
    if (targets == 1) return false;
    if (command.chosen_node().empty() && command.reason() == LedgerRow::NO_TARGET) return true;
    const auto count = model::node_count(job);
    return count && targets > *count;
  }

  // `reason` is NONE for an attempt that was canceled.
  Result<void> close_target(LedgerRow::Reason reason) {
    target.set_phase(store::Target::FINAL);
    if (is_unstarted(run) || is_retired(target)) target.clear_node();
    if (!is_scheduled(run) || !is_complete(run) || !is_unstarted(run)) return {};
    if (reason == LedgerRow::NONE) return show_wait_in_ledger(txn, run);
    *state.mutable_last_missed() = run.scheduled_at();
    return record_never_started(txn, run, reason, now, state);
  }

  Result<Outcome> retire() {
    target.set_attempt(0);
    DK_TRY(close_target(command.reason()));
    txn.publish(WaitEnded{run.uid(), run.group(), command.node(), is_complete(run)});
    DK_TRY(set_end_time(txn, now));
    return keep_or_complete(txn, definition, run, &state);
  }

  Result<bool> is_usable(const std::string& node) const {
    DK_ASSIGN(const auto drained, read_drained_nodes(txn.batch()));
    if (node.empty() || is_drained(drained, node)) return false;
    if (node == target.node()) return true;
    DK_ASSIGN(const auto taken, find_taken_nodes(txn, definition, state));
    return !taken.nodes.contains(node) &&
           !std::ranges::contains(run.targets(), node, &store::Target::node);
  }

  void record_delay(LedgerRow& row) const {
    const bool is_late = now - model::get_time(row.first()) > kLateStart;
    const bool became_late = is_late && row.outcome() != LedgerRow::LATE;
    if (is_late) row.set_outcome(LedgerRow::LATE);
    if (command.reason() == LedgerRow::NONE && !became_late) return row.clear_wait();
    close_ledger_wait(command.reason(), now, &row);
    if (is_late && row.reason() != LedgerRow::LOST) row.set_reason(command.reason());
  }

  void remember_node() {
    auto& nodes = *state.mutable_sticky_nodes();
    nodes.erase(std::remove(nodes.begin(), nodes.end(), target.node()), nodes.end());
    state.add_sticky_nodes(target.node());
    nodes.DeleteSubrange(0, std::max(nodes.size() - run.targets_size(), 0));
  }

  Result<Outcome> start(std::shared_ptr<const model::Job> job) {
    txn.publish(WaitEnded{run.uid(), run.group(), target.node()});
    if (is_unstarted(run))
      DK_TRY(edit_ledger_row(txn, run, [this](LedgerRow& row) { record_delay(row); }));
    target.set_phase(store::Target::OPEN);
    target.set_node(command.chosen_node());
    target.set_journal(command.journal());
    target.clear_waiting_since();
    target.clear_lacks_node();
    if (!target.has_admitted_at()) *target.mutable_admitted_at() = command.now();
    DK_TRY(skip_used_attempts(txn, run, &target));
    DK_ASSIGN(const std::uint64_t fence, next_fence(txn, &state));
    target.set_fence(fence);
    if (definition.placement() == "sticky") remember_node();
    add_defaults(definition, &run);  // An edit may have declared further inputs.
    AttemptOpened attempt = attempt_of(std::move(job), run, index, model::get_inputs(run));
    attempt.is_first_order = true;
    txn.publish(std::move(attempt));
    return keep_or_complete(txn, definition, run, &state);
  }
};

}  // namespace

Result<void> skip_waiting_run(Txn& txn, LedgerRow::Reason reason, Instant now,
                              store::OpenGroup* run, store::JobState* state) {
  end_waits(txn, run);
  DK_ASSIGN(const bool is_child, records_skipped_steps(txn, *state));
  if (run->kind() == store::OpenGroup::DEPENDENT && is_child) {
    store::Time recorded_at;
    model::set_time(&recorded_at, now);
    DK_TRY(add_skipped_child(txn, Instant::from_unix_nanos(run->group()), recorded_at, reason, {},
                             state));
  } else {
    LedgerRow row;
    row.set_outcome(is_past_deadline(reason) ? LedgerRow::MISSED : LedgerRow::SKIPPED);
    row.set_reason(reason);
    model::set_time(row.mutable_first(),
                    is_scheduled(*run) ? model::get_time(run->scheduled_at()) : now);
    DK_TRY(index_times(txn, run->uid(), state->name(), row));
  }
  if (run->has_step()) DK_TRY(skip_step(txn, root_of(*run), state->name(), reason, now));
  return record_never_started(txn, *run, reason, now, *state);
}

Result<Outcome> apply_end_wait(Txn& txn, const store::EndWaitCommand& command) {
  DK_ASSIGN(auto job, txn.find_runnable_job(command.uid()));
  // read_taken() reads the batch. A refusal would undo this flush, so the rule refuses nothing.
  if (job && counts_by_node(job->parsed->definition)) txn.open_groups().set_deferring(false);
  DK_ASSIGN(auto* const open, txn.open_groups().edit(command.uid(), command.group()));
  if (!job || open == nullptr) return Outcome{};
  store::OpenGroup& run = *open;
  const auto target = std::ranges::find(run.targets(), command.node(), &store::Target::node);
  if (target == run.targets().end() || target->phase() != store::Target::WAITING ||
      target->attempt() != command.attempt())
    return Outcome{};
  const store::JobDefinition& definition = job->parsed->definition;
  EndingWait wait{txn,        command, definition,
                  job->state, run,     static_cast<int>(target - run.targets().begin())};
  DK_ASSIGN(const Verdict verdict,
            may_take_slot(txn.batch(), definition, job->state, run, *target, wait.now));
  if (verdict.action == Verdict::Action::Skip) return wait.skip(verdict);
  if (!target->canceled_by().empty())
    return wait.drop(LedgerRow::NONE,
                     "canceled by " + target->canceled_by() + " while it was waiting for a slot");
  if (definition.revision() != command.job_revision()) return wait.keep_waiting();
  if (command.reason() == LedgerRow::NO_NODE && target->lacks_node() && is_unstarted(run))
    return wait.skip({.action = Verdict::Action::Skip, .reason = LedgerRow::NO_NODE});
  if (wait.is_surplus(job->parsed->job)) return wait.retire();
  if (!command.failure().empty()) return wait.drop(command.reason(), command.failure());
  DK_ASSIGN(const bool is_usable, wait.is_usable(command.chosen_node()));
  if (!is_usable || !verdict.starts()) return wait.keep_waiting();
  return wait.start({job->parsed, &job->parsed->job});
}

}  // namespace dkron::state
