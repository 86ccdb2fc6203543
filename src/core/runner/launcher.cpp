#include "core/runner/launcher.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "core/runner/due/barred_times.h"
#include "core/runner/due/step_commands.h"
#include "core/runner/node_choice.h"
#include "core/runner/node_waits.h"
#include "core/runner/paused_steps.h"
#include "core/state/cluster/backlog.h"
#include "core/state/cluster/scheduler_pause.h"
#include "core/state/commands.h"
#include "core/state/machine.h"
#include "core/state/start/policy.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"
#include "lib/base/log.h"

namespace dkron::runner {

using scheduler::Step;

namespace {

constexpr std::uint32_t kRecountLimit = 60;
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

bool awaits_own_run(const state::JobSummary& summary, const model::Job& job) {
  return summary.is_running && (job.concurrency == "forbid" || job.concurrency == "queue");
}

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
  launch_together(uids);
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

void Launcher::launch_together(const std::vector<std::uint64_t>& uids) {
  evict_keyed_jobs(uids, services_.index, deferred_, services_.clock.wall() - kBriefBacklog,
                   &cache_);
  launch(uids);
}

void Launcher::launch(const std::vector<std::uint64_t>& uids) {
  for (std::size_t first = 0; first < uids.size(); first += kBatchJobs) {
    std::vector<raft::Command> commands;
    std::vector<Pending> pending;
    std::vector<std::uint64_t> unknown;
    bool has_keyed_job = false;
    for (std::size_t i = first; i < std::min(first + kBatchJobs, uids.size()); ++i) {
      state::JobSummary summary;
      if (!services_.index.find(uids[i], &summary)) {
        due_.remove(uids[i]);
        cache_.erase(uids[i]);
      } else if (const auto planned = cache_.find(uids[i]); planned != cache_.end()) {
        const std::size_t held = admission_.held();
        add_commands(summary, planned->second, &commands, &pending);
        planned->second.facts.reset();
        has_keyed_job = has_keyed_job || !planned->second.job->concurrency_key.empty();
        const bool is_needed =
            admission_.held() > held || is_worth_caching(summary, planned->second);
        // The time zone may be installed before the job is due again.
        if (!is_needed || planned->second.is_estimate || loading_.contains(uids[i]))
          cache_.erase(planned);
      } else {
        unknown.push_back(uids[i]);
      }
    }
    if (!unknown.empty()) load(std::move(unknown));
    if (has_keyed_job) sort_by_time(&commands, &pending);
    if (!commands.empty()) propose(std::move(commands), std::move(pending));
  }
}

// Of jobs that share a concurrency key, the first launch takes it. The commands of each job stay
// together, and the last of them has the time.
void Launcher::sort_by_time(std::vector<raft::Command>* commands, std::vector<Pending>* pending) {
  DK_ASSERT(commands->size() == pending->size());
  boost::unordered_flat_map<std::uint64_t, Instant> times;
  for (const Pending& entry : *pending) times[entry.uid] = entry.time;
  std::vector<std::pair<raft::Command, Pending>> sorted;
  for (std::size_t i = 0; i < pending->size(); ++i)
    sorted.emplace_back(std::move((*commands)[i]), std::move((*pending)[i]));
  std::ranges::stable_sort(sorted, {}, [&times](const auto& one) { return times[one.second.uid]; });
  for (std::size_t i = 0; i < sorted.size(); ++i)
    std::tie((*commands)[i], (*pending)[i]) = std::move(sorted[i]);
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

void Launcher::add_commands(const state::JobSummary& summary, const Planned& planned,
                            std::vector<raft::Command>* commands, std::vector<Pending>* pending) {
  const Instant now = services_.clock.wall();
  if (summary.next.is_zero() || summary.next > now) {
    arm(summary.uid);
    return;
  }
  const auto wait = add_due_times(summary, planned, now, commands, pending);
  if (!wait) return;
  if (wait->needs_facts) return load({summary.uid});
  if (wait->full_node) return hold_back(summary.uid, *wait->full_node, wait->targets);
  put_off(summary.uid, wait->until);
  // Otherwise the first job to see a returning node would take the key, whatever its time.
  if (wait->awaits_node && !planned.job->concurrency_key.empty())
    timetable_.wake_on_node_change(summary.uid);
}

// Either adds commands, whose outcome has the job planned again, or returns what it waits for.
std::optional<Launcher::Wait> Launcher::add_due_times(const state::JobSummary& summary,
                                                      const Planned& planned, Instant now,
                                                      std::vector<raft::Command>* commands,
                                                      std::vector<Pending>* pending) {
  if (const auto next = corrected_next(summary, planned)) {
    commands->push_back(set_next_command(summary.uid, summary.schedule_revision, *next, now));
    pending->push_back(Pending{summary.uid});
    return std::nullopt;
  }
  const DecidedTimes decided{decided_.until, decided_until(summary.uid)};
  if (const auto barred = barred_times(planned.schedule, summary.next, decided, pauses_, now)) {
    commands->push_back(miss_command(summary, *barred, now));
    pending->push_back(Pending{summary.uid});
    // The next time goes into the same proposal, or another job could take the key first.
    const bool is_due = !barred->next.is_zero() && barred->next <= now && !pauses_.has_pause();
    if (is_due && !planned.job->concurrency_key.empty()) {
      state::JobSummary rest = summary;
      rest.next = barred->next;
      add_due_times(rest, planned, now, commands, pending);
    }
    return std::nullopt;
  }
  auto plan = steps_of(summary, planned, now);
  if (!plan) {
    if (summary.node_window_s > 0 && !summary.is_held)
      services_.node_waits->note(summary.uid, services_.clock.steady());
    catch_up_.add_backlog(*planned.job, now + kNodePollInterval);
    return Wait{.until = now + kNodePollInterval, .awaits_node = true};
  }
  std::vector<Step>& steps = *plan;
  if (steps.empty()) {
    held_.erase(summary.uid);
    return Wait{};  // Resuming schedules every job again.
  }
  if (records_miss_first(summary, planned, steps)) steps.pop_back();
  const Step& last = steps.back();
  if (last.is_launch && state::find_pause(pauses_, last.first) != nullptr)
    catch_up_.add_backlog(*planned.job, last.first);
  const auto limit = last.is_launch ? catch_up_.wait_limit(*planned.job, last, now) : std::nullopt;
  const bool is_deferred = steps.front().is_launch && deferred_.contains(summary.uid);
  const bool is_skipped = summary.is_held && (summary.hold_end_ns == 0 ||
                                              last.first.unix_nanos() < summary.hold_end_ns);
  if (!is_skipped && (limit || is_deferred)) {
    if (auto wait = wait_for_conflicts(summary, planned, last.first, limit, now)) return wait;
  }
  Admission::Targets targets;
  using Time = needs::RunTraits::Time;
  const needs::Needs needs = last.late ? needs::of_run(*planned.job, {Time::Late}) : planned.needs;
  if (last.is_launch) targets = services_.nodes.select(*planned.job, planned.job->tags, needs);
  const bool is_paced = !summary.has_pool && !is_skipped;  // A pool sets its own pace.
  if (const auto node = admission_.obstacle(targets, held_.contains(summary.uid)); node && is_paced)
    return Wait{.full_node = node, .targets = targets.size()};
  // What became late under this leader's eyes is no replay: admission sets its pace.
  const bool was_missed = last.is_launch && last.first < timetable_.awake_since();
  if (was_missed && targets.empty() && may_nodes_return(now - timetable_.awake_since()))
    return Wait{.until = now + kReviewPause, .awaits_node = true};
  if (was_missed && services_.clock.steady() < reports_awaited_until_)
    return Wait{now + kRetryPause};
  if (was_missed && last.late && is_paced && !replays_.take(summary.uid))
    return Wait{last.next > now ? last.next : Instant()};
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
      commands->push_back(state::make_command(state::Kind::Launch, command));
      admission_.reserve(targets);
      entry.targets = targets;
      entry.concurrency_key = planned.job->concurrency_key;
      entry.time = step.first;
      entry.proposed_at = now;
      entry.excuses_next = (is_excused || was_missed) && !step.next.is_zero() && step.next <= now;
    } else {
      commands->push_back(miss_command(summary, step, now));
      entry.skipped_times = step.count;
    }
    pending->push_back(std::move(entry));
  }
  return std::nullopt;
}

// A catch-up can wait for a run that never ends, so the times that it has missed must not wait too.
bool Launcher::records_miss_first(const state::JobSummary& summary, const Planned& planned,
                                  const std::vector<Step>& steps) const {
  const model::Job& job = *planned.job;
  if (steps.size() < 2 || !steps.back().is_launch || !CatchUp::applies_to(job)) return false;
  if (awaits_own_run(summary, job)) return true;
  const bool is_known = planned.facts != nullptr;
  if (is_known && is_blocked(job, *planned.facts, steps.back().first, true)) return true;
  // One that can take its key now must not leave it to a newer time of another job.
  if (is_known && !job.concurrency_key.empty()) return false;
  // It may be planned again and again, and a long miss is costly to count.
  return std::ranges::max(steps, {}, &Step::count).count > kRecountLimit;
}

std::optional<Launcher::Wait> Launcher::wait_for_conflicts(const state::JobSummary& summary,
                                                           const Planned& planned, Instant time,
                                                           std::optional<Instant> catch_up_limit,
                                                           Instant now) const {
  const model::Job& job = *planned.job;
  if (catch_up_limit && awaits_own_run(summary, job)) {
    // The end of the run changes the job, and so ends the wait earlier.
    const Duration window = missed_runs_with_wait(job.missed(), job.node_wait()).window;
    const Instant missed_at =
        std::max(time + std::max(window, planned.schedule.grace()), now) + kReviewPause;
    return Wait{catch_up_limit->is_zero() ? missed_at : std::min(*catch_up_limit, missed_at)};
  }
  if (planned.facts == nullptr) return Wait{.needs_facts = true};
  if (is_blocked(job, *planned.facts, time, catch_up_limit.has_value()))
    return Wait{now + kNodePollInterval};
  return std::nullopt;
}

bool Launcher::is_blocked(const model::Job& job, const state::StartFacts& facts, Instant time,
                          bool is_catching_up) const {
  state::StartRequest request{state::RunKind::Scheduled, time, services_.clock.wall()};
  request.is_catching_up = is_catching_up;
  if (!facts.rivals.taken.nodes.empty()) {
    auto matching = other_nodes(services_.nodes, services_.random, job, needs::of_run(job));
    request.node_holder = state::avoid_taken_nodes(facts.rivals.taken, {}, &matching);
  }
  return state::may_start(facts, request).action == state::Verdict::Action::Wait;
}

Instant Launcher::decided_until(std::uint64_t uid) const {
  const auto own = decided_.jobs.find(uid);
  return own == decided_.jobs.end() ? decided_.until : std::max(decided_.until, own->second);
}

// Empty while the scheduler is paused. Nullopt while the job waits for a node.
std::optional<std::vector<Step>> Launcher::steps_of(const state::JobSummary& summary,
                                                    const Planned& planned, Instant now) const {
  if (pauses_.has_pause()) return std::vector<Step>();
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
  const auto has_node = [&] {
    return !services_.nodes.select(job, job.tags, planned.needs).empty();
  };
  auto steps = job.node_wait() == Duration(0)
                   ? std::optional(scheduler::plan(input))
                   : plan_with_node_wait(input, job.node_wait(), has_node());
  if (!steps) return std::nullopt;
  if (summary.node_window_s > 0) attribute_to_node_wait(services_, summary.uid, &*steps);
  return attribute_to_pauses(std::move(*steps), job, planned.schedule, pauses_, now);
}

void Launcher::propose(std::vector<raft::Command> commands, std::vector<Pending> pending) {
  ++proposals_;
  if (open_proposals_++ == 0) awaiting_outcome_since_ = services_.clock.steady();
  term_.propose(std::move(commands), [this, pending = std::move(pending)](
                                         const Result<std::vector<raft::Outcome>>& outcomes) {
    for (const Pending& p : pending) admission_.unreserve(p.targets);
    DK_ASSERT(open_proposals_ > 0);
    --open_proposals_;
    awaiting_outcome_since_ = services_.clock.steady();
    on_outcome(pending, outcomes);
  });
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
    for (const Pending& p : pending) uncommitted_.add({p.uid, p.concurrency_key, p.time});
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
  for (const std::uint64_t uid : uncommitted_.take_all()) arm(uid);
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
  while (!uncommitted_.empty() && proposals_ == before && loading_.empty())
    launch_together(uncommitted_.take_next());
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
