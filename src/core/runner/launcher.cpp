#include "core/runner/launcher.h"

#include <algorithm>
#include <utility>

#include "core/runner/node_choice.h"
#include "core/runner/node_waits.h"
#include "core/runner/paused_steps.h"
#include "core/state/cluster/scheduler_pause.h"
#include "core/state/commands.h"
#include "core/state/machine.h"
#include "domain/model/rows.h"
#include "lib/base/log.h"

namespace dkron::runner {

using model::set_time;
using scheduler::Step;

namespace {

constexpr std::uint32_t kRecountLimit = 60;

store::LedgerRow::Reason to_reason(scheduler::MissReason reason) {
  switch (reason) {
    case scheduler::MissReason::OutsideWindow: return store::LedgerRow::OUTSIDE_WINDOW;
    case scheduler::MissReason::Superseded: return store::LedgerRow::SUPERSEDED;
    case scheduler::MissReason::PolicySkip: return store::LedgerRow::POLICY_SKIP;
    case scheduler::MissReason::Overload: return store::LedgerRow::OVERLOAD;
    case scheduler::MissReason::Restored: return store::LedgerRow::RESTORED;
    case scheduler::MissReason::Failover: return store::LedgerRow::FAILOVER;
    case scheduler::MissReason::Paused: return store::LedgerRow::PAUSED;
    case scheduler::MissReason::UnknownTimeZone: return store::LedgerRow::UNKNOWN_TIMEZONE;
  }
  return store::LedgerRow::NONE;
}

raft::Command miss_command(const state::JobSummary& job, const Step& step, Instant now) {
  store::MissCommand command;
  command.set_uid(job.uid);
  command.set_schedule_revision(job.schedule_revision);
  set_time(command.mutable_first(), step.first);
  set_time(command.mutable_last(), step.last);
  command.set_count(step.count);
  command.set_count_is_minimum(step.count_is_minimum);
  command.set_reason(to_reason(step.reason));
  if (!step.next.is_zero()) set_time(command.mutable_next(), step.next);
  set_time(command.mutable_now(), now);
  return state::make_command(state::Kind::Miss, command);
}

store::LaunchCommand launch_command(const state::JobSummary& job, const Step& step, Instant now,
                                    std::int64_t group) {
  store::LaunchCommand command;
  command.set_uid(job.uid);
  command.set_schedule_revision(job.schedule_revision);
  set_time(command.mutable_instant(), step.first);
  if (!step.next.is_zero()) set_time(command.mutable_next(), step.next);
  command.set_group(group);
  command.set_late(step.late);
  set_time(command.mutable_now(), now);
  return command;
}

// Were they different, new activations would be asked for and not given.
static_assert(scheduler::Scheduler::kClockBack == state::kClockBack);

// Stored activations may lie in a future that will not come for long. A job without a usable
// schedule has none.
Result<std::optional<raft::Command>> renew_activation(const model::Job& job, const TimeZone& zone,
                                                      Instant now) {
  auto schedule = model::parse_schedule(job, zone);
  if (!schedule) return std::nullopt;
  return set_next_command(job.uid, job.schedule_revision,
                          model::next_activation(job, *schedule, now), now, true);
}

}  // namespace

Launcher::Launcher(Services services, GroupIds& groups, Duration recheck)
    : services_(std::move(services)),
      groups_(groups),
      scheduler_(services_.loop, services_.clock,
                 {[this](const std::vector<scheduler::Due>& due) { on_due(due); },
                  [this] { renewal_.start(); }},
                 recheck),
      admission_(services_.nodes),
      replays_(services_.loop, services_.clock, [this](const auto& uids) { take_in_hand(uids); }),
      turns_(services_.loop, in_hand_, [this](const auto& uids) { launch(uids); }),
      renewal_(
          services_, "reschedule jobs after a backward clock step",
          [zone = services_.server_zone](const store::Reader&, const model::Job& job, Instant now) {
            return renew_activation(job, zone, now);
          }),
      room_timer_(services_.loop.make_timer()),
      retry_timer_(services_.loop.make_timer()) {}

std::size_t Launcher::start(const Decided& decided) {
  decided_.until = decided.until;
  add_decided(decided.jobs);
  std::size_t overdue = 0;
  services_.index.visit([this, &overdue, now = services_.clock.wall()](const auto& job) {
    scheduler_.set(job.uid, job.next);
    if (!job.next.is_zero() && job.next < now) ++overdue;
  });
  scheduler_.start();
  return overdue;
}

void Launcher::await_reports(Duration timeout) {
  reports_awaited_until_ = services_.clock.steady() + timeout;
}

void Launcher::add_decided(const std::map<std::uint64_t, Instant>& jobs) {
  for (const auto& [uid, until] : jobs) decided_.jobs[uid] = std::max(decided_.jobs[uid], until);
}

void Launcher::stop() {
  ++term_;
  decided_ = {};
  scheduler_.stop();
  scheduler_.clear();
  renewal_.stop();
  admission_.release_all();
  replays_.clear();
  turns_.clear();
  catch_up_.clear();
  in_hand_.clear();
  held_.clear();
  loading_.clear();
  is_overloaded_ = false;
  room_timer_->cancel();
  uncommitted_.clear();
  retry_timer_->cancel();
  cache_.clear();
}

void Launcher::on_change(const state::JobChanged& change) {
  if (change.definition_changed) {
    cache_.erase(change.summary.uid);
    loading_.erase(change.summary.uid);
  }
  if (scheduler_.is_running() && in_hand_.count(change.summary.uid) == 0) {
    scheduler_.set(change.summary.uid, change.summary.next);
  }
}

void Launcher::on_change(const state::JobDeleted& change) {
  cache_.erase(change.uid);
  held_.erase(change.uid);
  catch_up_.forget(change.uid);
  scheduler_.remove(change.uid);
}

void Launcher::on_change(const state::SchedulerChanged& change) {
  if (change.state.revision() < pauses_.revision()) return;  // One entry can have several.
  pauses_ = change.state;
  if (pauses_.has_pause() || !scheduler_.is_running()) return;
  // The backlog of a pause is replayed at the same pace and in the same order as that of an outage.
  services_.index.visit([this](const state::JobSummary& job) {
    if (!in_hand_.contains(job.uid)) scheduler_.set(job.uid, job.next);
  });
  scheduler_.start();
}

void Launcher::arm(std::uint64_t uid) {
  in_hand_.erase(uid);
  held_.erase(uid);
  state::JobSummary summary;
  if (scheduler_.is_running() && services_.index.find(uid, &summary))
    scheduler_.set(uid, summary.next);
}

std::optional<Instant> Launcher::next_due() {
  if (!scheduler_.is_running() || pauses_.has_pause()) return std::nullopt;
  return in_hand_.empty() ? scheduler_.nearest() : services_.clock.wall();
}

void Launcher::on_due(const std::vector<scheduler::Due>& due) {
  std::vector<std::uint64_t> uids;
  for (const scheduler::Due& d : due) uids.push_back(d.uid);
  take_in_hand(std::move(uids));
}

void Launcher::take_in_hand(std::vector<std::uint64_t> uids) {
  std::erase_if(uids, [this](std::uint64_t uid) { return !in_hand_.insert(uid).second; });
  for (const std::uint64_t uid : uids) turns_.forget(uid);
  launch(uids);
}

// `until` is no instant of the job: the plan is made anew from the state. Zero: until the job
// changes.
void Launcher::put_off(std::uint64_t uid, Instant until) {
  in_hand_.erase(uid);
  scheduler_.set(uid, until);
}

void Launcher::launch(const std::vector<std::uint64_t>& uids) {
  for (std::size_t first = 0; first < uids.size(); first += kBatchJobs) {
    std::vector<raft::Command> commands;
    std::vector<Pending> pending;
    std::vector<std::uint64_t> unknown;
    for (std::size_t i = first; i < std::min(first + kBatchJobs, uids.size()); ++i) {
      state::JobSummary summary;
      if (!services_.index.find(uids[i], &summary)) {
        in_hand_.erase(uids[i]);
      } else if (summary.pool_hash != 0 && !turns_.take(uids[i], summary.pool_hash)) {
        continue;
      } else if (const auto planned = cache_.find(uids[i]); planned != cache_.end()) {
        add_commands(summary, planned->second, &commands, &pending);
        planned->second.conflicts.reset();
        // The time zone may be installed before the job is due again.
        if (planned->second.is_estimate || loading_.contains(uids[i])) cache_.erase(planned);
      } else {
        unknown.push_back(uids[i]);
      }
    }
    if (!unknown.empty()) load(std::move(unknown));
    if (!commands.empty()) propose(std::move(commands), std::move(pending));
  }
}

void Launcher::hold_back(std::uint64_t uid, const std::string& node, std::size_t targets) {
  admission_.hold(node, held_.try_emplace(uid, ++tickets_).first->second, uid, targets);
  if (std::exchange(is_overloaded_, true)) return;
  log::warning("scheduler: Delaying launches: too many runs are waiting to start or to be recorded",
               {{"node", node}});
  next_review_ = services_.clock.steady() + kReviewPause;
  room_timer_->start(kRoomPause, [this] { look_for_room(); });
}

void Launcher::look_for_room() {
  if (admission_.held() == 0 && loading_.empty()) {
    log::info("scheduler: Launches are no longer delayed");
    is_overloaded_ = false;
    return;
  }
  room_timer_->start(kRoomPause, [this] { look_for_room(); });
  const Duration now = services_.clock.steady();
  if (now < next_review_) return launch(admission_.release(loading_));
  launch(admission_.release_all());
  const Duration by_count = kReviewPauseOfJob * static_cast<std::int64_t>(held_.size());
  const Duration by_cost = kReviewPauseOfCost * (services_.clock.steady() - now);
  next_review_ = now + std::max({kReviewPause, by_count, by_cost});
}

void Launcher::add_commands(const state::JobSummary& summary, const Planned& planned,
                            std::vector<raft::Command>* commands, std::vector<Pending>* pending) {
  const Instant now = services_.clock.wall();
  if (summary.next.is_zero() || summary.next > now) {
    arm(summary.uid);
    return;
  }
  if (const auto next = corrected_next(summary, planned)) {
    commands->push_back(set_next_command(summary.uid, summary.schedule_revision, *next, now));
    pending->push_back(Pending{summary.uid});
    return;
  }
  auto plan = steps_of(summary, planned, now);
  if (!plan) {
    catch_up_.add_backlog(*planned.job, now + kNodePollInterval);
    return put_off(summary.uid, now + kNodePollInterval);
  }
  std::vector<Step>& steps = *plan;
  if (steps.empty()) {
    held_.erase(summary.uid);
    return put_off(summary.uid, Instant());  // Resuming schedules every job again.
  }
  // A launch that waits is planned again and again, so a long miss before it is recorded first.
  if (steps.back().is_launch && CatchUp::applies_to(*planned.job) &&
      std::ranges::max(steps, {}, &Step::count).count > kRecountLimit)
    steps.pop_back();
  const Step& last = steps.back();
  if (last.is_launch && state::find_pause(pauses_, last.first) != nullptr)
    catch_up_.add_backlog(*planned.job, last.first);
  const auto limit = last.is_launch ? catch_up_.wait_limit(*planned.job, last, now) : std::nullopt;
  if (limit && waits_for_conflicts(summary, planned, *limit, now)) return;
  Admission::Targets targets;
  if (last.is_launch) targets = services_.nodes.select(*planned.job, planned.job->tags);
  const bool has_pool = summary.pool_hash != 0;  // Then the pool sets the pace.
  if (const auto node = admission_.obstacle(targets, held_.contains(summary.uid));
      node && !has_pool)
    return hold_back(summary.uid, *node, targets.size());
  // What became late under this leader's eyes is no replay: admission sets its pace.
  const bool was_missed = last.is_launch && last.first < scheduler_.awake_since();
  if (was_missed && targets.empty() && now - scheduler_.awake_since() < kNodesGrace)
    return put_off(summary.uid, now + kReviewPause);
  if (was_missed && services_.clock.steady() < reports_awaited_until_)
    return put_off(summary.uid, now + kRetryPause);
  if (was_missed && last.late && !has_pool && !replays_.take(summary.uid))
    return put_off(summary.uid, last.next > now ? last.next : Instant());
  for (const Step& step : steps) {
    Pending entry{summary.uid, step.is_launch, step.late};
    if (step.is_launch) {
      store::LaunchCommand command = launch_command(summary, step, now, groups_.next());
      command.set_was_paused(step.late && state::find_pause(pauses_, step.first) != nullptr);
      command.set_waits_for_conflicts(limit.has_value());
      add_nodes(services_.nodes, services_.random, *planned.job, targets, &command);
      commands->push_back(state::make_command(state::Kind::Launch, command));
      admission_.reserve(targets);
      entry.targets = targets;
      entry.time = step.first;
      entry.proposed_at = now;
    } else {
      commands->push_back(miss_command(summary, step, now));
    }
    pending->push_back(std::move(entry));
  }
}

// If it returns true, it has arranged for the job to be planned again.
bool Launcher::waits_for_conflicts(const state::JobSummary& summary, const Planned& planned,
                                   Instant limit, Instant now) {
  const model::Job& job = *planned.job;
  if (summary.is_running) {
    put_off(job.uid, limit);  // The end of the run changes the job.
  } else if (!planned.conflicts) {
    load({job.uid});
  } else if (is_blocked(job, *planned.conflicts)) {
    put_off(job.uid, now + kNodePollInterval);
  } else {
    return false;
  }
  return true;
}

bool Launcher::is_blocked(const model::Job& job, const Conflicts& conflicts) const {
  if (conflicts.is_everywhere) return true;
  if (conflicts.nodes.empty()) return false;
  const auto matching = other_nodes(services_.nodes, services_.random, job);
  return !matching.empty() && std::ranges::all_of(matching, [&](const state::RunTarget& target) {
    return conflicts.nodes.contains(target.node);
  });
}

Instant Launcher::decided_until(std::uint64_t uid) const {
  const auto own = decided_.jobs.find(uid);
  return own == decided_.jobs.end() ? decided_.until : std::max(decided_.until, own->second);
}

// Empty while the scheduler is paused, except for times that must never run: those are recorded at
// once, because the next leader may not learn of them. Nullopt while the job waits for a node.
std::optional<std::vector<Step>> Launcher::steps_of(const state::JobSummary& summary,
                                                    const Planned& planned, Instant now) const {
  using scheduler::MissReason;
  const auto missed_until = [&](Instant limit, MissReason reason) {
    return std::vector{scheduler::missed_range(
        planned.schedule, summary.next,
        scheduler::newest_due(planned.schedule, summary.next, limit), reason)};
  };
  // A limit far ahead of the clock is of a clock that was wrong.
  const Instant decided = decided_until(summary.uid);
  const Instant takeover = state::takeover_limit(pauses_, now);
  if (summary.next <= takeover && decided_.until < takeover)
    return missed_until(takeover, MissReason::Failover);
  if (summary.next <= decided && decided - now <= state::kClockBack)
    return missed_until(decided, MissReason::Restored);
  if (const Instant skipped = state::skip_limit(pauses_, now); summary.next <= skipped)
    return missed_until(skipped, MissReason::Paused);
  if (pauses_.has_pause()) return std::vector<Step>();
  if (planned.is_estimate) return missed_until(now, MissReason::UnknownTimeZone);
  const model::Job& job = *planned.job;
  const scheduler::PlanInput input{planned.schedule, job.missed(),
                                   summary.next,     now,
                                   job.expires_at,   held_.count(summary.uid) != 0};
  auto steps = job.wait_for_node == Duration(0)
                   ? std::optional(scheduler::plan(input))
                   : plan_with_node_wait(input, job.wait_for_node,
                                         !services_.nodes.select(job, job.tags).empty());
  if (!steps) return std::nullopt;
  return attribute_to_pauses(std::move(*steps), planned.schedule, pauses_);
}

void Launcher::propose(std::vector<raft::Command> commands, std::vector<Pending> pending) {
  ++proposals_;
  services_.propose(
      std::move(commands),
      [this, pending = std::move(pending)](const Result<std::vector<raft::Outcome>>& outcomes) {
        for (const Pending& p : pending) admission_.unreserve(p.targets);
        on_outcome(pending, outcomes);
      },
      false);
}

void Launcher::on_outcome(const std::vector<Pending>& pending,
                          const Result<std::vector<raft::Outcome>>& outcomes) {
  if (!outcomes) {
    // Launches are idempotent by their instant: the state decides what is still to do.
    if (!scheduler_.is_running()) return;
    if (!std::exchange(failure_logged_, true)) {
      log::warning("scheduler: Failed to commit launches; retrying",
                   {{"error", outcomes.error()}, {"count", pending.size()}});
    }
    if (uncommitted_.empty()) retry_timer_->start(kRetryPause, [this] { try_again(); });
    for (const Pending& p : pending) {
      if (uncommitted_.empty() || uncommitted_.back() != p.uid) uncommitted_.push_back(p.uid);
    }
    return;
  }
  if (std::exchange(failure_logged_, false))
    log::info("scheduler: Launches are being committed again");
  for (std::size_t i = 0; i < pending.size(); ++i) {
    const Pending& p = pending[i];
    if ((*outcomes)[i].code == ErrorCode::Ok && p.is_launch) {
      store::LaunchAnswer answer;
      if (answer.ParseFromString((*outcomes)[i].payload) && answer.launched()) {
        (p.late ? services_.counters.late : services_.counters.launched).add();
        catch_up_.on_launched(p.uid, p.time, p.proposed_at);
      }
    }
    if (i + 1 == pending.size() || pending[i + 1].uid != p.uid) arm(p.uid);
    if ((*outcomes)[i].code == ErrorCode::Canceled && p.is_launch && scheduler_.is_running())
      put_off(p.uid, services_.clock.wall() + kNodePollInterval);
  }
  retry_timer_->cancel();
  for (const std::uint64_t uid : std::exchange(uncommitted_, {})) arm(uid);
}

// One job finds out for all whether the log takes entries again: a plan costs the more the longer
// its job is overdue, and a disk may be full for hours.
void Launcher::try_again() {
  const std::uint64_t before = proposals_;
  while (!uncommitted_.empty() && proposals_ == before) {
    const std::uint64_t uid = uncommitted_.front();
    uncommitted_.pop_front();
    launch({uid});
  }
  if (!uncommitted_.empty()) retry_timer_->start(kRetryPause, [this] { try_again(); });
}

void Launcher::load(std::vector<std::uint64_t> uids) {
  loading_.insert(uids.begin(), uids.end());
  std::vector<state::JobSummary> jobs;
  for (const std::uint64_t uid : uids) {
    if (!services_.index.find(uid, &jobs.emplace_back())) jobs.pop_back();
  }
  const bool accepted = services_.workers.try_post(
      [this, uids, term = term_, jobs = std::move(jobs), reader = &services_.store.reader(),
       zone = services_.server_zone, post = services_.loop.poster()] {
        post([this, uids, term, loaded = load_planned(*reader, jobs, zone)]() mutable {
          if (term == term_) on_loaded(uids, std::move(loaded));
        });
      });
  if (accepted) return;
  const Instant again = services_.clock.wall() + kRetryPause;
  for (const std::uint64_t uid : uids) {
    loading_.erase(uid);
    put_off(uid, again);
  }
}

void Launcher::on_loaded(const std::vector<std::uint64_t>& asked, Loaded loaded) {
  if (cache_.size() + loaded.size() > kCachedJobs) cache_.clear();
  for (Planned& planned : loaded) {
    const std::uint64_t uid = planned.job->uid;
    if (loading_.count(uid) != 0) cache_.insert_or_assign(uid, std::move(planned));
  }
  std::vector<std::uint64_t> again;
  std::vector<std::uint64_t> edited;
  for (const std::uint64_t uid : asked) {
    if (loading_.erase(uid) == 0) {
      edited.push_back(uid);
    } else if (cache_.count(uid) != 0) {
      again.push_back(uid);
    } else {
      arm_stale(uid);
    }
  }
  if (!edited.empty()) load(std::move(edited));
  launch(again);
}

void Launcher::arm_stale(std::uint64_t uid) {
  in_hand_.erase(uid);
  state::JobSummary summary;
  if (services_.index.find(uid, &summary)) scheduler_.set(uid, services_.clock.wall() + seconds(1));
}

}  // namespace dkron::runner
