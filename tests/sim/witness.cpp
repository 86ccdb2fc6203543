#include "witness.h"

#include <algorithm>

#include "core/state/commands.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "moved_times.h"
#include "random_job.h"
#include "report.h"
#include "starts/node_wait.h"
#include "storage/store/keys.h"
#include "trace.h"

namespace dkron::sim {

namespace keys = store::keys;
using model::get_time;

namespace {

constexpr Duration kOnTime = seconds(5);

// What comes behind an instant; written anew here, so as not to trust scheduler/plan.
Instant behind(const cron::Schedule& schedule, Instant t) {
  switch (schedule.kind()) {
    case cron::Schedule::Kind::Every: return t + schedule.interval();
    case cron::Schedule::Kind::Fields: return schedule.next_after(t);
    default: return Instant();
  }
}

std::string text(Instant t) {
  return t.is_zero() ? "never" : format_rfc3339(t);
}

std::uint32_t count_rows(const store::Reader& reader, const std::string& prefix) {
  std::uint32_t count = 0;
  const auto scanned =
      reader.scan(prefix, keys::end_of(prefix), [&](std::string_view, std::string_view) {
        ++count;
        return true;
      });
  if (!scanned) fail_simulation("the witness cannot scan");
  return count;
}

std::set<std::string> open_nodes(const store::OpenGroup& run) {
  std::set<std::string> nodes;
  for (const store::Target& target : run.targets()) {
    if (target.phase() != store::Target::FINAL) nodes.insert(target.node());
  }
  return nodes;
}

}  // namespace

Witness::Witness(const SimTime& time, Sites sites) : time_(time), sites_(std::move(sites)) {
  machine_ = must(state::Machine::open(
      *state_, [this](state::Changes changes, std::uint64_t) { changes_ = std::move(changes); }));
}

std::string Witness::say(const Watched& w) const {
  return "job " + w.job.name + " (" + std::to_string(w.job.uid) + ", \"" + w.job.schedule +
         "\", next " + text(w.next) + ", newest " + text(w.newest) + ") at " +
         format_duration(time_.now()) + ", entry " + std::to_string(last_index());
}

void Witness::read_entry(const Entry& entry) {
  if (!traced_.empty()) trace_entry(entry);
  edits_.clear();
  admitted_.clear();
  results_.clear();
  // First what was decided about due instants: a decision that stands behind an edit was refused.
  for (std::size_t i = 0; i < entry.commands.size(); ++i)
    read_command(entry.commands[i], entry.outcomes[i]);
  promises_.check_entry(entry, changes_);
  std::set<std::uint64_t> touched;
  for (const state::Change& change : changes_) {
    check_region(change);
    if (const auto* opened = std::get_if<state::AttemptOpened>(&change)) {
      if (groups_.insert(opened->group).second) admitted_[opened->job->uid] = opened->group;
      opened_.emplace(opened->job->uid, opened->group, opened->node, opened->attempt,
                      opened->fence);
    } else if (const auto* waiting = std::get_if<state::AttemptWaiting>(&change)) {
      if (groups_.insert(waiting->run->group()).second)
        admitted_[waiting->job->uid] = waiting->run->group();
    } else if (const auto* moved = std::get_if<state::AttemptMoved>(&change)) {
      on_move(*moved);
    } else if (const auto* left = std::get_if<state::DeletedRunChanged>(&change)) {
      // It is dispatched again without its job, and so without a fence.
      const store::DeletedRun& run = left->run;
      opened_.emplace(run.uid(), run.group(), run.node(), run.attempt(), 0);
    } else if (const auto* deleted = std::get_if<state::JobDeleted>(&change)) {
      jobs_.erase(deleted->uid);
    } else if (const auto* changed = std::get_if<state::JobChanged>(&change)) {
      touched.insert(changed->summary.uid);
      // A skipped child run has a ledger row too.
      const auto job = jobs_.find(changed->summary.uid);
      if (job != jobs_.end() && job->second.next.is_zero() && !changed->definition_changed)
        job->second.newest = std::max(job->second.newest, changed->summary.last_instant);
    } else if (std::holds_alternative<state::StateReplaced>(change)) {
      on_restore();
    }
  }
  for (const state::Change& change : changes_) {
    if (const auto* disabled = std::get_if<state::JobAutoDisabled>(&change))
      on_auto_disabled(*disabled);
  }
  for (const auto& [name, edits] : edits_) reload(name, edits);
  for (const std::uint64_t uid : touched) {
    check_open_runs(uid);
    if (entry.index % 16 == 0) check_counters(uid);
  }
  for (const auto& [uid, group] : admitted_) check_alone(uid, group);
}

// Reaching the failure limit is an edit like any other, so it must not lose a due time.
void Witness::on_auto_disabled(const state::JobAutoDisabled& disabled) {
  auto& edits = edits_[disabled.job_name];
  edits.insert(edits.begin(), Edit{results_[disabled.uid], Instant(), false, false, true});
}

void Witness::trace_entry(const Entry& entry) const {
  const auto named = [this](const auto& known) { return known.second.job.name == traced_; };
  const auto job = std::find_if(jobs_.begin(), jobs_.end(), named);
  trace_job(entry, time_.now(), traced_, job == jobs_.end() ? 0 : job->first);
}

void Witness::read_command(const raft::Command& command, const raft::Outcome& outcome) {
  // The same request again has the outcome of the first, unless that was refused.
  if (requests_.contains(command.request_id)) return;
  if (command.request_id != 0 && outcome.code == ErrorCode::Ok)
    requests_.insert(command.request_id);
  switch (static_cast<state::Kind>(command.kind)) {
    case state::Kind::Launch:
      on_launch(decode<store::LaunchCommand>(command.payload), outcome);
      break;
    case state::Kind::Miss: on_miss(decode<store::MissCommand>(command.payload), outcome); break;
    case state::Kind::SetJob:
      on_set_job(decode<store::SetJobCommand>(command.payload), outcome);
      break;
    case state::Kind::RestoreObjects:
      if (outcome.code == ErrorCode::Ok) on_restored_jobs(command.payload);
      break;
    case state::Kind::ToggleJob:
      on_toggle(decode<store::ToggleJobCommand>(command.payload), outcome);
      break;
    case state::Kind::Transaction: {
      // Those of the simulation have one step, whose outcome is that of the whole.
      const auto step = decode<store::TransactionCommand>(command.payload).steps(0);
      read_command({static_cast<std::uint16_t>(step.kind()),
                    static_cast<std::uint16_t>(step.version()), 0, step.payload()},
                   outcome);
      break;
    }
    case state::Kind::Done: {
      const auto done = decode<store::DoneCommand>(command.payload);
      results_.try_emplace(done.uid(), get_time(done.now()));
      break;
    }
    case state::Kind::EndWait: {
      const auto end = decode<store::EndWaitCommand>(command.payload);
      results_.try_emplace(end.uid(), get_time(end.now()));
      break;
    }
    case state::Kind::CancelRuns: {
      const auto cancel = decode<store::CancelRunsCommand>(command.payload);
      if (cancel.has_now()) results_.try_emplace(cancel.uid(), get_time(cancel.now()));
      break;
    }
    case state::Kind::SetNext:
      on_set_next(decode<store::SetNextCommand>(command.payload), outcome);
      break;
    default: break;
  }
}

// ---- Due instants

void Witness::on_launch(const store::LaunchCommand& command, const raft::Outcome& outcome) {
  if (outcome.code != ErrorCode::Ok) {
    refused(command.uid(), outcome);
    return;
  }
  const auto answer = decode<store::LaunchAnswer>(outcome.payload);
  if (answer.launched()) {
    ++launches_;
    admitted_[command.uid()] = command.group();
  } else {
    ++skips_;
    results_.try_emplace(command.uid(), get_time(command.now()));
  }
  const Instant instant = get_time(command.instant());
  advance(command.uid(), instant, instant, 1, false, get_time(command.next()));
}

void Witness::on_miss(const store::MissCommand& command, const raft::Outcome& outcome) {
  if (outcome.code != ErrorCode::Ok) {
    refused(command.uid(), outcome);
    return;
  }
  misses_ += command.count();
  const auto watched = jobs_.find(command.uid());
  if (watched != jobs_.end()) check_policy(watched->second, command);
  advance(command.uid(), get_time(command.first()), get_time(command.last()), command.count(),
          command.count_is_minimum(), get_time(command.next()));
}

void Witness::refused(std::uint64_t uid, const raft::Outcome& outcome) {
  ++refusals_;
  const auto watched = jobs_.find(uid);
  if (watched == jobs_.end()) return;
  if (++watched->second.refused > kRefusedInARow) {
    fail_simulation("launches are refused again and again (" + outcome.message +
                    "): " + say(watched->second));
  }
}

void Witness::advance(std::uint64_t uid, Instant first, Instant last, std::uint32_t count,
                      bool count_is_minimum, Instant next) {
  const auto found = jobs_.find(uid);
  if (found == jobs_.end())
    fail_simulation("an instant of job " + std::to_string(uid) + " was decided, which is unknown");
  Watched& w = found->second;
  w.refused = 0;
  if (!w.schedule) fail_simulation("a job without schedule has an instant: " + say(w));
  if (first != w.next)
    fail_simulation("the instant decided is " + text(first) + ", not the next one: " + say(w));
  if (first <= std::exchange(w.moved_newest, Instant()))
    fail_simulation("another jitter has brought back the time " + text(first) + ": " + say(w));
  std::uint32_t seen = 1;
  Instant t = first;
  for (; t < last && seen < 2'000'000; ++seen) t = behind(*w.schedule, t);
  if (t != last)
    fail_simulation("a range ends at " + text(last) + ", which is no activation: " + say(w));
  if (!count_is_minimum && seen != count) {
    fail_simulation("a range of " + std::to_string(seen) + " instants is counted as " +
                    std::to_string(count) + ": " + say(w));
  }
  w.newest = last;
  w.next = behind(*w.schedule, last);
  if (w.next != next)
    fail_simulation("the activation behind " + text(last) + " is not " + text(next) + ": " +
                    say(w));
  w.covers.push_back({first, last, count, count_is_minimum});
}

// Policies are read when an instant is planned, so an edit needs a while to take effect.
void Witness::check_policy(const Watched& w, const store::MissCommand& command) const {
  if (time_.now() - w.edited_at < seconds(30)) return;
  if (command.reason() == store::LedgerRow::PAUSED ||
      command.reason() == store::LedgerRow::RESTORED)
    return;                                                    // Promises checks these.
  if (command.reason() == store::LedgerRow::DEQUEUED) return;  // A user has canceled them.
  const Instant now = get_time(command.now());
  const Duration wait = promised_node_wait(w.job);
  const bool skips = wait > Duration(0) && w.job.missed().policy == model::MissedPolicy::Skip;
  Duration window = std::max(skips ? Duration(0) : w.job.missed().window, wait + kOnTime);
  if (w.schedule->kind() == cron::Schedule::Kind::After) window = w.schedule->grace();
  const bool is_outside = now - get_time(command.last()) > window;
  if (command.reason() == store::LedgerRow::OUTSIDE_WINDOW) {
    if (!is_outside) fail_simulation("an instant inside the window counts as outside: " + say(w));
  } else if (w.job.missed().policy == model::MissedPolicy::All) {
    fail_simulation("policy all left out an instant inside its window: " + say(w));
  } else if (w.job.missed_runs && w.job.missed().policy == model::MissedPolicy::Latest &&
             is_outside) {
    fail_simulation("an instant outside the window is not named so: " + say(w));
  }
}

// ---- Edits

void Witness::on_set_job(const store::SetJobCommand& command, const raft::Outcome& outcome) {
  if (outcome.code != ErrorCode::Ok) return;
  written_.insert(command.definition().displayname());
  edits_[command.definition().name()].push_back(
      {get_time(command.now()), get_time(command.next()), false, false});
}

void Witness::on_toggle(const store::ToggleJobCommand& command, const raft::Outcome& outcome) {
  if (outcome.code != ErrorCode::Ok) return;
  auto& edits = edits_[command.name()];
  edits.push_back({get_time(command.now()), get_time(command.next_if_enabled()), false, false});
  edits.push_back({get_time(command.now()), Instant(), false, false});
}

void Witness::on_set_next(const store::SetNextCommand& command, const raft::Outcome& outcome) {
  if (outcome.code != ErrorCode::Ok) return;
  const auto found = jobs_.find(command.uid());
  if (found == jobs_.end()) fail_simulation("SetNext reached an unknown job");
  edits_[found->second.job.name].push_back(
      {get_time(command.now()), get_time(command.next()), true, command.clock_went_back()});
}

void Witness::reload(const std::string& name, const std::vector<Edit>& edits) {
  auto job = must(state::find_job(reader(), name));
  if (!job) return;  // Deleted in the same entry.
  Watched& w = jobs_[job->uid];
  const bool is_new = w.job.uid == 0;
  const bool moved = is_new || w.job.schedule_revision != job->schedule_revision;
  w.moved_before_edit = w.moved_newest;
  const Instant newest = std::max(w.newest, job->last_instant);  // The edit can record misses.
  if (moved)
    w.moved_newest = move_with_jitter(w.job, *job, newest, w.moved_newest, edits.back().now);
  // The last one counts. If its time has been decided meanwhile, check_skip() judges the next.
  const Instant decided = std::max(job->last_instant, w.moved_newest);
  const bool is_refused = !job->next.is_zero() && job->next <= job->last_instant;
  const auto edit = std::find_if(edits.rbegin(), edits.rend(), [&](const Edit& e) {
    return e.next == job->next || (is_refused && !e.next.is_zero() && e.next <= decided);
  });
  if (moved || edits.back().is_set_next) {
    if (edit == edits.rend())
      fail_simulation("an edit leaves " + text(job->next) + " as the next activation: " + say(w));
    const bool is_skip = edit->is_set_next && !edit->clock_went_back;
    if (is_skip) {
      check_skip(w, edit->next);
    } else {
      // The first may have changed nothing, and the clock may have gone back before the others.
      const auto earliest = std::ranges::min(edits, {}, &Edit::now).now;
      if (!is_new) check_edit_lost_nothing(w, *job, earliest);
      if (!is_refused) check_first(w, *job, edit->now, job->next);
      for (const Edit& earlier : edits) {
        if (earlier.clock_went_back && w.newest - earlier.now > state::kClockBack)
          forget_future(&w, earlier.now);
      }
      if (!edit->is_automatic && w.newest - edit->now > state::kClockBack)
        forget_future(&w, edit->now);
    }
    w.next = job->next;
    w.newest = job->last_instant;
    w.refused = 0;
    w.schedule.reset();
    if (auto schedule = model::parse_schedule(*job, TimeZone::utc())) w.schedule = *schedule;
  } else if (job->next != w.next) {
    fail_simulation("an edit moved the next activation to " + text(job->next) + ": " + say(w));
  }
  w.edited_at = time_.now();
  w.job = std::move(*job);
}

// Nothing is decided twice: what comes is the first activation behind the newest outcome.
void Witness::check_skip(const Watched& before, Instant next) const {
  Instant t = before.next;
  while (!t.is_zero() && t <= before.decided()) t = behind(*before.schedule, t);
  if (t != next)
    fail_simulation("the skip to " + text(next) + " leaves out " + text(t) + ": " + say(before));
}

// The clock was wrong; what it recorded is void from `now` on.
void Witness::forget_future(Watched* w, Instant now) {
  w->newest = std::min(w->newest, now);
  w->moved_newest = Instant();
  while (!w->covers.empty() && w->covers.back().last > now) {
    if (w->covers.back().first <= now) {
      w->covers.back().last = now;
      return;
    }
    w->covers.pop_back();
  }
}

// Whether the job has no due time without an outcome.
bool Witness::is_up_to_date(const Watched& before, Instant now) {
  const Instant after = before.newest <= now ? std::max(now, before.moved_before_edit) : now;
  return before.schedule && before.next == before.schedule->next_after(after);
}

// The first activation of a new or edited job, from the definition alone.
void Witness::check_first(const Watched& before, const model::Job& job, Instant now,
                          Instant next) const {
  const auto schedule = model::parse_schedule(job, TimeZone::utc());
  bool right = true;
  if (job.disabled || job.is_child() || !schedule) {
    right = next.is_zero();
  } else {
    const Instant from =
        std::max(now, job.starts_at.is_zero() ? now : job.starts_at - nanoseconds(1));
    switch (schedule->kind()) {
      case cron::Schedule::Kind::Manually: right = next.is_zero(); break;
      case cron::Schedule::Kind::At:
        right = is_first_time_of_timer(job, schedule->instant(), now, next);
        break;
      case cron::Schedule::Kind::After:
        right = next.is_zero() || next == schedule->instant();
        break;
      case cron::Schedule::Kind::Every:
        right = next > from && next - from <= schedule->interval() + seconds(1);
        break;
      case cron::Schedule::Kind::Fields:
        // With another jitter it is still the same one, unless the leader had read the job before
        // it went on.
        right = next == schedule->next_after(std::max(from, before.moved_newest)) ||
                (is_up_to_date(before, now) &&
                 is_moved_by_jitter(before.job, job, before.next, next));
        break;
    }
  }
  if (!right)
    fail_simulation("after an edit at " + text(now) + " to \"" + job.schedule +
                    "\" the next activation is " + text(next) + ": " + say(before));
}

// What was due before the edit has its outcome in the ledger, or is still to come.
void Witness::check_edit_lost_nothing(const Watched& before, const model::Job& job, Instant now) {
  if (before.next.is_zero() || !before.schedule) return;
  for (Instant t = before.next; !t.is_zero() && t <= now; t = behind(*before.schedule, t)) {
    if (t <= before.newest || is_postponed(before.job, job, t)) continue;
    if (!must(state::find_outcome(reader(), before.job.uid, t)))
      fail_simulation("an edit at " + text(now) + " lost the instant " + text(t) + ": " +
                      say(before));
  }
}

// ---- State

void Witness::on_dispatch(const state::AttemptOpened& a) const {
  if (predicts_ && opened_.count({a.job->uid, a.group, a.node, a.attempt, a.fence}) == 0) {
    fail_simulation("a run of " + a.job->name + " was dispatched that is not committed");
  }
}

void Witness::on_move(const state::AttemptMoved& moved) {
  ++moves_;
  const Attempt behind{moved.uid, moved.group, moved.node, moved.attempt, UINT64_MAX};
  on_used(*std::prev(opened_.upper_bound(behind)));
}

void Witness::on_used(const Attempt& attempt) {
  if (used_.insert(attempt).second) return;
  fail_simulation("run " + std::to_string(std::get<1>(attempt)) + " happens twice: on " +
                  std::get<2>(attempt) + ", and where it was moved to");
}

void Witness::check_open_runs(std::uint64_t uid) const {
  const auto bytes = must(reader().get(keys::state(uid)));
  if (!bytes) return;
  const auto state = decode<store::JobState>(*bytes);
  const std::uint32_t open = count_rows(reader(), keys::groups_of(uid));
  if (state.open_groups() != open) {
    fail_simulation("job " + state.name() + " counts " + std::to_string(state.open_groups()) +
                    " runs, it has " + std::to_string(open));
  }
}

// A run that has just begun has beside it none that its job keeps out, but for those
// that people start.
void Witness::check_alone(std::uint64_t uid, std::int64_t group) const {
  const auto watched = jobs_.find(uid);
  if (watched == jobs_.end()) return;
  const model::Job& job = watched->second.job;
  const bool is_exclusive = job.concurrency == "forbid" || job.concurrency == "queue";
  const auto row = must(reader().get(keys::group(uid, group)));
  if (!is_exclusive || !row || edits_.count(job.name) != 0) return;
  if (decode<store::OpenGroup>(*row).kind() == store::OpenGroup::MANUAL) return;
  const std::set<std::string> nodes = open_nodes(decode<store::OpenGroup>(*row));
  for (const auto& [other_uid, other] : jobs_) {
    const bool shares_key =
        !job.concurrency_key.empty() && other.job.concurrency_key == job.concurrency_key;
    if ((other_uid != uid && !shares_key) || edits_.count(other.job.name) != 0) continue;
    const bool by_node = job.concurrency_scope == "node" && other.job.concurrency_scope == "node";
    const std::string rows = keys::groups_of(other_uid);
    const auto scanned =
        reader().scan(rows, keys::end_of(rows), [&](std::string_view, std::string_view value) {
          const auto run = decode<store::OpenGroup>(std::string(value));
          const bool is_itself = other_uid == uid && run.group() == group;
          if (is_itself || run.kind() == store::OpenGroup::MANUAL) return true;
          const std::set<std::string> theirs = open_nodes(run);
          const bool meet = std::any_of(theirs.begin(), theirs.end(), [&nodes](const auto& node) {
            return nodes.count(node) != 0;
          });
          if (!by_node || meet)
            fail_simulation("two runs at once that exclude each other: " + say(watched->second) +
                            " and " + say(other));
          return true;
        });
    if (!scanned) fail_simulation("the witness cannot scan");
  }
}

void Witness::check_counters(std::uint64_t uid) const {
  const auto bytes = must(reader().get(keys::state(uid)));
  if (!bytes) return;
  const auto state = decode<store::JobState>(*bytes);
  const std::uint32_t executions = count_rows(reader(), keys::executions_of(uid));
  const std::uint32_t ledger = count_rows(reader(), keys::ledger_of(uid));
  if (state.execution_count() != executions || state.ledger_rows() != ledger) {
    fail_simulation("job " + state.name() + " counts " + std::to_string(state.execution_count()) +
                    " executions and " + std::to_string(state.ledger_rows()) +
                    " ledger rows, it has " + std::to_string(executions) + " and " +
                    std::to_string(ledger) + ", entry " + std::to_string(last_index()));
  }
  const std::string rows = keys::executions_of(uid);
  const auto scanned =
      reader().scan(rows, keys::end_of(rows), [&](std::string_view, std::string_view value) {
        if (decode<store::Execution>(std::string(value)).group() < state.oldest_group()) {
          fail_simulation("job " + state.name() + " has an execution older than its oldest group");
        }
        return false;
      });
  if (!scanned) fail_simulation("the witness cannot scan");
}

std::vector<std::string> Witness::job_names() const {
  std::vector<std::string> names;
  for (const auto& [uid, w] : jobs_) names.push_back(w.job.name);
  return names;
}

// ---- At the end

void Witness::check_nothing_overdue(Instant now, Duration tolerance) const {
  for (const auto& [uid, w] : jobs_) {
    // Its replays go one behind the other, each as long as it takes.
    const bool may_replay = w.job.missed().policy == model::MissedPolicy::All &&
                            (w.job.concurrency == "forbid" || w.job.concurrency == "queue" ||
                             w.job.max_active_runs > 0);
    if (!may_replay && !w.next.is_zero() &&
        now - w.next >
            tolerance + (can_find_node(w.job) ? Duration(0) : promised_node_wait(w.job))) {
      fail_simulation("an instant has no outcome at " + text(now) + ": " + say(w));
    }
  }
}

void Witness::check_nothing_open() const {
  const auto work = must(state::list_open_work(reader()));
  for (const store::OpenGroup& group : work.groups) {
    fail_simulation("a run stays open for ever: " + group.ShortDebugString());
  }
  for (const store::DeletedRun& run : work.deleted_runs.list()) {
    fail_simulation("the run of a deleted job never ends: " + run.ShortDebugString());
  }
  for (const store::FollowUp& follow_up : work.follow_ups) {
    fail_simulation("children are never started: " + follow_up.ShortDebugString());
  }
  const auto scanned =
      reader().scan("s/", keys::end_of("s/"), [](std::string_view, std::string_view value) {
        const auto state = decode<store::JobState>(std::string(value));
        if (state.is_queued() || state.waiting_times() > 0)
          fail_simulation("a run waits for ever: " + state.ShortDebugString());
        return true;
      });
  if (!scanned) fail_simulation("the witness cannot scan");
}

void Witness::check_ledgers() const {
  for (const auto& [uid, w] : jobs_) {
    check_counters(uid);
    check_ledger(w);
  }
}

void Witness::check_ledger(const Watched& w) const {
  const auto page = must(state::list_ledger(reader(), w.job.uid, 0, UINT64_MAX));
  if (page.rows.empty()) return;
  for (std::size_t i = 0; i + 1 < page.rows.size(); ++i) {
    if (get_time(page.rows[i].first()) <= get_time(page.rows[i + 1].last())) {
      fail_simulation("two ledger rows overlap at " + text(get_time(page.rows[i].first())) + ": " +
                      say(w));
    }
  }
  const Instant oldest = get_time(page.rows.back().first());
  for (const Cover& cover : w.covers) {
    if (cover.last < oldest) continue;
    for (const Instant t : {cover.first, cover.last}) {
      if (t < oldest) continue;
      if (!must(state::find_outcome(reader(), w.job.uid, t))) {
        fail_simulation("the ledger does not tell of " + text(t) + ": " + say(w));
      }
    }
  }
}

void Witness::check_replica(const std::string& name, const store::MemoryStore& store) const {
  if (store.rows() == store_.rows()) return;
  for (const auto& [key, value] : store_.rows()) {
    const auto other = store.rows().find(key);
    if (other == store.rows().end() || other->second != value)
      fail_simulation(name + " differs in row " + key);
  }
  fail_simulation(name + " has rows too many");
}

void Witness::check_replay() const {
  store::MemoryStore again;
  const auto opened = open_store(again);
  auto machine = must(state::Machine::open(*opened, [](state::Changes, std::uint64_t) {}));
  for (const Entry& entry : entries_) {
    if (!same_outcomes(must(machine->apply(entry.index, views_of(entry))), entry.outcomes)) {
      fail_simulation("entry " + std::to_string(entry.index) +
                      " has another outcome when replayed");
    }
    machine->publish();
  }
  check_replica("the replay", again);
}

}  // namespace dkron::sim
