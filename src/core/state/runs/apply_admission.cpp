// Which runs may be under way at the same time (`concurrency`), and who has its turn when one ends.
//
// What counts follows from the rows of the runs themselves, so a place is free as soon as a run is
// over, however it ended, and nothing else has to be kept in step with them.
#include <algorithm>

#include "core/state/jobs/hold.h"
#include "core/state/machine.h"
#include "core/state/pools/rules.h"
#include "core/state/runs/rules.h"
#include "domain/model/rows.h"
#include "storage/store/keys.h"

namespace dkron::state {

namespace keys = store::keys;
using model::get_time;
using store::LedgerRow;

namespace {

bool is_exclusive(const store::JobDefinition& definition) {
  return definition.concurrency() == "forbid" || definition.concurrency() == "queue";
}

bool counts_by_node(const store::JobDefinition& definition) {
  return definition.concurrency_scope() == "node";
}

bool names(const std::vector<RunTarget>& targets, const std::string& node) {
  return std::any_of(targets.begin(), targets.end(),
                     [&node](const RunTarget& target) { return target.node == node; });
}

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
  stop_waiting(state);
  txn.put(keys::follow_up(turn.uid(), turn.group()), turn);
  txn.publish(FollowUpOpened{std::move(turn)});
}

}  // namespace

// The jobs with that concurrency_key.
Result<std::vector<FoundJob>> keyed_jobs(Txn& txn, const std::string& key) {
  DK_ASSIGN(auto row, txn.find<store::KeyedJobs>(keys::keyed_jobs(key)));
  std::vector<FoundJob> jobs;
  if (!row) return jobs;
  for (const std::uint64_t uid : row->uids()) {
    DK_ASSIGN(auto job, txn.find_job(uid));
    if (job) jobs.push_back(std::move(*job));
  }
  return jobs;
}

// The jobs whose runs count for one of this job; `state` is what its row is about to be.
Result<std::vector<FoundJob>> rivals_of(Txn& txn, const store::JobDefinition& definition,
                                        const store::JobState& state) {
  if (definition.concurrency_key().empty()) return std::vector<FoundJob>{{definition, state}};
  auto jobs = keyed_jobs(txn, definition.concurrency_key());
  if (!jobs) return jobs;
  for (FoundJob& job : *jobs) {
    if (job.state.uid() == state.uid()) job = {definition, state};
  }
  return jobs;
}

// Of the runs that are under way, those that one more of the job may not be beside.
Result<Taken> find_taken(Txn& txn, const store::JobDefinition& definition,
                         const store::JobState& state) {
  Taken taken;
  const bool is_alone = definition.concurrency_key().empty();
  if (!is_exclusive(definition)) return taken;
  DK_ASSIGN(const auto deleted, find_deleted_rivals(txn.batch(), definition));
  for (const store::DeletedRun& run : deleted.list()) {
    const bool is_own = run.job_name() == definition.name();
    const Holder holder{is_own ? "" : run.job_name(), run.group()};
    if (counts_by_node(definition) && (is_own || run.counts_by_node())) {
      taken.nodes.emplace(run.node(), holder);
    } else {
      taken.everywhere = holder;
    }
  }
  if (is_alone && state.open_groups() == 0) return taken;
  DK_ASSIGN(const auto rivals, rivals_of(txn, definition, state));
  for (const FoundJob& rival : rivals) {
    if (rival.state.open_groups() == 0) continue;
    const bool is_own = rival.state.uid() == state.uid();
    const bool by_node = counts_by_node(definition) && counts_by_node(rival.definition);
    const std::string rows = keys::groups_of(rival.state.uid());
    DK_TRY(scan_prefix<store::OpenGroup>(
        txn.batch(), rows, [&](std::string_view, store::OpenGroup&& group) {
          const Holder holder{is_own ? "" : rival.definition.name(), group.group(),
                              group.kind() == store::OpenGroup::BACKFILL};
          if (!by_node) {
            taken.everywhere = holder;
            return false;
          }
          for (const store::Target& target : group.targets()) {
            if (target.phase() != store::Target::FINAL) taken.nodes.emplace(target.node(), holder);
          }
          return true;
        }));
    if (taken.everywhere) break;
  }
  return taken;
}

// The run that keeps one more of the job from beginning on `targets`. Where each node counts by
// itself, targets that are taken make room for free ones among `others`, or are left out.
Result<std::optional<Holder>> find_holder(Txn& txn, const store::JobDefinition& definition,
                                          const store::JobState& state,
                                          const std::vector<RunTarget>& others,
                                          std::vector<RunTarget>* targets) {
  DK_ASSIGN(const auto taken, find_taken(txn, definition, state));
  if (taken.everywhere) return taken.everywhere;
  std::optional<Holder> holder;
  std::vector<RunTarget> free;
  for (const RunTarget& target : *targets) {
    const auto found = taken.nodes.find(target.node);
    if (found == taken.nodes.end()) {
      free.push_back(target);
    } else if (!holder) {
      holder = found->second;
    }
  }
  for (const RunTarget& other : others) {
    if (free.size() >= targets->size()) break;
    if (taken.nodes.count(other.node) == 0 && !names(free, other.node)) free.push_back(other);
  }
  *targets = std::move(free);
  return targets->empty() ? holder : std::nullopt;
}

// Whether a run that is due at `instant` begins.
Result<Admission> admit(Txn& txn, const store::JobDefinition& definition,
                        const store::JobState& state, Instant instant,
                        const std::vector<RunTarget>& others, std::vector<RunTarget>* targets) {
  if (definition.disabled()) return Admission{LedgerRow::DISABLED, {}};
  if (definition.has_starts_at() && instant < get_time(definition.starts_at()))
    return Admission{LedgerRow::NOT_STARTED_YET, {}};
  if (definition.has_expires_at() && instant > get_time(definition.expires_at()))
    return Admission{LedgerRow::EXPIRED, {}};
  if (is_on_hold(state, instant)) return Admission{LedgerRow::HELD, {}};
  if (!definition.pool().empty() && state.open_groups() >= kWaitingJobRunsLimit)
    return Admission{LedgerRow::OVERLOAD, {}};
  DK_ASSIGN(const auto holder, find_holder(txn, definition, state, others, targets));
  if (!holder) return Admission{targets->empty() ? LedgerRow::NO_TARGET : LedgerRow::NONE, {}};
  // One more may wait, see give_turns().
  // A backfill must not cost a regular run, so that run waits for it even with `forbid`.
  const bool waits =
      (definition.concurrency() == "queue" || holder->is_backfill) && !state.is_queued();
  return Admission{waits ? LedgerRow::QUEUED : LedgerRow::CONCURRENCY, *holder};
}

Result<void> wait_for_turn(Txn& txn, const std::optional<store::Time>& instant,
                           const std::optional<store::Root>& root, store::JobState* state) {
  DK_ASSERT(!state->is_queued());
  state->set_is_queued(true);
  DK_ASSIGN(const std::uint64_t ticket, next_fence(txn, state));
  state->set_queue_ticket(ticket);
  if (instant) *state->mutable_queued_instant() = *instant;
  if (root) *state->mutable_queued_root() = *root;
  return {};
}

Result<std::vector<store::FollowUp>> read_turns(const store::Reader& reader, std::uint64_t uid) {
  std::vector<store::FollowUp> turns;
  DK_TRY(scan_rows<store::FollowUp>(reader, keys::follow_up(uid, INT64_MIN),
                                    keys::follow_up(uid, 0),
                                    [&turns](std::string_view, store::FollowUp&& turn) {
                                      turns.push_back(std::move(turn));
                                      return true;
                                    }));
  return turns;
}

void stop_waiting(store::JobState* state) {
  state->set_is_queued(false);
  state->clear_queue_ticket();
  state->clear_queued_instant();
  state->clear_queued_root();
}

// A run under way has ended, or counts no more for the job, whose row `state` is about to be.
Result<void> give_turns(Txn& txn, const store::JobDefinition& definition, store::JobState* state) {
  if (definition.concurrency_key().empty() && !state->is_queued()) return {};
  DK_ASSIGN(auto rivals, rivals_of(txn, definition, *state));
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
  DK_ASSIGN(auto left, keyed_jobs(txn, before));
  DK_TRY(give_turns(txn, std::move(left), nullptr));
  return Outcome{};
}

}  // namespace dkron::state
