#include "promises.h"

#include <algorithm>
#include <vector>

#include "core/state/backfill/backfill_rows.h"
#include "core/state/commands.h"
#include "core/state/deadlines/deadline_rows.h"
#include "core/state/machine.h"
#include "core/state/pools/pools.h"
#include "core/state/start/waiting_times.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/text/numbers.h"
#include "owed.pb.h"
#include "random_job.h"
#include "slot_wait.h"
#include "starts/node_wait.h"
#include "starts/promise.h"
#include "storage/store/keys.h"

namespace dkron::sim {
namespace {

using model::get_time;
using store::LedgerRow;

constexpr Duration kPromptly = seconds(5);
// A launch that was planned before an edit can be committed this long after it.
constexpr Duration kEditDelay = seconds(30);
// For a needed run that is unfinished when an outage or a pause ends.
constexpr Duration kNeedsGrace = seconds(30);

std::vector<model::Job> all_jobs(const store::Reader& reader) {
  std::vector<model::Job> jobs;
  must(state::visit_jobs(reader, [&jobs](model::Job job) {
    jobs.push_back(std::move(job));
    return true;
  }));
  return jobs;
}

bool is_still_queued(const LedgerRow& row) {
  return row.reason() == LedgerRow::QUEUED && row.group() == 0;
}

}  // namespace

void Promises::broken(std::uint64_t uid, Instant time, const std::string& what) const {
  const auto job = must(state::find_job(reader_, uid));
  fail_simulation(what + ": " + format_rfc3339(time) + ", entry " + std::to_string(index_) +
                  ", job " +
                  (job ? model::to_definition(*job).ShortDebugString() : std::to_string(uid)));
}

void Promises::check_entry(const Entry& entry, const state::Changes& changes) {
  index_ = entry.index;
  for (const state::Change& change : changes) state::notify(*this, change);
  check_slots(changes);
  for (std::size_t i = 0; i < entry.commands.size(); ++i) {
    if (entry.outcomes[i].code != ErrorCode::Ok) continue;
    const auto kind = static_cast<state::Kind>(entry.commands[i].kind);
    const std::string& payload = entry.commands[i].payload;
    if (kind == state::Kind::Miss) check_miss(decode<store::MissCommand>(payload));
    if (kind == state::Kind::FinishRestore)
      forget_future(get_time(decode<store::FinishRestoreCommand>(payload).decided_until()));
    if (kind == state::Kind::SetNext)
      forget_future(get_time(decode<store::SetNextCommand>(payload).now()));
    if (kind == state::Kind::BackfillRun) check_backfill_run(payload);
    if (kind == state::Kind::FinishOwed)
      backfill_groups_.insert(decode<store::FinishOwedCommand>(payload).group());
    if (kind == state::Kind::Launch) {
      check_launch(decode<store::LaunchCommand>(payload),
                   decode<store::LaunchAnswer>(entry.outcomes[i].payload));
    }
  }
}

// Counts from the stored runs, not from the leader's table.
void Promises::check_slots(const state::Changes& changes) const {
  std::optional<state::SlotUsage> usage;
  for (const state::Change& change : changes) {
    const auto* attempt = std::get_if<state::AttemptOpened>(&change);
    if (attempt == nullptr || !attempt->is_first_order) continue;
    const model::Job& job = *attempt->job;
    const std::uint32_t limit = node_limit(attempt->node);
    if (job.pool.empty() && limit == 0) continue;
    if (!usage) usage = must(state::read_slot_usage(reader_));
    const auto pool = must(state::find_pool(reader_, job.pool));
    if (attempt->pool != job.pool || (pool && usage->pools[job.pool].running > pool->max_running()))
      broken(job.uid, attempt->scheduled_at, "a run starts without a slot in its pool");
    if (limit != 0 && usage->nodes[attempt->node] > limit)
      broken(job.uid, attempt->scheduled_at, "a run starts on a full node");
  }
}

void Promises::on_change(const state::AttemptOpened& attempt) {
  if (!attempt.pool.empty()) ++pool_runs_;
  if (attempt.attempt > 1) return;  // Retries continue during a pause or a drain.
  const model::Job& job = *attempt.job;
  const Instant time = attempt.scheduled_at;
  if (std::ranges::count(drained_.list(), attempt.node, &store::DrainedNode::name) > 0)
    broken(job.uid, time, "a run starts on the drained node " + attempt.node);
  if (time.is_zero() || !opened_.emplace(job.uid, attempt.group).second) return;
  using Cause = model::RunOrigin::Cause;
  const Cause cause = attempt.origin.cause;
  // A user has resumed or replayed it.
  if (cause == Cause::Parent || cause == Cause::Manual || cause == Cause::ManualWithInputs) return;
  if (is_paused_) broken(job.uid, time, "a run starts during a pause");
  if (attempt.is_repetition) return;
  if (job.disabled || time < job.starts_at || (!job.expires_at.is_zero() && time > job.expires_at))
    broken(job.uid, time, "a run starts although its job is not active");
  const auto [launch, is_first] = jobs_[job.uid].started.emplace(time, attempt.group);
  if (is_first) return;
  const std::pair earlier(job.uid, std::exchange(launch->second, attempt.group));
  if (with_process_.contains(earlier) || !with_loss_.contains(earlier))
    broken(job.uid, time, "a scheduled time runs twice");
  abandoned_.emplace(earlier, time);
}

void Promises::on_change(const state::AttemptFinished& attempt) {
  if (attempt.execution.lost) with_loss_.emplace(attempt.uid, attempt.execution.group);
}

void Promises::on_process(std::uint64_t uid, std::int64_t group) {
  with_process_.emplace(uid, group);
  if (const auto run = abandoned_.find({uid, group}); run != abandoned_.end())
    broken(uid, run->second, "a lost run starts after its time was launched again");
}

void Promises::on_change(const state::JobChanged& change) {
  JobHistory& history = jobs_[change.summary.uid];
  history.changed_at = time_.now();
  if (change.definition_changed) history.edited_at = time_.now();
  // An edit discards times that are far ahead of the leader's clock. The Witness checks which.
  const Instant newest = change.summary.last_instant;
  if (newest < std::exchange(history.newest, newest) && change.definition_changed)
    history.started.erase(history.started.upper_bound(newest), history.started.end());
  const std::int64_t deadline_ns = change.summary.success_deadline_ns;
  if (std::exchange(history.deadline_ns, deadline_ns) != deadline_ns)
    history.deadline_set_at = time_.now();
  if (change.summary.status == state::Status::Success) return;
  const auto job = must(state::find_job(reader_, change.summary.uid));
  if (!job) return;
  const bool has_failed =
      job->consecutive_failures > std::exchange(history.failures, job->consecutive_failures);
  const std::uint32_t limit = job->stop_on_failure ? 1 : job->disable_after_failures;
  if (has_failed && limit != 0 && job->revision != index_ && history.failures >= limit &&
      !job->disabled)
    broken(job->uid, job->last_error, "a job stays enabled at its failure limit");
}

void Promises::on_change(const state::SchedulerChanged& change) {
  is_paused_ = change.state.has_pause();
  for (const store::SchedulerPause& pause : change.state.past())
    resumed_at_ = std::max(resumed_at_, get_time(pause.until()));
}

void Promises::on_change(const state::StateReplaced& /*change*/) {
  ++restores_;
  restored_at_ =
      std::max(restored_at_, get_time(must(state::read_restore(reader_)).decided_until()));
  for (const model::Job& job : all_jobs(reader_)) {
    jobs_[job.uid].failures = job.consecutive_failures;
    jobs_[job.uid].edited_at = time_.now();
    jobs_[job.uid].newest = job.last_instant;
  }
}

// The leader assumes that times far ahead of its clock were launched by a wrong one.
void Promises::forget_future(Instant now) {
  for (auto& [uid, history] : jobs_) {
    auto& started = history.started;
    if (restored_at_ - now > state::kClockBack ||
        (!started.empty() && started.rbegin()->first - now > state::kClockBack))
      started.erase(started.upper_bound(now), started.end());
  }
}

void Promises::check_launch(const store::LaunchCommand& launch, const store::LaunchAnswer& answer) {
  const auto job = must(state::find_job(reader_, launch.uid()));
  if (!job) return;
  JobHistory& history = jobs_[job->uid];
  const Instant time = get_time(launch.instant());
  const Duration delay = get_time(launch.now()) - time;
  if (history.backlog_until > time + delay) history.backlog_until = {};  // The clock went back.
  if (time_.now() - history.edited_at > kEditDelay) {
    if (const auto most = whole_number<int>(job->nodes); most && launch.targets_size() > *most)
      broken(job->uid, time, "a time is launched on more nodes than `nodes` allows");
    if (!job->has_former_defaults && job->nodes.empty() && (!job->tags || job->tags->empty()))
      broken(job->uid, time, "a job without tags has no number of nodes");
    const bool lacks_node =
        answer.reason() == LedgerRow::NO_TARGET || answer.reason() == LedgerRow::DRAINED;
    if (lacks_node && delay < promised_node_wait(*job))
      broken(job->uid, time, "a time fails before its wait for a node has ended");
    if (job->missed().policy == model::MissedPolicy::All && delay > kPromptly &&
        (job->concurrency == "forbid" || job->concurrency == "queue"))
      check_catch_up(*job, launch, answer);
  }
  if (answer.reason() == LedgerRow::QUEUED) history.queued = time;
  if (!answer.launched()) return;
  history.delay = delay;
  if (job->pool.empty() && !launch.has_limited_node()) paced_groups_.insert(launch.group());
}

void Promises::check_catch_up(const model::Job& job, const store::LaunchCommand& launch,
                              const store::LaunchAnswer& answer) {
  JobHistory& history = jobs_[job.uid];
  const Instant time = get_time(launch.instant());
  const Instant now = get_time(launch.now());
  // A time that came due during the catch-up is treated as usual once the previous run has had as
  // long as the schedule gives it, because that conflict would have arisen without the catch-up.
  const Duration overrun = now - time - history.delay;
  if (time > history.backlog_until && overrun >= Duration(0) && overrun <= kPromptly) return;
  if (answer.launched()) {
    ++catch_ups_;
    if (history.delay < milliseconds(100)) history.backlog_until = now;
    const auto older = must(state::find_outcome(reader_, job.uid, history.queued));
    if (older && is_still_queued(*older))
      broken(job.uid, time, "a time that waited overtakes an older one");
  }
  if (answer.reason() != LedgerRow::CONCURRENCY) return;
  broken(job.uid, time,
         "a time that waited " + format_duration(now - time) +
             " under the policy all is skipped for concurrency");
}

void Promises::check_miss(const store::MissCommand& miss) const {
  const Instant last = get_time(miss.last());
  if (miss.reason() == LedgerRow::PAUSED && last > resumed_at_)
    broken(miss.uid(), last, "a time after the last resume is recorded as paused");
  if (miss.reason() == LedgerRow::RESTORED && last > restored_at_)
    broken(miss.uid(), last, "a time after the last restore is recorded as restored");
  if (miss.reason() != LedgerRow::OUTSIDE_WINDOW) return;
  const auto job = must(state::find_job(reader_, miss.uid()));
  if (!job || job->missed_runs || job->schedule.starts_with("@after")) return;
  if (time_.now() - jobs_.at(job->uid).edited_at < kEditDelay) return;
  const store::SchedulerBacklog backlog = must(state::read_scheduler(reader_)).backlog();
  const Duration gap = get_time(miss.now()) - Instant::from_unix_nanos(backlog.seen_at_ns());
  if (gap >= Duration(0) && gap < seconds(30) && last.unix_nanos() > backlog.window_start_ns())
    broken(miss.uid(), last, "a time that waited only for capacity or a failover is missed");
}

void Promises::check_backfill_run(const std::string& payload) {
  const auto run = decode<store::BackfillRunCommand>(payload);
  const Instant time = get_time(run.scheduled_at());
  backfill_groups_.insert(run.group());
  if (time <= std::exchange(backfilled_[{run.uid(), run.id()}], time))
    broken(run.uid(), time, "a backfill repeats a time, or runs it out of order");
}

void Promises::check_finish_by(const model::Job& job, Instant now) const {
  const auto row = must(state::find_deadlines(reader_, job.uid));
  if (!row) return;
  for (const store::Deadline& open : row->open()) {
    if (now - Instant::from_unix_nanos(open.finish_by()) > kEditDelay + kPromptly)
      broken(job.uid, Instant::from_unix_nanos(open.finish_by()), "a deadline is not decided");
  }
}

void Promises::check_deadlines(Instant now) const {
  for (const model::Job& job : all_jobs(reader_)) {
    check_progress(job, now);
    check_finish_by(job, now);
    for (const store::WaitingTime& waiting : must(state::list_waiting_times(reader_, job.uid))) {
      for (const model::Need& need : job.needs) {
        if (std::ranges::count(waiting.met(), need.job, &store::Need::job) == 0 &&
            now - get_time(waiting.since()) > max_wait_for(need, job) + kNeedsGrace + kPromptly)
          broken(job.uid, get_time(waiting.time()), "a time waits for a need beyond max_wait");
      }
    }
    // A node whose clock lags sets a deadline that has already passed.
    if (time_.now() - jobs_.at(job.uid).deadline_set_at < kPromptly) continue;
    const auto row = decode<store::JobState>(*must(reader_.get(store::keys::state(job.uid))));
    if (job.expect_success_within > Duration(0) && !job.is_success_overdue &&
        now - get_time(row.success_deadline()) > kPromptly)
      broken(job.uid, now, "a missing success is not reported");
  }
  const state::OpenWork work = must(state::list_open_work(reader_));
  for (const store::OpenGroup& run : work.groups) {
    const model::Job job = must(state::find_job(reader_, run.uid())).value();
    const model::Job root = must(state::find_job(reader_, run.root().uid())).value_or(job);
    const Duration limit = job.max_run_time;
    for (const store::Target& target : run.targets()) {
      if (target.phase() == store::Target::FINAL) continue;
      const auto pool = must(state::find_pool(reader_, target.pool())).value_or(store::Pool());
      const bool is_waiting = target.phase() == store::Target::WAITING;
      const SlotWait wait{now - std::max(get_time(target.waiting_since()), resumed_at_),
                          time_.now() - elected_at_, state::max_wait_of(pool), can_find_node(job)};
      if (is_waiting && waits_too_long(wait, root, kPromptly))
        broken(run.uid(), now, "a run waits for longer than max_wait");
      if (is_waiting && !target.has_admitted_at()) continue;
      const Instant admitted = state::admission_time(run, target);
      if (limit > Duration(0) && !run.is_outdated() && now - admitted > limit + kPromptly)
        broken(run.uid(), admitted, "a run outlasts max_run_time");
    }
  }
}

// A due time may wait only while some job that can block it is active.
void Promises::check_progress(const model::Job& job, Instant now) const {
  if (job.next.is_zero() || now - job.next <= promised_node_wait(job) + kPromptly) return;
  const auto row = decode<store::JobState>(*must(reader_.get(store::keys::state(job.uid))));
  if (job.max_active_runs > 0 && row.pipelines().active() >= job.max_active_runs) return;
  for (const model::Job& other : all_jobs(reader_)) {
    const bool is_rival = other.uid == job.uid || (!job.concurrency_key.empty() &&
                                                   other.concurrency_key == job.concurrency_key);
    const Duration idle = time_.now() - jobs_.at(other.uid).changed_at;
    if (is_rival && (other.open_groups > 0 || idle <= promised_node_wait(other) + kPromptly))
      return;
  }
  broken(job.uid, job.next, "a due time waits although nothing blocks it");
}

void Promises::check_nothing_queued() const {
  for (const model::Job& job : all_jobs(reader_)) {
    const state::LedgerPage ledger = must(state::list_ledger(reader_, job.uid, 0, UINT64_MAX));
    const auto row = std::ranges::find_if(ledger.rows, is_still_queued);
    if (row != ledger.rows.end())
      broken(job.uid, get_time(row->first()), "the ledger shows a time as queued forever");
  }
}

std::optional<std::string> Promises::find_unfinished_backfill() const {
  for (const store::Backfill& backfill : must(state::list_running_backfills(reader_))) {
    const auto job = must(state::find_job(reader_, backfill.uid()));
    if (!job || can_find_node(*job)) return backfill.ShortDebugString();
  }
  return std::nullopt;
}

}  // namespace dkron::sim
