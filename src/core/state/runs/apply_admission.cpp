// Which runs may be under way at the same time (`concurrency`), and who has its turn when one ends.
//
// What counts follows from the rows of the runs themselves, so a place is free as soon as a run is
// over, however it ended, and nothing else has to be kept in step with them.
#include <algorithm>

#include "core/state/applier.h"
#include "core/state/machine.h"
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

}  // namespace

// The jobs with that concurrency_key.
Result<std::vector<Applier::FoundJob>> Applier::keyed_jobs(const std::string& key) {
  auto row = find<store::KeyedJobs>(keys::keyed_jobs(key));
  if (!row) return fail(row.error());
  std::vector<FoundJob> jobs;
  if (!*row) return jobs;
  for (const std::uint64_t uid : (*row)->uids()) {
    auto job = find_job(uid);
    if (!job) return fail(job.error());
    if (*job) jobs.push_back(std::move(**job));
  }
  return jobs;
}

// The jobs whose runs count for one of this job; `state` is what its row is about to be.
Result<std::vector<Applier::FoundJob>> Applier::rivals_of(const store::JobDefinition& definition,
                                                          const store::JobState& state) {
  if (definition.concurrency_key().empty()) return std::vector<FoundJob>{{definition, state}};
  auto jobs = keyed_jobs(definition.concurrency_key());
  if (!jobs) return jobs;
  for (FoundJob& job : *jobs) {
    if (job.state.uid() == state.uid()) job = {definition, state};
  }
  return jobs;
}

// Of the runs that are under way, those that one more of the job may not be beside.
Result<Applier::Taken> Applier::find_taken(const store::JobDefinition& definition,
                                           const store::JobState& state) {
  Taken taken;
  const bool is_alone = definition.concurrency_key().empty();
  if (!is_exclusive(definition)) return taken;
  const auto deleted = find_deleted_rivals(definition);
  if (!deleted) return fail(deleted.error());
  for (const store::DeletedRun& run : deleted->list()) {
    const bool is_own = run.job_name() == definition.name();
    const Holder holder{is_own ? "" : run.job_name(), run.group()};
    if (counts_by_node(definition) && (is_own || run.counts_by_node())) {
      taken.nodes.emplace(run.node(), holder);
    } else {
      taken.everywhere = holder;
    }
  }
  if (is_alone && state.open_groups() == 0) return taken;
  const auto rivals = rivals_of(definition, state);
  if (!rivals) return fail(rivals.error());
  for (const FoundJob& rival : *rivals) {
    if (rival.state.open_groups() == 0) continue;
    const bool is_own = rival.state.uid() == state.uid();
    const bool by_node = counts_by_node(definition) && counts_by_node(rival.definition);
    const std::string rows = keys::groups_of(rival.state.uid());
    bool readable = true;
    auto scanned =
        batch_.scan(rows, keys::end_of(rows), [&](std::string_view, std::string_view value) {
          store::OpenGroup group;
          readable = group.ParseFromArray(value.data(), static_cast<int>(value.size()));
          if (!readable) return false;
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
        });
    if (!scanned) return fail(scanned.error());
    if (!readable) return fail(ErrorCode::Corrupt, "store: unreadable run row");
    if (taken.everywhere) break;
  }
  return taken;
}

// The run that keeps one more of the job from beginning on `targets`. Where each node counts by
// itself, targets that are taken make room for free ones among `others`, or are left out.
Result<std::optional<Applier::Holder>> Applier::find_holder(const store::JobDefinition& definition,
                                                            const store::JobState& state,
                                                            const std::vector<RunTarget>& others,
                                                            std::vector<RunTarget>* targets) {
  const auto taken = find_taken(definition, state);
  if (!taken) return fail(taken.error());
  if (taken->everywhere) return taken->everywhere;
  std::optional<Holder> holder;
  std::vector<RunTarget> free;
  for (const RunTarget& target : *targets) {
    const auto found = taken->nodes.find(target.node);
    if (found == taken->nodes.end()) {
      free.push_back(target);
    } else if (!holder) {
      holder = found->second;
    }
  }
  for (const RunTarget& other : others) {
    if (free.size() >= targets->size()) break;
    if (taken->nodes.count(other.node) == 0 && !names(free, other.node)) free.push_back(other);
  }
  *targets = std::move(free);
  return targets->empty() ? holder : std::nullopt;
}

// Whether a run that is due at `instant` begins.
Result<Applier::Admission> Applier::admit(const store::JobDefinition& definition,
                                          const store::JobState& state, Instant instant,
                                          const std::vector<RunTarget>& others,
                                          std::vector<RunTarget>* targets) {
  if (definition.disabled()) return Admission{LedgerRow::DISABLED, {}};
  if (definition.has_starts_at() && instant < get_time(definition.starts_at()))
    return Admission{LedgerRow::NOT_STARTED_YET, {}};
  if (definition.has_expires_at() && instant > get_time(definition.expires_at()))
    return Admission{LedgerRow::EXPIRED, {}};
  const auto holder = find_holder(definition, state, others, targets);
  if (!holder) return fail(holder.error());
  if (!*holder) return Admission{targets->empty() ? LedgerRow::NO_TARGET : LedgerRow::NONE, {}};
  // One more may wait, see give_turns().
  // A backfill must not cost a regular run, so that run waits for it even with `forbid`.
  const bool waits =
      (definition.concurrency() == "queue" || (*holder)->is_backfill) && !state.is_queued();
  return Admission{waits ? LedgerRow::QUEUED : LedgerRow::CONCURRENCY, **holder};
}

void Applier::wait_for_turn(const std::optional<store::Time>& instant,
                            const std::optional<store::Root>& root, store::JobState* state) {
  state->set_is_queued(true);
  state->set_queue_ticket(next_fence(state));
  if (instant) *state->mutable_queued_instant() = *instant;
  if (root) *state->mutable_queued_root() = *root;
}

void Applier::stop_waiting(store::JobState* state) {
  state->set_is_queued(false);
  state->clear_queue_ticket();
  state->clear_queued_instant();
  state->clear_queued_root();
}

// A run under way has ended, or counts no more for the job, whose row `state` is about to be.
Result<void> Applier::give_turns(const store::JobDefinition& definition, store::JobState* state) {
  if (definition.concurrency_key().empty() && !state->is_queued()) return {};
  auto rivals = rivals_of(definition, *state);
  if (!rivals) return fail(rivals.error());
  return give_turns(std::move(*rivals), state);
}

// Who waits longest has its turn when no run is under way; with each end all those have for whom
// each node counts by itself, since only their nodes tell whether they may begin. Whoever may not
// yet waits again. `held` is written by the caller; null: he holds none of them.
Result<void> Applier::give_turns(std::vector<FoundJob> rivals, store::JobState* held) {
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
    open_turn(rival.definition, state);
    if (!is_held) put_state(rival.definition, state);
  }
  return {};
}

void Applier::open_turn(const store::JobDefinition& definition, store::JobState* state) {
  store::FollowUp turn;
  turn.set_uid(state->uid());
  // No run has such a number.
  turn.set_group(-static_cast<std::int64_t>(state->queue_ticket()));
  turn.set_job_name(definition.name());
  turn.add_children(definition.name());
  if (state->has_queued_instant()) *turn.mutable_queued_instant() = state->queued_instant();
  if (state->has_queued_root()) *turn.mutable_queued_root() = state->queued_root();
  stop_waiting(state);
  put(keys::follow_up(turn.uid(), turn.group()), turn);
  changes_.push_back(FollowUpOpened{std::move(turn)});
}

// The concurrency_key of a job is another one now; "": none. Its rows are written already.
Result<raft::Outcome> Applier::move_to_key(std::uint64_t uid, const std::string& before,
                                           const std::string& after) {
  if (before == after) return Outcome{};
  if (!after.empty()) {
    auto row = find<store::KeyedJobs>(keys::keyed_jobs(after));
    if (!row) return fail(row.error());
    store::KeyedJobs jobs = row->value_or(store::KeyedJobs());
    if (jobs.uids_size() >= kKeyedJobsLimit) {
      return refuse(ErrorCode::Conflict, "the concurrency_key " + after + " is already used by " +
                                             std::to_string(kKeyedJobsLimit) +
                                             " jobs, which is the limit");
    }
    jobs.add_uids(uid);
    put(keys::keyed_jobs(after), jobs);
  }
  if (before.empty()) return Outcome{};
  auto row = find<store::KeyedJobs>(keys::keyed_jobs(before));
  if (!row) return fail(row.error());
  store::KeyedJobs jobs = row->value_or(store::KeyedJobs());
  auto& uids = *jobs.mutable_uids();
  uids.erase(std::remove(uids.begin(), uids.end(), uid), uids.end());
  if (uids.empty()) {
    batch_.erase(keys::keyed_jobs(before));
    return Outcome{};
  }
  put(keys::keyed_jobs(before), jobs);
  auto left = keyed_jobs(before);
  if (!left) return fail(left.error());
  if (auto given = give_turns(std::move(*left), nullptr); !given) return fail(given.error());
  return Outcome{};
}

}  // namespace dkron::state
