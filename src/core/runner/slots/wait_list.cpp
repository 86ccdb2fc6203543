#include "core/runner/slots/wait_list.h"

#include "core/runner/node_choice.h"
#include "core/state/features.h"
#include "core/state/runs/open_run.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"

namespace dkron::runner {

bool OldestFirst::operator()(const Waiter* a, const Waiter* b) const {
  return a->since != b->since ? a->since < b->since : a->key() < b->key();
}

bool ByPriority::operator()(const Waiter* a, const Waiter* b) const {
  if (a->yields != b->yields) return b->yields;
  return a->priority != b->priority ? a->priority > b->priority : OldestFirst()(a, b);
}

const WaitingJob* WaitList::share_job(const state::AttemptWaiting& attempt) {
  const model::Job& job = *attempt.job;
  WaitingJob& shared = jobs_[job.uid];
  if (shared.attempts++ == 0 || shared.revision != job.revision) {
    shared.revision = job.revision;
    shared.wait_for_node = job.wait_for_node;
    shared.runs_all_missed = job.missed().policy == model::MissedPolicy::All;
    shared.placement = job.placement;
    shared.prefer_tags = job.prefer_tags;
  }
  shared.sticky_nodes = job.sticky_nodes;
  shared.facts = attempt.facts;
  return &shared;
}

Waiter& WaitList::add(const state::AttemptWaiting& attempt, Instant now) {
  const model::Job& job = *attempt.job;
  const store::Target& target = attempt.run->targets(attempt.index);
  const SlotKey key{job.uid, attempt.run->group(), target.node()};
  const WaitingJob* shared_job = share_job(attempt);
  // The Retry command has already chosen the node of a retry.
  WaitLine::Key shared{
      {tags_without_counts(job), job.executor, needs::of_run(job, needs::traits_of(*attempt.run))},
      !model::has_node_count(job) || target.attempt() > 1};
  if (shared.keeps_node || attempt.run->targets_size() > 1 || !attempt.taken_nodes.empty())
    shared.node = target.node();
  Pool& pool = pools_[target.pool()];
  const auto line = pool.lines.try_emplace(std::move(shared)).first;
  line->second.job = attempt.job;
  ++line->second.size;
  remove(key);  // Only now, so that its line keeps the time since which it has had no node.
  constexpr Duration kSinceTolerance = seconds(10);  // Within it, the order of the runs stays.
  // It can come from the run's ID, which stays in the future after the clock has been ahead.
  const Instant since = model::get_time(target.waiting_since());
  Waiter& waiter = waiters_[key];
  waiter = {.run = attempt.run,
            .target = &target,
            .since = since - now > kSinceTolerance ? now : since,
            .line = line,
            .job = shared_job,
            .job_revision = job.revision,
            .priority = job.priority,
            .yields = state::yields_to_regular_runs(*attempt.run),
            .taken_nodes = attempt.taken_nodes};
  pool.by_age.insert(&waiter);
  return waiter;
}

void WaitList::remove(const SlotKey& key) {
  const auto found = waiters_.find(key);
  if (found == waiters_.end()) return;
  Waiter& waiter = found->second;
  Pool& pool = pools_.at(waiter.target->pool());
  pool.by_age.erase(&waiter);
  set_deadline(waiter, std::nullopt);
  if (--jobs_.at(waiter.run->uid()).attempts == 0) jobs_.erase(waiter.run->uid());
  waiter.line->second.ready.erase(&waiter);
  if (--waiter.line->second.size == 0) pool.lines.erase(waiter.line);
  if (pool.lines.empty()) pools_.erase(waiter.target->pool());
  waiters_.erase(found);
}

void WaitList::remove_job(std::uint64_t uid) {
  auto next = waiters_.lower_bound({uid, INT64_MIN, ""});
  while (next != waiters_.end() && next->second.run->uid() == uid) remove((next++)->second.key());
}

void WaitList::set_deadline(Waiter& waiter, std::optional<Instant> deadline) {
  DK_ASSERT(waiters_.contains(waiter.key()));
  if (waiter.deadline) deadlines_.erase({*waiter.deadline, waiter.key()});
  waiter.deadline = deadline;
  if (deadline) deadlines_.emplace(*deadline, waiter.key());
}

Waiter* WaitList::find_overdue(Instant now) {
  if (deadlines_.empty() || deadlines_.begin()->first >= now) return nullptr;
  return &waiters_.at(deadlines_.begin()->second);
}

}  // namespace dkron::runner
