#include "core/runner/slots/slot_queue.h"

#include <algorithm>

#include "core/runner/node_waits.h"
#include "core/state/commands.h"
#include "core/state/reasons.h"
#include "core/state/runs/open_run.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"

namespace dkron::runner {
namespace {

constexpr std::size_t kSlotBatch = 256;
// No change announces a new node, the end of a node's backlog, or an expired wait.
constexpr Duration kSlotPoll = milliseconds(500);
// Of one line. The later runs are reviewed once these have left it.
constexpr std::size_t kReviewedWithoutNode = 1'000;
constexpr Duration kBacklogPoll = milliseconds(10);
// A pool that is this little behind its rate catches up.
constexpr Duration kRateSlack = milliseconds(50);

Duration start_interval(const store::Pool& pool) {
  const double rate = pool.max_starts_per_second();
  return Duration(rate > 0 ? static_cast<std::int64_t>(1e9 / rate) : 0);
}

Instant last_resume(const store::SchedulerState& scheduler) {
  return scheduler.past().empty() ? Instant() : model::get_time(scheduler.past().rbegin()->until());
}

}  // namespace

// ---- Following the state

void SlotQueue::load(const state::OpenWork& work) {
  scheduler_ = work.scheduler;
  cluster_version_ = std::max(cluster_version_, work.cluster_version);
  // The previous leader may just have started a run.
  for (const store::Pool& pool : work.pools) pools_[pool.name()] = {pool, services_.clock.steady()};
  for (const store::DeletedRun& run : work.deleted_runs.list())
    apply(state::DeletedRunChanged{run, true});
  for (const store::OpenGroup& run : work.groups) {
    for (const store::Target& target : run.targets()) {
      if (target.phase() == store::Target::OPEN)
        slots_.take({run.uid(), run.group(), target.node()}, target.attempt(), target.pool(),
                    run.kind() == store::OpenGroup::BACKFILL);
    }
  }
}

Task SlotQueue::open() {
  is_open_ = true;
  opened_at_ = services_.clock.steady();
  for (const Task& change : std::exchange(deferred_, {})) change();
  return [this] {
    awaits_triggers_ = false;
    wake_after(Duration(0));
  };
}

Task SlotQueue::keep_freed_slot() {
  if (freed_ == nullptr) return [] {};
  if (freed_->keepers++ == 0) slots_.take(freed_->key, SlotTable::kReserved, freed_->pool);
  return [this, slot = freed_] {
    DK_ASSERT(slot->keepers > 0);
    if (--slot->keepers == 0) slots_.release(slot->key, SlotTable::kReserved);
    wake_after(Duration(0));
  };
}

void SlotQueue::apply(const state::AttemptWaiting& change) {
  DK_ASSERT(change.run->targets(change.index).phase() == store::Target::WAITING);
  Waiter& waiter = waiting_.add(change, services_.clock.wall());
  const std::string& pool = waiter.target->pool();
  if (waiting_.pools().at(pool).by_age.size() <= kPoolWaitingLimit &&
      waiting_.all().size() <= kWaitingLimit)
    return review(waiter);
  drop(waiter, store::LedgerRow::OVERLOAD,
       "too many runs were waiting; the limits are 100000 in a pool and 500000 in all");
}

void SlotQueue::apply(const state::WaitEnded& change) {
  waiting_.remove({change.uid, change.group, change.node});
}

void SlotQueue::apply(const state::AttemptOpened& change) {
  slots_.take({change.job->uid, change.group, change.node}, change.attempt, change.pool,
              change.origin.cause == model::RunOrigin::Cause::Backfill);
}

void SlotQueue::apply(const state::AttemptFinished& change) {
  const model::Execution& ended = change.execution;
  auto pool = slots_.release({change.uid, ended.group, ended.node_name}, ended.attempt);
  freed_.reset();
  if (!pool || waiting_.all().empty()) return;
  const SlotKey key{0, ++kept_slots_, ended.node_name};  // No job has the uid 0.
  freed_ = std::make_shared<FreedSlot>(FreedSlot{key, std::move(*pool)});
}

void SlotQueue::apply(const state::AttemptMoved& change) {
  slots_.release({change.uid, change.group, change.node}, change.attempt);
}

void SlotQueue::apply(const state::CancelOrdered& change) {
  const SlotKey key{change.uid, change.group, change.node};
  if (is_waiting(key)) drop(waiting_.all().at(key));
}

// DeletedRunChanged follows for the attempts that continue.
void SlotQueue::apply(const state::JobDeleted& change) {
  waiting_.remove_job(change.uid);
  slots_.release_job(change.uid);
}

void SlotQueue::apply(const state::DeletedRunChanged& change) {
  const store::DeletedRun& run = change.run;
  const SlotKey key{run.uid(), run.group(), run.node()};
  if (change.is_open) return slots_.take(key, run.attempt(), run.pool());
  slots_.release(key, run.attempt());
}

void SlotQueue::apply(const state::PoolChanged& change) {
  const store::Pool before = std::exchange(pools_[change.pool.name()].limits, change.pool);
  if (change.is_deleted) pools_.erase(change.pool.name());
  if (before.has_pause() != (change.pool.has_pause() && !change.is_deleted)) review_all();
}

void SlotQueue::apply(const state::SchedulerChanged& change) {
  if (change.state.revision() < scheduler_.revision()) return;
  scheduler_ = change.state;
  review_all();
}

void SlotQueue::apply(const state::ClusterVersionRaised& change) {
  cluster_version_ = std::max(cluster_version_, change.version);
  review_all();
}

std::map<std::string, state::PoolUsage> SlotQueue::usage() const {
  std::map<std::string, state::PoolUsage> usage;
  for (const auto& [name, pool] : pools_)
    usage[name] = {.running = slots_.in_pool(name),
                   .max_wait = state::max_wait_of(pool.limits),
                   .is_paused = pool.limits.has_pause()};
  for (const auto& [name, pool] : waiting_.pools()) {
    usage[name].waiting = pool.by_age.size();
    // A run that waits for the end of a hold, or for a node, says nothing about its pool.
    const auto oldest = std::ranges::find_if(pool.by_age, [this](const Waiter* waiter) {
      return !waiter->awaits_release && !awaits_node(*waiter, services_.clock.wall());
    });
    usage[name].oldest_wait = oldest == pool.by_age.end()
                                  ? services_.clock.wall()
                                  : std::max((*oldest)->since, waits_since(name));
  }
  return usage;
}

// ---- Deciding

// They lack the outages, which other servers can still shorten. The rule reads those itself.
state::StartFacts SlotQueue::facts_for(const Waiter& waiter,
                                       const state::StartRequest& request) const {
  state::StartFacts facts{cluster_version_, state::facts_of(scheduler_, request.now),
                          waiter.job->facts};
  if (const auto pool = pools_.find(waiter.target->pool()); pool != pools_.end())
    state::add_pool_pause(pool->second.limits, &facts);
  if (state::excuses_wait(facts, request)) state::add_pauses(scheduler_, &facts);
  return facts;
}

void SlotQueue::review(Waiter& waiter) {
  const Instant now = services_.clock.wall();
  const state::StartRequest request = state::slot_request(*waiter.run, *waiter.target, now);
  const state::StartFacts facts = facts_for(waiter, request);
  const state::Verdict verdict = state::may_start(facts, request);
  if (verdict.action == state::Verdict::Action::Skip || !waiter.target->canceled_by().empty())
    return drop(waiter);
  waiting_.set_deadline(waiter, state::find_deadline(facts, request));
  waiter.awaits_release = verdict.reason == store::LedgerRow::HELD;
  WaitLine& line = waiter.line->second;
  if (verdict.starts()) {
    line.ready.insert(&waiter);
    return;
  }
  DK_ASSERT(verdict.action == state::Verdict::Action::Wait);
  line.ready.erase(&waiter);
  if (waiter.awaits_release) return;  // Other jobs share the line.
  line.obstacle = verdict.reason;
  line.blocked_at = now;
}

void SlotQueue::review_all() {
  for (auto next = waiting_.all().begin(); next != waiting_.all().end();) review((next++)->second);
}

store::EndWaitCommand SlotQueue::end_wait(const Waiter& waiter, Reason reason) {
  store::EndWaitCommand command;
  command.set_uid(waiter.run->uid());
  command.set_group(waiter.run->group());
  command.set_node(waiter.target->node());
  command.set_attempt(waiter.target->attempt());
  command.set_job_revision(waiter.job_revision);
  command.set_reason(reason);
  waiting_.remove(waiter.key());
  return command;
}

void SlotQueue::drop(const Waiter& waiter, Reason reason, const std::string& why) {
  drops_.push_back(end_wait(waiter, reason));
  if (!why.empty()) drops_.back().set_failure("the run did not start: " + why);
}

SlotQueue::Reason SlotQueue::last_obstacle(const Waiter& waiter) {
  const WaitLine& line = waiter.line->second;
  const Instant full_at = pools_[waiter.target->pool()].full_at;
  if (std::max(full_at, line.blocked_at) < waiter.since) return store::LedgerRow::NONE;
  return full_at > line.blocked_at ? store::LedgerRow::POOL_FULL : line.obstacle;
}

// The end of the latest pause of the scheduler or of the pool.
Instant SlotQueue::waits_since(const std::string& pool) const {
  const auto found = pools_.find(pool);
  return std::max(
      last_resume(scheduler_),
      found == pools_.end() ? Instant() : model::get_time(found->second.limits.resumed_at()));
}

// Whether `on_no_node` has let it wait for a node at any moment after `since`.
bool SlotQueue::awaits_node(const Waiter& waiter, Instant since) const {
  const WaitLine& line = waiter.line->second;
  return (line.without_node_since || line.node_back_at > since) &&
         find_node_window(services_.index, state::root_of(*waiter.run).uid()) > Duration(0);
}

// An attempt that never reached its node is like a time that was not launched for lack of one: a
// later time replaces it, unless the job runs every missed time.
bool SlotQueue::is_superseded(const Waiter& waiter) const {
  state::JobSummary job;
  return waiter.target->lacks_node() && !waiter.job->runs_all_missed &&
         state::is_scheduled(*waiter.run) && state::is_unstarted(*waiter.run) &&
         services_.index.find(waiter.run->uid(), &job) && job.next > job.last_instant &&
         job.next <= services_.clock.wall();
}

// A pause or a hold is no reason to fail, so the limit counts from its end. What a new leader takes
// over gets some time to start. Backfill runs do not fail for waiting for each other.
void SlotQueue::drop_expired() {
  if (scheduler_.has_pause()) return;
  const Instant now = services_.clock.wall();
  const Duration leading = services_.clock.steady() - opened_at_;
  std::vector<const Waiter*> expired;
  for (const auto& [name, pool] : waiting_.pools()) {
    if (pools_[name].limits.has_pause()) continue;
    if (slots_.has_backfill(name)) pools_[name].backfilled_at = now;
    const Instant resumed_at = waits_since(name);
    const Instant cutoff = now - state::max_wait_of(pools_[name].limits);
    for (const Waiter* waiter : pool.by_age) {
      if (std::max(waiter->since, resumed_at) > cutoff || expired.size() == kSlotBatch) break;
      if (waiter->since < now - leading && may_nodes_return(leading) && leading < now - cutoff)
        break;
      const bool was_held = waiter->run->kind() == store::OpenGroup::BACKFILL &&
                            waiter->job->facts.released_at > cutoff;
      const bool follows_backfill = waiter->yields && pools_[name].backfilled_at > cutoff;
      if (!waiter->awaits_release && !was_held && !follows_backfill &&
          !awaits_node(*waiter, cutoff))
        expired.push_back(waiter);
    }
  }
  for (const Waiter* waiter : expired) {
    const std::string& pool = waiter->target->pool();
    Reason reason = last_obstacle(*waiter);
    if (reason == store::LedgerRow::NONE) reason = store::LedgerRow::OVERLOAD;
    drop(*waiter, reason,
         "it waited " + format_duration(state::max_wait_of(pools_[pool].limits)) +
             ", which is the limit, for " + state::awaited_text(reason, pool));
  }
}

void SlotQueue::read_outages() {
  const auto is_concerned = [](const auto& entry) { return entry.second.job->facts.excuses_waits; };
  const auto read = [&reader = services_.store.reader()] {
    state::StartFacts facts;
    return state::add_outages(reader, &facts).transform([&facts] { return facts.standstills; });
  };
  const auto judge = [this](const auto& outages) {
    if (outages) drop_missed_in_outages(*outages);
  };
  has_read_outages_ = std::ranges::none_of(waiting_.all(), is_concerned) || term_.read(read, judge);
}

// A run that can no longer start must not keep the later times of its job from running.
void SlotQueue::drop_missed_in_outages(const std::vector<state::Standstill>& outages) {
  DK_ASSERT(is_open_);
  const Instant now = services_.clock.wall();
  for (auto next = waiting_.all().begin(); next != waiting_.all().end();) {
    const Waiter& waiter = (next++)->second;
    if (!waiter.job->facts.excuses_waits) continue;
    const state::StartRequest request = state::slot_request(*waiter.run, *waiter.target, now);
    state::StartFacts facts = facts_for(waiter, request);
    facts.standstills.insert(facts.standstills.end(), outages.begin(), outages.end());
    if (state::may_start(facts, request).action == state::Verdict::Action::Skip) drop(waiter);
  }
  wake_after(Duration(0));
}

void SlotQueue::wake_after(Duration delay) {
  if (!batch_.empty() || (waiting_.all().empty() && drops_.empty())) return;
  const Duration now = services_.clock.steady();
  const Duration time = std::max(now + delay, rests_until_);
  if (wakes_at_ && *wakes_at_ <= time) return;
  wakes_at_ = time;
  term_.after(time - now, [this] { decide(); });
}

void SlotQueue::decide() {
  wakes_at_.reset();
  freed_.reset();
  if (services_.is_outage_unrecorded()) {
    has_read_outages_ = false;
    return wake_after(kSlotPoll);
  }
  if (awaits_triggers_ || awaits_reports_()) return wake_after(kSlotPoll);
  if (!has_read_outages_) read_outages();
  const Duration began = services_.clock.steady();
  for (const Instant now = services_.clock.wall(); Waiter* waiter = waiting_.find_overdue(now);)
    drop(*waiter);
  start_in_turns();
  drop_expired();
  // Deciding takes at most a third of the main loop's time.
  rests_until_ = began + 3 * (services_.clock.steady() - began);
  for (std::size_t count = 0; count < kSlotBatch && !drops_.empty(); ++count) {
    batch_.push_back(std::move(drops_.front()));
    drops_.pop_front();
  }
  if (batch_.empty()) return wake_after(kSlotPoll);
  term_.cancel_alarm();
  wakes_at_.reset();
  propose();
}

// The pool whose last start is longest ago goes next.
void SlotQueue::start_in_turns() {
  std::map<std::pair<std::uint64_t, std::string>, std::set<Waiter*, ByPriority>> turns;
  for (const auto& [name, pool] : waiting_.pools()) {
    if (!has_room(name)) continue;
    for (const auto& [key, line] : pool.lines) {
      if (!line.ready.empty()) turns[{pools_[name].last_turn, name}].insert(*line.ready.begin());
    }
  }
  Placer placer(services_, slots_);
  while (!turns.empty() && batch_.size() < kSlotBatch) {
    auto turn = turns.extract(turns.begin());
    auto& heads = turn.mapped();
    const Waiter& first = *heads.extract(heads.begin()).value();
    const auto& ready = first.line->second.ready;
    Waiter* second = ready.size() > 1 ? *std::next(ready.begin()) : nullptr;
    if (try_to_start(first, placer) && second != nullptr) heads.insert(second);
    turn.key().first = pools_[turn.key().second].last_turn;
    if (!heads.empty() && has_room(turn.key().second)) turns.insert(std::move(turn));
  }
}

bool SlotQueue::has_room(const std::string& name) {
  Pool& pool = pools_[name];
  if (pool.limits.max_running() == 0 || slots_.in_pool(name) < pool.limits.max_running()) {
    if (!pool.last_start) return true;
    const Duration remaining =
        *pool.last_start + start_interval(pool.limits) - services_.clock.steady();
    if (remaining <= Duration(0)) return true;
    wake_after(remaining);
  }
  pool.full_at = services_.clock.wall();
  return false;
}

// The jobs of one line need the same nodes, but each has its own time to wait for them.
void SlotQueue::review_without_node(const WaitLine& line, Duration absence) {
  std::vector<const Waiter*> expired;
  std::vector<const Waiter*> superseded;
  std::size_t count = 0;
  for (const Waiter* waiter : line.ready) {
    if (++count > kReviewedWithoutNode || drops_.size() + expired.size() >= kSlotBatch) break;
    const Duration window = find_node_window(services_.index, state::root_of(*waiter->run).uid());
    // It fails for lack of a node, before it would be missed for being late.
    const bool ends_window =
        window > Duration(0) && waiter->deadline &&
        services_.clock.wall() >= *waiter->deadline - model::Job::kNodeWindowMargin;
    if (is_superseded(*waiter)) {
      superseded.push_back(waiter);
    } else if (ends_window || std::min(absence, services_.clock.wall() - waiter->since) >=
                                  std::max({kNodesGrace, waiter->job->wait_for_node, window})) {
      expired.push_back(waiter);
    } else if (window > Duration(0)) {
      services_.node_waits->note(waiter->run->uid(), services_.clock.steady());
    }
  }
  for (const Waiter* waiter : superseded) drop(*waiter, store::LedgerRow::NO_NODE);
  for (const Waiter* waiter : expired) {
    drop(*waiter, store::LedgerRow::NO_TARGET,
         "its node became unavailable while it waited, and no other could take it");
  }
}

// Returns whether the waiter has started.
bool SlotQueue::try_to_start(const Waiter& waiter, Placer& placer) {
  const std::string& name = waiter.target->pool();
  WaitLine& line = waiter.line->second;
  DK_ASSERT(is_open_ && !line.ready.empty() && *line.ready.begin() == &waiter);
  const Duration now = services_.clock.steady();
  const auto [obstacle, node] = placer.choose(waiter);
  if (obstacle != store::LedgerRow::NONE) {
    line.obstacle = obstacle;
    line.blocked_at = services_.clock.wall();
  }
  if (obstacle == store::LedgerRow::NO_TARGET) {
    const Duration since = line.without_node_since.emplace(line.without_node_since.value_or(now));
    review_without_node(line, now - since);
    return false;
  }
  if (std::exchange(line.without_node_since, std::nullopt))
    line.node_back_at = services_.clock.wall();
  if (obstacle == store::LedgerRow::OVERLOAD) wake_after(kBacklogPoll);
  if (node.empty()) return false;

  Pool& pool = pools_[name];
  const Duration due = pool.last_start ? *pool.last_start + start_interval(pool.limits) : now;
  const Reason reason = last_obstacle(waiter);
  pool.last_start = reason == store::LedgerRow::NONE ? now : std::max(due, now - kRateSlack);
  pool.last_turn = ++turns_;
  if (waiter.yields) pool.backfilled_at = services_.clock.wall();
  slots_.take({waiter.run->uid(), waiter.run->group(), node}, SlotTable::kReserved, name);
  batch_.push_back(end_wait(waiter, reason));
  batch_.back().set_chosen_node(node);
  batch_.back().set_journal(services_.nodes.journal_of(node));
  return true;
}

// A failed proposal may still be committed, so it is repeated rather than decided again.
void SlotQueue::propose() {
  DK_ASSERT(!batch_.empty());
  std::vector<raft::Command> commands;
  const Instant now = services_.clock.wall();
  for (store::EndWaitCommand& command : batch_) {
    // The time is part of the ID of a dropped attempt's execution.
    model::set_time(command.mutable_now(), now + nanoseconds(std::ssize(commands)));
    commands.push_back(state::make_command(state::Kind::EndWait, command));
  }
  const auto on_outcome = [this](const auto& outcomes) {
    if (!outcomes) return term_.after(kSlotPoll, [this] { propose(); });
    for (const store::EndWaitCommand& command : std::exchange(batch_, {}))
      slots_.release({command.uid(), command.group(), command.chosen_node()}, SlotTable::kReserved);
    wake_after(Duration(0));
  };
  term_.propose(std::move(commands), on_outcome);
}

}  // namespace dkron::runner
