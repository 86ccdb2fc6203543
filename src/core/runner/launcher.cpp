#include "core/runner/launcher.h"

#include <algorithm>
#include <utility>

#include "core/runner/due/barred_times.h"
#include "core/runner/due/conflicts.h"
#include "core/runner/due/step_commands.h"
#include "core/runner/node_choice.h"
#include "core/runner/node_waits.h"
#include "core/runner/paused_steps.h"
#include "core/state/cluster/backlog.h"
#include "core/state/cluster/scheduler_pause.h"
#include "core/state/commands.h"
#include "core/state/machine.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"
#include "lib/base/log.h"

namespace dkron::runner {

using scheduler::Step;

namespace {

constexpr std::uint32_t kRecountLimit = 60;
// All due jobs of a key are planned again together, so a larger proposal is retried less often.
constexpr std::int64_t kCommandsPerRetryPause = 16;
constexpr std::size_t kCachedJobs = 60'000;
constexpr std::size_t kCachedInfrequentJobs = 5'000;
// A shorter backlog is just the jobs of one second, which are launched one after another.
constexpr Duration kBriefBacklog = seconds(1);
// If proposals get no outcome for this long, the cluster is not short of capacity but down.
constexpr Duration kCommitTimeout = seconds(10);
// The times of a job on hold do not wait: they must be skipped before the hold ends.
constexpr DueQueue::LaneId kHeldLane = UINT64_MAX;

// Were they different, new activations would be asked for and not given.
static_assert(scheduler::Scheduler::kClockBack == state::kClockBack);

bool is_caused_by_delay(scheduler::MissReason reason) {
  using enum scheduler::MissReason;
  return reason == Overload || reason == Superseded || reason == PolicySkip ||
         reason == OutsideWindow;
}

}  // namespace

Launcher::Launcher(Services services, GroupIds& groups, const LaunchOptions& options)
    : services_(std::move(services)),
      groups_(groups),
      timetable_(
          services_, [this](const auto& uids) { on_due(uids); }, [this] { renewal_.start(); },
          options.recheck, [this](const auto& jobs) { on_soon(jobs); },
          options.reads_ahead ? ReadAhead::kLead : Duration(0)),
      due_(options.jobs_per_lane),
      backlog_(services_),
      admission_(services_.nodes),
      replays_(term_, services_.clock, options.catch_up_rate,
               [this](const auto& uids) { on_due(uids); }),
      renewal_(
          services_, "reschedule jobs after a backward clock step",
          [zone = services_.server_zone](const store::Reader&, const model::Job& job, Instant now) {
            return renew_activation(job, zone, now);
          }) {}

KeyPlanner::Callbacks Launcher::make_key_callbacks() {
  const auto propose_round = [this](LaunchBatch batch, const auto& then) {
    const std::int64_t pauses = 1 + std::ssize(batch.commands) / kCommandsPerRetryPause;
    propose(std::move(batch), [this, pauses, then](bool is_committed) {
      if (!is_committed && pauses > 1)
        retry_alarm_.after(kRetryPause * pauses, [this] { try_again(); });
      then(is_committed);
    });
  };
  const auto leave_out = [this](std::uint64_t uid) {
    const Instant now = services_.clock.wall();
    state::JobSummary job;
    if (!services_.index.find(uid, &job) || !is_due(job, now)) return arm(uid);
    cache_.erase(uid);
    put_off(uid, now + kRetryPause);
  };
  return {std::bind_front(&Launcher::plan, this), std::bind_front(&Launcher::add_or_wait, this),
          propose_round, leave_out};
}

std::size_t Launcher::start(const Decided& decided) {
  DK_ASSERT(!term_.is_active());
  term_.begin();
  decided_.until = decided.until;
  add_decided(decided.jobs);
  backlog_.start(pauses_.backlog());
  return timetable_.start();
}

void Launcher::await_reports(Duration timeout) {
  reports_awaited_until_ = services_.clock.steady() + timeout;
}

void Launcher::add_decided(const std::map<std::uint64_t, Instant>& jobs) {
  for (const auto& [uid, until] : jobs) decided_.jobs[uid] = std::max(decided_.jobs[uid], until);
}

void Launcher::stop() {
  term_.end();
  decided_ = {};
  timetable_.stop();
  read_ahead_.clear();
  keys_.clear();
  renewal_.stop();
  admission_.release_all();
  admission_.unreserve_all();
  open_proposals_ = 0;
  replays_.clear();
  catch_up_.clear();
  due_.clear();
  held_.clear();
  deferred_.clear();
  excused_.clear();
  overload_.clear();
  loading_.clear();
  is_overloaded_ = false;
  uncommitted_ = {};
  cache_.clear();
}

void Launcher::on_change(const state::JobChanged& change) {
  if (!timetable_.is_running()) return;
  const state::JobSummary& job = change.summary;
  if (change.definition_changed || job.next.is_zero()) cache_.erase(job.uid);
  if (change.definition_changed) {
    loading_.erase(job.uid);
    read_ahead_.forget(job.uid);
    keys_.forget(job.uid);
    if (!job.next.is_zero() && job.next < services_.clock.wall()) excused_.insert(job.uid);
  }
  // A job that is only saved again keeps its place.
  const auto lane = due_.find_lane(job.uid);
  if (lane && (*lane != lane_of(job) || job.next.is_zero() || job.next > services_.clock.wall()))
    due_.remove(job.uid);
  if (!due_.contains(job.uid)) timetable_.set(job.uid, job.next);
}

void Launcher::on_change(const state::JobDeleted& change) {
  cache_.erase(change.uid);
  read_ahead_.forget(change.uid);
  held_.erase(change.uid);
  deferred_.erase(change.uid);
  excused_.erase(change.uid);
  catch_up_.forget(change.uid);
  timetable_.set(change.uid, Instant());
  if (due_.find_lane(change.uid)) due_.remove(change.uid);
}

void Launcher::on_change(const state::SchedulerChanged& change) {
  if (change.state.revision() < pauses_.revision()) return;  // One entry can have several.
  pauses_ = change.state;
  if (pauses_.has_pause() || !timetable_.is_running()) return;
  // The backlog of a pause is replayed at the same pace and in the same order as that of an outage.
  timetable_.restart();
}

void Launcher::on_change(const state::LaunchesReported& change) {
  if (timetable_.is_running()) add_decided({{change.uid, change.until}});
}

void Launcher::arm(std::uint64_t uid) {
  due_.remove(uid);
  held_.erase(uid);
  deferred_.erase(uid);
  if (!excused_.empty()) excused_.erase(uid);
  state::JobSummary summary;
  if (services_.index.find(uid, &summary)) timetable_.set(uid, summary.next);
}

std::optional<Instant> Launcher::next_due() {
  if (!timetable_.is_running() || pauses_.has_pause()) return std::nullopt;
  return due_.empty() ? timetable_.nearest() : services_.clock.wall();
}

Launcher::Delay Launcher::delay() const {
  const Duration length = backlog_.length();
  if (length < kBriefBacklog) return {admission_.held()};
  return {admission_.held() + due_.waiting() + replays_.waiting(), length, replays_.waiting(),
          admission_.find_longest_line()};
}

// What an outage left behind must not delay what is due now. A pool keeps the order of its jobs.
DueQueue::LaneId Launcher::lane_of(const state::JobSummary& job) const {
  if (job.is_held) return kHeldLane;
  const bool is_catch_up = !job.has_pool && job.next < timetable_.awake_since();
  return 2 * DueQueue::LaneId{job.lane} + (is_catch_up ? 1 : 0);
}

// With a backlog, there is no spare time to prepare in.
void Launcher::on_soon(const std::vector<scheduler::Due>& jobs) {
  if (!pauses_.has_pause() && due_.waiting() == 0) read_ahead_.prepare(jobs);
}

void Launcher::on_due(const std::vector<std::uint64_t>& uids) {
  state::JobSummary job;
  for (const std::uint64_t uid : uids) {
    if (services_.index.find(uid, &job)) due_.push(uid, lane_of(job));
  }
  give_turns();
}

void Launcher::give_turns() {
  const std::size_t in_flight = due_.taken() - std::min(due_.taken(), admission_.held());
  const auto uids = due_.take(kJobsInFlight - std::min(in_flight, kJobsInFlight));
  launch(uids);
  watch_backlog();
  expect_turns(uids.empty() ? kRoomPause : Duration(0));
}

void Launcher::expect_turns(Duration pause) {
  if (due_.waiting() > 0) turn_alarm_.after(pause, [this] { give_turns(); });
}

void Launcher::watch_backlog() {
  const bool is_stalled =
      open_proposals_ > 0 && services_.clock.steady() - awaiting_outcome_since_ > kCommitTimeout;
  const bool can_launch = !pauses_.has_pause() && uncommitted_.empty() && !is_stalled;
  backlog_.observe(can_launch && due_.waiting() + admission_.held() + replays_.waiting() > 0);
}

// `until` is no instant of the job: the plan is made anew from the state. Zero: until the job
// changes.
void Launcher::put_off(std::uint64_t uid, Instant until) {
  due_.remove(uid);
  excused_.insert(uid);
  timetable_.postpone(uid, until);
}

void Launcher::launch(const std::vector<std::uint64_t>& uids) {
  for (std::size_t first = 0; first < uids.size(); first += kBatchJobs) {
    LaunchBatch batch;
    std::vector<std::uint64_t> unknown;
    for (std::size_t i = first; i < std::min(first + kBatchJobs, uids.size()); ++i) {
      state::JobSummary summary;
      if (!services_.index.find(uids[i], &summary)) {
        due_.remove(uids[i]);
        cache_.erase(uids[i]);
      } else if (const auto cached = cache_.find(uids[i]); cached != cache_.end()) {
        Planned& planned = cached->second;
        const std::size_t held = admission_.held();
        const Instant now = services_.clock.wall();
        if (!is_due(summary, now)) {
          arm(summary.uid);
        } else if (!planned.job->concurrency_key.empty()) {
          keys_.add_job(planned.job->concurrency_key, summary.uid);
        } else {
          add_or_wait(summary, planned, plan(summary, planned, now), false, now, &batch);
        }
        planned.facts.reset();
        const bool is_needed = admission_.held() > held || is_worth_caching(summary, planned);
        // The time zone may be installed before the job is due again.
        if (!is_needed || planned.is_estimate || loading_.contains(uids[i])) cache_.erase(cached);
      } else {
        unknown.push_back(uids[i]);
      }
    }
    if (!unknown.empty()) load(std::move(unknown));
    if (!batch.commands.empty()) propose(std::move(batch));
    keys_.begin_rounds();
  }
}

// Jobs come due in cycles, so evicting the oldest would always evict the next one. A full cache
// takes no more jobs instead, and most of it is reserved for frequent ones.
bool Launcher::is_worth_caching(const state::JobSummary& job, const Planned& planned) const {
  if (cache_.size() > kCachedJobs) return false;
  const bool is_postponed = !due_.contains(job.uid);
  if (is_postponed || cache_.size() <= kCachedInfrequentJobs) return true;
  const Instant following = scheduler::following(planned.schedule, job.next);
  return !following.is_zero() && following - job.next <= minutes(1);
}

void Launcher::hold_back(std::uint64_t uid, const std::string& node, std::size_t targets) {
  admission_.hold(node, held_.try_emplace(uid, ++tickets_).first->second, uid, targets);
  if (std::exchange(is_overloaded_, true)) return;
  log::warning("scheduler: Delaying launches: too many runs are waiting to start or to be recorded",
               {{"node", node}});
  next_review_ = services_.clock.steady() + kReviewPause;
  room_alarm_.after(kRoomPause, [this] { look_for_room(); });
}

void Launcher::look_for_room() {
  watch_backlog();
  if (admission_.held() == 0 && due_.waiting() == 0 && loading_.empty()) {
    log::info("scheduler: Launches are no longer delayed");
    is_overloaded_ = false;
    return;
  }
  room_alarm_.after(kRoomPause, [this] { look_for_room(); });
  const Duration now = services_.clock.steady();
  if (now < next_review_) return launch(admission_.release());
  launch(admission_.release_all());
  const Duration by_count = kReviewPauseOfJob * static_cast<std::int64_t>(held_.size());
  const Duration by_cost = kReviewPauseOfCost * (services_.clock.steady() - now);
  next_review_ = now + std::max({kReviewPause, by_count, by_cost});
}

DuePlan Launcher::plan(const state::JobSummary& summary, const Planned& planned,
                       Instant now) const {
  using enum DuePlan::Kind;
  DK_ASSERT(is_due(summary, now));
  if (const auto next = corrected_next(summary, planned)) return {Correction, {}, *next};
  const DecidedTimes decided{decided_.until, decided_until(summary.uid)};
  if (const auto barred = barred_times(planned.schedule, summary.next, decided, pauses_, now))
    return {BarredTimes, {*barred}, barred->next};
  if (pauses_.has_pause()) return {AwaitsResume};
  auto steps = steps_of(summary, planned, now);
  if (!steps) return {AwaitsNode};
  DK_ASSERT(!steps->empty());
  const Instant time = steps->back().is_launch ? steps->back().first : steps->back().next;
  if (steps->size() < 2 || !steps->back().is_launch || !CatchUp::applies_to(*planned.job))
    return {Steps, std::move(*steps), time};
  // A catch-up can wait for a run that never ends, so the times that it has missed must not wait
  // too. It may also be planned again and again, and a long miss is costly to count.
  const bool is_blocked = is_catch_up_blocked(services_, summary, planned, time);
  if (is_blocked || std::ranges::max(*steps, {}, &Step::count).count > kRecountLimit)
    steps->pop_back();
  return {Steps, std::move(*steps), is_blocked ? Instant() : time};
}

// Either adds commands, whose outcome has the job planned again, or has the job wait.
std::optional<DueWait> Launcher::add_or_wait(const state::JobSummary& summary,
                                             const Planned& planned, const DuePlan& plan,
                                             bool is_behind, Instant now, LaunchBatch* batch) {
  auto wait = add_plan(summary, planned, plan, is_behind, now, batch);
  if (!wait) return wait;
  if (wait->needs_facts) {
    DK_ASSERT(planned.job->concurrency_key.empty());
    load({summary.uid});
  } else if (wait->full_node) {
    hold_back(summary.uid, *wait->full_node, wait->targets);
  } else {
    put_off(summary.uid, wait->until);
  }
  return wait;
}

std::optional<DueWait> Launcher::add_plan(const state::JobSummary& summary, const Planned& planned,
                                          const DuePlan& plan, bool is_behind, Instant now,
                                          LaunchBatch* batch) {
  switch (plan.kind) {
    case DuePlan::Kind::Steps:
      return add_steps(summary, planned, plan.steps, is_behind, now, batch);
    case DuePlan::Kind::AwaitsNode:
      if (summary.node_window_s > 0 && !summary.is_held)
        services_.node_waits->note(summary.uid, services_.clock.steady());
      catch_up_.add_backlog(*planned.job, now + kNodePollInterval);
      return DueWait{now + kNodePollInterval};
    case DuePlan::Kind::AwaitsResume:
      held_.erase(summary.uid);
      return DueWait{};  // Resuming schedules every job again.
    case DuePlan::Kind::Correction:
      batch->commands.push_back(
          set_next_command(summary.uid, summary.schedule_revision, plan.time, now));
      break;
    case DuePlan::Kind::BarredTimes:
      batch->commands.push_back(miss_command(summary, plan.steps.front(), now));
      break;
  }
  batch->entries.push_back(Pending{summary.uid});
  return std::nullopt;
}

std::optional<DueWait> Launcher::add_steps(const state::JobSummary& summary, const Planned& planned,
                                           const std::vector<Step>& steps, bool is_behind,
                                           Instant now, LaunchBatch* batch) {
  const Step& last = steps.back();
  if (last.is_launch && state::find_pause(pauses_, last.first) != nullptr)
    catch_up_.add_backlog(*planned.job, last.first);
  const auto limit = last.is_launch ? catch_up_.wait_limit(*planned.job, last, now) : std::nullopt;
  const bool is_deferred = steps.front().is_launch && deferred_.contains(summary.uid);
  const bool is_skipped = summary.is_held && (summary.hold_end_ns == 0 ||
                                              last.first.unix_nanos() < summary.hold_end_ns);
  if (!is_skipped && (limit || is_deferred)) {
    if (auto wait = wait_for_conflicts(services_, summary, planned, last.first, limit, now))
      return wait;
  }
  if (!is_skipped && limit && has_rival_with_turn(planned)) {
    if (const auto until = catch_up_.leave_key(summary.uid, timetable_.awake_since(), now))
      return DueWait{*until};
  }
  Admission::Targets targets;
  using Time = needs::RunTraits::Time;
  const needs::Needs needs = last.late ? needs::of_run(*planned.job, {Time::Late}) : planned.needs;
  if (last.is_launch) targets = services_.nodes.select_for(*planned.job, needs);
  const bool is_paced = !summary.has_pool && !is_skipped;  // A pool sets its own pace.
  if (const auto node = admission_.obstacle(targets, held_.contains(summary.uid)); node && is_paced)
    return DueWait{.full_node = node, .targets = targets.size()};
  // What became late under this leader's eyes is no replay: admission sets its pace.
  const bool was_missed = last.is_launch && last.first < timetable_.awake_since();
  if (was_missed && targets.empty() && may_nodes_return(now - timetable_.awake_since()))
    return DueWait{now + kReviewPause};
  if (was_missed && services_.clock.steady() < reports_awaited_until_)
    return DueWait{.until = now + kRetryPause, .is_leaders_delay = true};
  if (was_missed && last.late && is_paced && !replays_.take(summary.uid))
    return DueWait{.until = last.next > now ? last.next : Instant(), .is_leaders_delay = true};
  // This comes last, so that the job has its place in the lines above meanwhile.
  if (is_behind && last.is_launch && !is_skipped)
    return DueWait{.until = now + kNodePollInterval, .is_leaders_delay = true};
  const bool is_excused = is_skipped || (!excused_.empty() && excused_.contains(summary.uid));
  for (const Step& step : steps) {
    Pending entry{summary.uid, step.is_launch, step.late};
    if (!is_excused && (step.is_launch || is_caused_by_delay(step.reason))) entry.due = step.last;
    if (step.is_launch) {
      store::LaunchCommand command =
          launch_command(summary, step, now, groups_.next_for(summary.uid));
      command.set_was_paused(step.late && state::find_pause(pauses_, step.first) != nullptr);
      command.set_waits_for_conflicts(limit.has_value());
      add_nodes(services_.nodes, services_.random, *planned.job, needs, targets, &command);
      batch->commands.push_back(state::make_command(state::Kind::Launch, command));
      admission_.reserve(targets);
      entry.targets = targets;
      entry.time = step.first;
      entry.proposed_at = now;
      entry.excuses_next = (is_excused || was_missed) && !step.next.is_zero() && step.next <= now;
    } else {
      batch->commands.push_back(miss_command(summary, step, now));
      entry.skipped_times = step.count;
    }
    batch->entries.push_back(std::move(entry));
  }
  return std::nullopt;
}

Instant Launcher::decided_until(std::uint64_t uid) const {
  const auto own = decided_.jobs.find(uid);
  return own == decided_.jobs.end() ? decided_.until : std::max(decided_.until, own->second);
}

// Nullopt while the job waits for a node.
std::optional<std::vector<Step>> Launcher::steps_of(const state::JobSummary& summary,
                                                    const Planned& planned, Instant now) const {
  using enum scheduler::MissReason;
  if (planned.is_estimate)
    return std::vector{missed_until(planned.schedule, summary.next, now, UnknownTimeZone)};
  const model::Job& job = *planned.job;
  const bool has_waited =
      held_.contains(summary.uid) || backlog_.has_delayed(summary.next, timetable_.awake_since());
  model::MissedRuns missed = state::missed_runs_at(job, backlog_.record(), now);
  // The due times could not have been launched before that edit, unless one came after it.
  if (summary.next < planned.moved_at &&
      scheduler::newest_due(planned.schedule, summary.next, now) <= planned.moved_at)
    missed.window += planned.moved_at - summary.next;
  const scheduler::PlanInput input{planned.schedule, missed,    summary.next, now,
                                   job.expires_at,   has_waited};
  // A time that may have run is to be listed as owed, so it does not wait for a node.
  const auto has_node = [&] {
    return !services_.nodes.select_for(job, planned.needs).empty() ||
           (summary.next <= planned.doubtful_until &&
            plan_with_node_wait(input, job.node_wait(), true)->back().first <=
                planned.doubtful_until);
  };
  auto steps = job.node_wait() == Duration(0)
                   ? std::optional(scheduler::plan(input))
                   : plan_with_node_wait(input, job.node_wait(), has_node());
  if (!steps) return std::nullopt;
  if (summary.node_window_s > 0) attribute_to_node_wait(services_, summary.uid, &*steps);
  return attribute_to_pauses(std::move(*steps), job, planned.schedule, pauses_, now);
}

void Launcher::propose(LaunchBatch batch, std::function<void(bool is_committed)> then) {
  DK_ASSERT(batch.commands.size() == batch.entries.size());
  ++proposals_;
  if (open_proposals_++ == 0) awaiting_outcome_since_ = services_.clock.steady();
  auto on_answer = [this, pending = std::move(batch.entries),
                    then = std::move(then)](const Result<std::vector<raft::Outcome>>& outcomes) {
    for (const Pending& p : pending) admission_.unreserve(p.targets);
    DK_ASSERT(open_proposals_ > 0);
    --open_proposals_;
    awaiting_outcome_since_ = services_.clock.steady();
    on_outcome(pending, outcomes);
    if (then) then(outcomes.has_value());
  };
  term_.propose(std::move(batch.commands), std::move(on_answer));
}

void Launcher::on_outcome(const std::vector<Pending>& pending,
                          const Result<std::vector<raft::Outcome>>& outcomes) {
  if (!outcomes) {
    // Launches are idempotent by their instant: the state decides what is still to do.
    if (!std::exchange(failure_logged_, true)) {
      log::warning("scheduler: Failed to commit launches; retrying",
                   {{"error", outcomes.error()}, {"count", pending.size()}});
    }
    if (uncommitted_.empty()) retry_alarm_.after(kRetryPause, [this] { try_again(); });
    for (const Pending& p : pending) uncommitted_.add(p.uid);
    return;
  }
  if (std::exchange(failure_logged_, false))
    log::info("scheduler: Launches are being committed again");
  const Instant now = services_.clock.wall();
  for (std::size_t i = 0; i < pending.size(); ++i) {
    const Pending& p = pending[i];
    if ((*outcomes)[i].code == ErrorCode::Ok) watch_overload(p, now);
    if ((*outcomes)[i].code == ErrorCode::Ok && p.is_launch) {
      store::LaunchAnswer answer;
      if (answer.ParseFromString((*outcomes)[i].payload) && answer.launched()) {
        (p.late ? services_.counters.late : services_.counters.launched).add();
        catch_up_.on_launched(p.uid, p.time, p.proposed_at);
      }
    }
    if (i + 1 == pending.size() || pending[i + 1].uid != p.uid) arm(p.uid);
    if (p.excuses_next && (*outcomes)[i].code == ErrorCode::Ok) excused_.insert(p.uid);
    if ((*outcomes)[i].code == ErrorCode::Canceled && p.is_launch) {
      deferred_.insert(p.uid);
      put_off(p.uid, services_.clock.wall() + kNodePollInterval);
    }
  }
  retry_alarm_.cancel();
  while (!uncommitted_.empty()) arm(uncommitted_.take_next());
  expect_turns(Duration(0));
}

void Launcher::watch_overload(const Pending& committed, Instant now) {
  if (committed.due.is_zero()) return;
  if (!committed.is_launch) return overload_.add_skipped(committed.due, committed.skipped_times);
  if (now - committed.due > scheduler::kOnTime) overload_.add_late(committed.due);
}

// One job finds out for all whether the log takes entries again: a plan costs the more the longer
// its job is overdue, and a disk may be full for hours.
void Launcher::try_again() {
  const std::uint64_t before = proposals_;
  while (!uncommitted_.empty() && proposals_ == before && loading_.empty() && !keys_.is_reading())
    launch({uncommitted_.take_next()});
  if (!uncommitted_.empty()) retry_alarm_.after(kRetryPause, [this] { try_again(); });
}

void Launcher::load(std::vector<std::uint64_t> uids) {
  loading_.insert(uids.begin(), uids.end());
  std::vector<state::JobSummary> jobs;
  std::set<std::uint64_t> deferred;
  for (const std::uint64_t uid : uids) {
    if (!services_.index.find(uid, &jobs.emplace_back())) jobs.pop_back();
    if (deferred_.contains(uid)) deferred.insert(uid);
  }
  const bool accepted = term_.read(
      [jobs = std::move(jobs), reader = PlanReader(services_), deferred = std::move(deferred)] {
        return reader.read_with_facts(jobs, deferred);
      },
      [this, uids](Loaded loaded) { on_loaded(uids, std::move(loaded)); });
  if (accepted) return;
  const Instant again = services_.clock.wall() + kRetryPause;
  for (const std::uint64_t uid : uids) {
    loading_.erase(uid);
    due_.remove(uid);
    timetable_.postpone(uid, again);
  }
}

void Launcher::on_loaded(const std::vector<std::uint64_t>& asked, Loaded loaded) {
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
      put_off(uid, services_.clock.wall() + seconds(1));
    }
  }
  if (!edited.empty()) load(std::move(edited));
  launch(again);
  expect_turns(Duration(0));
}

}  // namespace dkron::runner
