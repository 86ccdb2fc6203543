// The queue of runs that wait for another one (`concurrency`), and who has its turn when that ends.
#include <algorithm>

#include "core/state/machine.h"
#include "core/state/runs/rules.h"
#include "core/state/start/facts.h"
#include "domain/model/rows.h"
#include "storage/store/keys.h"

namespace dkron::state {

namespace keys = store::keys;

namespace {

void open_turn(Txn& txn, const store::JobDefinition& definition, store::JobState* state) {
  DK_ASSERT(state->is_queued());
  store::FollowUp turn;
  turn.set_uid(state->uid());
  // No run has such a number.
  turn.set_group(-static_cast<std::int64_t>(state->queue_ticket()));
  turn.set_job_name(definition.name());
  turn.add_children(definition.name());
  if (state->has_queued_instant()) *turn.mutable_queued_instant() = state->queued_instant();
  if (state->has_queued_root()) *turn.mutable_queued_root() = state->queued_root();
  if (state->has_queued_at()) *turn.mutable_queued_at() = state->queued_at();
  stop_waiting(state);
  txn.put(keys::follow_up(turn.uid(), turn.group()), turn);
  txn.publish(FollowUpOpened{std::move(turn)});
}

}  // namespace

Result<void> wait_for_turn(Txn& txn, const store::OpenGroup& run, std::uint64_t ticket,
                           Instant queued_at, store::JobState* state) {
  DK_ASSERT(!state->is_queued() && ticket != 0);
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version < kStartRulesVersion) {
    DK_ASSIGN(ticket, next_fence(txn, state));
  }
  state->set_is_queued(true);
  state->set_queue_ticket(ticket);
  if (run.has_scheduled_at()) *state->mutable_queued_instant() = run.scheduled_at();
  if (!run.has_scheduled_at() && version >= kQueueOrderVersion)
    model::set_time(state->mutable_queued_at(), queued_at);
  if (run.has_root()) *state->mutable_queued_root() = run.root();
  return {};
}

Result<void> open_turn_for(Txn& txn, const FoundJob& job, Instant time) {
  StartFacts facts;
  DK_ASSIGN(facts.version, txn.cluster_version());
  DK_ASSIGN(facts.rivals, read_rivals(txn.batch(), job.definition, job.state));
  store::FollowUp turn;
  turn.set_uid(job.state.uid());
  turn.set_group(-static_cast<std::int64_t>(ticket_of(facts, {RunKind::Queued, time})));
  turn.set_job_name(job.state.name());
  turn.add_children(job.state.name());
  model::set_time(turn.mutable_queued_instant(), time);
  txn.put(keys::follow_up(turn.uid(), turn.group()), turn);
  txn.publish(FollowUpOpened{std::move(turn)});
  return {};
}

void stop_waiting(store::JobState* state) {
  state->set_is_queued(false);
  state->clear_queue_ticket();
  state->clear_queued_instant();
  state->clear_queued_at();
  state->clear_queued_root();
}

Result<bool> is_passed_in_queue(Txn& txn, const store::JobDefinition& definition,
                                const store::JobState& state) {
  if (waits_for_active_run(definition, state)) return true;
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version < kQueueOrderVersion || definition.concurrency_key().empty() ||
      counts_by_node(definition) || !excludes_others(definition))
    return false;
  // The run of a deleted job of the same name need not have had this key.
  DK_ASSIGN(const auto deleted, find_deleted_rivals(txn.batch(), definition));
  return !deleted.list().empty();
}

// A run under way has ended, or counts no more for the job, whose row `state` is about to be.
Result<void> give_turns(Txn& txn, const store::JobDefinition& definition, store::JobState* state) {
  if (definition.concurrency_key().empty() && !state->is_queued()) return {};
  DK_ASSIGN(auto rivals, rivals_of(txn.batch(), definition, *state));
  return give_turns(txn, std::move(rivals), state);
}

// Who waits longest has its turn when no run is under way; with each end all those have for whom
// each node counts by itself, since only their nodes tell whether they may begin. Whoever may not
// yet waits again. `held` is written by the caller; null: he holds none of them.
Result<void> give_turns(Txn& txn, std::vector<FoundJob> rivals, store::JobState* held) {
  std::stable_sort(rivals.begin(), rivals.end(), [](const FoundJob& a, const FoundJob& b) {
    return a.state.queue_ticket() < b.state.queue_ticket();
  });
  bool is_free = std::all_of(rivals.begin(), rivals.end(),
                             [](const FoundJob& job) { return job.state.open_groups() == 0; });
  for (FoundJob& rival : rivals) {
    if (!rival.state.is_queued() || (!is_free && !counts_by_node(rival.definition))) continue;
    DK_ASSIGN(const bool is_passed, is_passed_in_queue(txn, rival.definition, rival.state));
    if (is_passed) continue;
    if (!counts_by_node(rival.definition)) is_free = false;
    const bool is_held = held != nullptr && rival.state.uid() == held->uid();
    store::JobState* state = is_held ? held : &rival.state;
    open_turn(txn, rival.definition, state);
    if (!is_held) txn.put_state(rival.definition, state);
  }
  return {};
}

// The concurrency_key of a job is another one now; "": none. Its rows are written already.
Result<Outcome> move_to_key(Txn& txn, std::uint64_t uid, const std::string& before,
                            const std::string& after) {
  if (before == after) return Outcome{};
  if (!after.empty()) {
    DK_ASSIGN(auto jobs, txn.read<store::KeyedJobs>(keys::keyed_jobs(after)));
    if (jobs.uids_size() >= kKeyedJobsLimit) {
      return refuse(ErrorCode::Conflict, "the concurrency_key " + after + " is already used by " +
                                             std::to_string(kKeyedJobsLimit) +
                                             " jobs, which is the limit");
    }
    jobs.add_uids(uid);
    txn.put(keys::keyed_jobs(after), jobs);
  }
  if (before.empty()) return Outcome{};
  DK_ASSIGN(auto jobs, txn.read<store::KeyedJobs>(keys::keyed_jobs(before)));
  auto& uids = *jobs.mutable_uids();
  uids.erase(std::remove(uids.begin(), uids.end(), uid), uids.end());
  if (uids.empty()) {
    txn.batch().erase(keys::keyed_jobs(before));
    return Outcome{};
  }
  txn.put(keys::keyed_jobs(before), jobs);
  DK_ASSIGN(auto left, keyed_jobs(txn.batch(), before));
  DK_TRY(give_turns(txn, std::move(left), nullptr));
  return Outcome{};
}

}  // namespace dkron::state
