#include "tools/simulate/virtual_cluster.h"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>

#include "core/runner/report.h"
#include "core/state/calendars/calendars.h"
#include "core/state/commands.h"
#include "core/state/features.h"
#include "core/state/owed/owed_rows.h"
#include "core/state/pipelines/pipeline_rows.h"
#include "core/state/pools/pools.h"
#include "core/state/start/need_status.h"
#include "core/state/txn.h"
#include "core/state/views.h"
#include "deadlines.pb.h"
#include "domain/model/jobs/job_defaults.h"
#include "domain/model/rows.h"
#include "lib/base/try.h"
#include "storage/store/keys.h"
#include "tools/simulate/needed_times.h"
#include "tools/simulate/virtual_engine.h"

namespace dkron::simulate {
namespace {

constexpr std::string_view kLedgerPrefix = "l/";
constexpr std::string_view kStatisticsPrefix = "d/";

// Leaves out what has no effect on when a job runs, and would be copied with every run.
model::Job without_payload(model::Job job) {
  if (job.nodes.empty() && !model::has_tags(job) && !job.has_former_defaults) job.nodes = "1";
  if (model::must_each_succeed(job) && !job.is_child()) job.must_succeed = "each";
  job.executor_config.reset();
  job.metadata.reset();
  job.processors.clear();
  job.keep_executions = 1;
  job.expect_success_within = Duration(0);
  return job;
}

// The first scheduled time of a job that is created when the range starts, or that has a known
// phase.
Instant first_time(model::Job job, const cron::Schedule& schedule, Instant from) {
  const Instant before = from - nanoseconds(1);
  job.last_instant = Instant();
  if (schedule.kind() != cron::Schedule::Kind::Every)
    return model::next_activation(job, schedule, before);
  if (job.next.is_zero())
    return model::next_activation(job, schedule, job.starts_at == from ? before : from);
  const Duration phase = (job.next - from) % schedule.interval();
  job.last_instant = from + (phase < Duration(0) ? phase : phase - schedule.interval());
  return model::next_activation(job, schedule, before);
}

Outcome outcome_of(const store::LedgerRow& row) {
  if ((row.has_wait() && !row.wait().is_over()) || state::is_awaiting_needs(row))
    return Outcome::Waiting;
  switch (row.outcome()) {
    case store::LedgerRow::LAUNCHED: return Outcome::Launched;
    case store::LedgerRow::LATE: return Outcome::Late;
    case store::LedgerRow::SKIPPED: return Outcome::Skipped;
    default: return Outcome::Missed;
  }
}

std::uint64_t count_times(const cron::Schedule& schedule, Instant first, Instant last) {
  std::uint64_t count = 1;
  for (Instant time = first; time < last; ++count) time = scheduler::following(schedule, time);
  return count;
}

}  // namespace

VirtualCluster::VirtualCluster(const Surroundings& surroundings, const JobGroup& group,
                               Events& events)
    : surroundings_(surroundings),
      events_(events),
      clock_(surroundings.scenario.from - nanoseconds(1)),
      nodes_(node_lane_, clock_, surroundings.scenario.nodes, surroundings.random,
             node_callbacks()),
      engine_(services_on(runner_lane_), services_on(launcher_lane_), kVirtualEngine),
      outage_timer_(outage_lane_.make_timer()) {
  status_ = create_jobs(group);
  if (!status_) return;
  take_over();
  loop_.run_tasks();
  // A new leader assumes that each pool has just started a run, which is not so for the first one.
  for (const store::Pool& pool :
       state::list_pools(store_.reader()).value_or(std::vector<store::Pool>())) {
    publish(state::PoolChanged{pool, true});
    publish(state::PoolChanged{pool, false});
  }
}

runner::Services VirtualCluster::services_on(VirtualLoop::Lane& lane) {
  return {.loop = lane,
          .clock = clock_,
          .workers = lane,
          .store = store_,
          .index = index_,
          .nodes = nodes_,
          .propose = [this](std::vector<raft::Command> commands, raft::ProposeCallback done,
                            bool) { propose(std::move(commands), std::move(done)); },
          .server_zone = surroundings_.scenario.server_zone,
          .random = surroundings_.random,
          .counters = surroundings_.counters};
}

VirtualNodes::Callbacks VirtualCluster::node_callbacks() {
  return {.on_start =
              [this](std::uint64_t uid) {
                record(Event::Kind::Started, uid);
                last_start_ = now();
                return surroundings_.scenario.jobs[jobs_[uid - 1].number].duration;
              },
          .on_end =
              [this](std::uint64_t uid, const model::Execution& run) {
                record(run.success ? Event::Kind::Finished : Event::Kind::Cancelled, uid);
                // The count of consecutive failures outlasts the run.
                if (!run.success && jobs_[uid - 1].job.disable_after_failures > 0) ++generation_;
              },
          .deliver_result =
              [this](std::uint64_t uid, const model::Execution& run) {
                propose({runner::done_command(uid, run, now(), surroundings_.random)},
                        [](const auto&) {});
              }};
}

Result<void> VirtualCluster::create_jobs(const JobGroup& group) {
  store::SetClusterVersionCommand version;
  version.set_version(state::kMaxClusterVersion);
  if (auto raised = submit(state::make_command(state::Kind::SetClusterVersion, version)); !raised)
    return raised;
  jobs_.reserve(group.size());
  for (const JobNumber number : group) {
    if (auto created = create_job(number); !created) {
      return invalid("job " + surroundings_.scenario.jobs[number].job.name + ": " +
                     created.error().message);
    }
  }
  return {};
}

Result<void> VirtualCluster::create_calendars(const model::Job& job) {
  const Scenario& scenario = surroundings_.scenario;
  for (const auto* names : {&job.only_on, &job.not_on}) {
    for (const std::string& name : *names) {
      const auto stored = state::find_calendar(store_.reader(), name);
      if (!stored) return fail(stored.error());
      if (*stored) continue;
      const auto command = state::plan_change(store_.reader(), {name, scenario.calendars.at(name)},
                                              scenario.server_zone, now());
      if (!command) return fail(command.error());
      if (auto set = submit(state::make_command(state::Kind::SetCalendar, *command)); !set)
        return set;
    }
  }
  return {};
}

Result<void> VirtualCluster::create_pool(const std::string& name) {
  DK_ASSIGN(const auto stored, state::find_pool(store_.reader(), name));
  if (stored) return {};
  store::Pool pool = surroundings_.scenario.pools.at(name);
  pool.set_name(name);
  DK_TRY(state::validate_pool(pool));
  if (const double rate = pool.max_starts_per_second(); rate > 0)
    start_interval_ = std::max(start_interval_, Duration(static_cast<std::int64_t>(1e9 / rate)));
  return submit(state::make_command(state::Kind::SetPool, pool));
}

Result<void> VirtualCluster::create_job(JobNumber number) {
  const Scenario& scenario = surroundings_.scenario;
  ClusterJob& created =
      jobs_.emplace_back(ClusterJob{number, without_payload(scenario.jobs[number].job)});
  model::Job& job = created.job;
  if (scenario.nodes.empty()) {
    job.placement.clear();
    job.prefer_tags.reset();
  }
  if (!job.pool.empty()) DK_TRY(create_pool(job.pool));
  if (auto stored = create_calendars(job); !stored) return stored;
  if (auto read = state::read_days(store_.reader(), &job); !read) return read;
  store::SetJobCommand command;
  *command.mutable_definition() = model::to_definition(job);
  command.set_calendars_revision(job.calendars_revision);
  model::set_time(command.mutable_now(), now());
  if (!job.is_child()) {
    auto schedule = model::parse_schedule(job, scenario.server_zone);
    if (!schedule) return fail(schedule.error());
    job.next = first_time(job, *schedule, scenario.from);
    if (!job.next.is_zero()) model::set_time(command.mutable_next(), job.next);
    // Its ledger is not kept, so nothing else shows that @every has no time at the very start.
    if (job.next > scenario.from || job.disabled)
      model::set_time(command.mutable_definition()->mutable_changed_at(), scenario.from);
    created.schedule = std::move(*schedule);
  }
  DK_TRY(submit(state::make_command(state::Kind::SetJob, command)));
  if (!job.needs.empty()) {
    has_needs_ = true;
    DK_TRY(assume_earlier_successes(command.definition(), scenario.from, scenario.server_zone,
                                    store_.batch()));
    DK_TRY(store_.commit());
  }
  if (is_held_at(job, now())) DK_TRY(hold_job(job));
  if (job.delete_after > Duration(0)) has_delete_after_ = true;
  return {};
}

Result<void> VirtualCluster::hold_job(const model::Job& job) {
  store::HoldJobCommand command;
  command.set_name(job.name);
  model::set_time(command.mutable_now(), now());
  model::set_time(command.mutable_hold()->mutable_since(), job.held_since);
  if (!job.held_until.is_zero())
    model::set_time(command.mutable_hold()->mutable_until(), job.held_until);
  return submit(state::make_command(state::Kind::HoldJob, command));
}

void VirtualCluster::await_outage() {
  if (past_outages_ == surroundings_.outages.size()) return;
  const Outage outage = surroundings_.outages[past_outages_++];
  outage_timer_->start(outage.from - now(), [this, outage] {
    has_leader_ = false;
    engine_.stop();
    nodes_.lose_leader();
    outage_timer_->start(outage.to - now(), [this] {
      nodes_.find_leader();
      outage_lane_.post([this] { take_over(); });
    });
  });
}

void VirtualCluster::take_over() {
  engine_.start({}, [this](const Result<runner::Engine::Started>& started) {
    if (!started) status_ = fail(started.error());
    if (start_interval_ > Duration(0)) last_start_ = now();
    has_leader_ = true;
    await_outage();
  });
}

bool VirtualCluster::step() {
  return status_ && loop_.run_next_timer(surroundings_.scenario.to);
}

void VirtualCluster::finish() {
  for (const auto& [key, since] : waiting_since_)
    record_wait(std::get<0>(key), surroundings_.scenario.to - since);
  const auto scanned =
      store_.reader().scan(kLedgerPrefix, store::keys::end_of(kLedgerPrefix),
                           [this](std::string_view key, std::string_view value) {
                             store::LedgerRow row;
                             if (row.ParseFromArray(value.data(), static_cast<int>(value.size())))
                               record_row(key, row);
                             return true;
                           });
  if (!scanned) status_ = scanned;
}

bool VirtualCluster::is_idle() const {
  if (!has_leader_ || !nodes_.is_idle() || !waiting_since_.empty()) return false;
  const auto active = store_.rows().lower_bound(state::kActiveRunRows);
  if (active != store_.rows().end() && active->first.starts_with(state::kActiveRunRows))
    return false;
  const Instant earliest = std::max(now(), settles_at());
  return std::ranges::all_of(jobs_, [earliest](const ClusterJob& job) {
    return job.next.is_zero() || job.next >= earliest;
  });
}

void VirtualCluster::skip_to(std::size_t position, Instant next) {
  state::JobSummary job;
  if (jobs_[position].next == next || !index_.find(position + 1, &job)) return;
  const auto moved = submit(runner::set_next_command(job.uid, job.schedule_revision, next, now()));
  if (!moved) status_ = moved;
}

void VirtualCluster::propose(std::vector<raft::Command> commands, raft::ProposeCallback done) {
  node_lane_.post([this, commands = std::move(commands), done = std::move(done)] {
    auto outcomes = apply(commands);
    if (outcomes) return done(std::move(outcomes));
    status_ = fail(outcomes.error());
  });
}

Result<void> VirtualCluster::submit(const raft::Command& command) {
  const auto outcomes = apply({&command, 1});
  if (!outcomes) return fail(outcomes.error());
  const raft::Outcome& outcome = outcomes->front();
  if (outcome.code != ErrorCode::Ok) return fail(outcome.error());
  return {};
}

// One entry of the log.
Result<std::vector<raft::Outcome>> VirtualCluster::apply(std::span<const raft::Command> commands) {
  state::Changes changes;
  state::Txn txn(store_.batch(), ++log_index_, changes, &definitions_);
  std::vector<raft::Outcome> outcomes;
  for (const raft::Command& command : commands) {
    auto outcome = state::apply_command(txn, {command.kind, command.version, 0, command.payload});
    if (!outcome) return fail(outcome.error());
    outcomes.push_back(std::move(*outcome));
    const auto kind = static_cast<state::Kind>(command.kind);
    if (kind == state::Kind::Launch || kind == state::Kind::DependentRun) last_launch_ = now();
    if (kind == state::Kind::UpdateDeadlines && outcomes.back().code == ErrorCode::Ok)
      count_missed_deadlines(command.payload);
  }
  txn.finish();
  if (auto taken = take_ledger_rows(); !taken) return fail(taken.error());
  if (auto committed = store_.commit(); !committed) return fail(committed.error());
  track_waits(changes);
  for (const state::Change& change : changes) publish(change);
  return outcomes;
}

// Moves new ledger rows from the batch to the events, so that the store neither trims nor folds
// them. A queued or waiting row stays in the store until the apply rules have settled it.
Result<void> VirtualCluster::take_ledger_rows() {
  store::Overlay& batch = store_.batch();
  // Writing a key that the batch already has keeps the iterator valid.
  for (const auto& [key, value] : batch.changes()) {
    if (key.starts_with(kStatisticsPrefix)) batch.erase(key);
    if (!key.starts_with(kLedgerPrefix)) continue;
    store::LedgerRow row;
    if (!value) {
      if (const auto queued = store_.rows().find(key); queued != store_.rows().end() &&
                                                       row.ParseFromString(queued->second) &&
                                                       !is_time_marker(row))
        batch.put(key, queued->second);
      continue;
    }
    if (!row.ParseFromString(*value)) return fail(ErrorCode::Corrupt, "unreadable ledger row");
    if (row.outcome() == store::LedgerRow::SKIPPED && row.reason() == store::LedgerRow::QUEUED)
      continue;
    if (outcome_of(row) == Outcome::Waiting) continue;
    record_row(key, row);
    if (const bool is_last = starts_deletion_period(key, row); is_last || has_needs_) {
      store::LedgerRow marker = time_marker(row.first(), row.last());
      if (is_last) model::set_time(marker.mutable_recorded_at(), now());
      batch.put(key, state::to_row_bytes(marker));
    } else {
      batch.erase(key);
    }
  }
  return {};
}

// If a job's last time does not run, delete_after counts from when that outcome was recorded.
bool VirtualCluster::starts_deletion_period(std::string_view key,
                                            const store::LedgerRow& row) const {
  if (!has_delete_after_ || is_time_marker(row)) return false;
  if (outcome_of(row) != Outcome::Skipped && outcome_of(row) != Outcome::Missed) return false;
  const ClusterJob& job = jobs_[store::keys::read_u64(key.substr(kLedgerPrefix.size())) - 1];
  if (!job.schedule) return false;
  const auto is_expired = [expires_at = job.job.expires_at](Instant time) {
    return !expires_at.is_zero() && time > expires_at;
  };
  const Instant next = scheduler::following(*job.schedule, model::get_time(row.last()));
  return !is_expired(model::get_time(row.first())) && (next.is_zero() || is_expired(next));
}

void VirtualCluster::record_row(std::string_view key, const store::LedgerRow& stored) {
  if (is_time_marker(stored)) return;
  const std::uint64_t uid = store::keys::read_u64(key.substr(kLedgerPrefix.size()));
  record(Event::Kind::Decided, uid);
  LedgerRow& row = events_.back().row;
  row.first = model::get_time(stored.first());
  row.last = model::get_time(stored.last());
  row.count = stored.count_is_minimum() ? count_times(*jobs_[uid - 1].schedule, row.first, row.last)
                                        : stored.count();
  row.outcome = outcome_of(stored);
  row.reason = stored.reason();
  row.group = stored.group();
  row.blocked_by = stored.blocked_by();
  if (state::JobRef blocker;
      !stored.blocked_by_job().empty() && index_.find(stored.blocked_by_job(), &blocker))
    row.blocked_by_job = jobs_[blocker.uid - 1].number;
}

void VirtualCluster::track_waits(const state::Changes& changes) {
  for (std::size_t i = 0; i < changes.size(); ++i) {
    if (const auto* attempt = std::get_if<state::AttemptWaiting>(&changes[i])) {
      const store::OpenGroup& run = *attempt->run;
      waiting_since_.try_emplace({run.uid(), run.group(), run.targets(attempt->index).node()},
                                 now());
    }
    const auto* ended = std::get_if<state::WaitEnded>(&changes[i]);
    if (ended == nullptr) continue;
    const auto since = waiting_since_.extract({ended->uid, ended->group, ended->node});
    if (!since) continue;
    record_wait(ended->uid, now() - since.mapped());
    if (i + 1 < changes.size() && std::holds_alternative<state::AttemptOpened>(changes[i + 1]))
      continue;
    record(Event::Kind::Dropped, ended->uid);
    if (jobs_[ended->uid - 1].job.disable_after_failures > 0) ++generation_;
  }
}

void VirtualCluster::count_missed_deadlines(const std::string& update) {
  store::UpdateDeadlinesCommand command;
  command.ParseFromString(update);
  for (const auto& report : command.reports()) {
    if (!report.is_missed()) continue;
    MissedDeadlines& missed = jobs_[command.uid() - 1].missed_deadlines;
    if (missed.count == 0)
      missed = {0, Instant::from_unix_nanos(report.scheduled_at()), report.reason()};
    missed.count += report.count();
  }
}

void VirtualCluster::record_wait(std::uint64_t uid, Duration length) {
  if (length <= Duration(0)) return;
  record(Event::Kind::Waited, uid);
  events_.back().wait = length;
}

void VirtualCluster::publish(const state::Change& change) {
  if (const auto* changed = std::get_if<state::JobChanged>(&change)) {
    index_.apply(*changed);
    ClusterJob& job = jobs_[changed->summary.uid - 1];
    job.next = changed->summary.next;
    if (const std::uint64_t owed = changed->summary.owed.total();
        owed > job.owed && !changed->summary.has_unlisted_owed &&
        state::must_each_succeed(model::to_definition(job.job))) {
      record(Event::Kind::Owed, changed->summary.uid);
      events_.back().row.count = owed - std::exchange(job.owed, owed);
    }
    if (changed->definition_changed) ++generation_;
    if (changed->definition_changed && changed->summary.disabled && !job.job.disabled)
      record(Event::Kind::Stopped, changed->summary.uid);
  } else if (const auto* deleted = std::get_if<state::JobDeleted>(&change)) {
    index_.apply(*deleted);
    waiting_since_.erase(waiting_since_.lower_bound({deleted->uid, 0, ""}),
                         waiting_since_.lower_bound({deleted->uid + 1, 0, ""}));
    jobs_[deleted->uid - 1].next = Instant();
    ++generation_;
    record(Event::Kind::Stopped, deleted->uid);
  }
  engine_.on_change(change);
}

void VirtualCluster::record(Event::Kind kind, std::uint64_t uid) {
  events_.push_back({kind, jobs_[uid - 1].number, now()});
}

}  // namespace dkron::simulate
