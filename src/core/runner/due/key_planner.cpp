#include "core/runner/due/key_planner.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "lib/base/assert.h"
#include "lib/base/log.h"

namespace dkron::runner {

KeyPlanner::KeyPlanner(const Services& services, Term& term, Callbacks callbacks)
    : services_(services), term_(term), callbacks_(std::move(callbacks)) {}

void KeyPlanner::add_job(const std::string& key, std::uint64_t uid) {
  enlist(key).jobs.insert(uid);
}

void KeyPlanner::add_turn(const std::string& key, Turn turn) {
  if (!term_.is_active()) return turn.on_turn(false, [] {});
  enlist(key).turns.push_back(std::move(turn));
  begin_rounds();
}

KeyPlanner::Key& KeyPlanner::enlist(const std::string& name) {
  DK_ASSERT(!name.empty() && term_.is_active());
  const auto [key, is_new] = keys_.try_emplace(name);
  if (is_new) ready_.push_back(name);
  return key->second;
}

void KeyPlanner::forget(std::uint64_t uid) {
  if (is_reading()) edited_[uid] = ++edits_;
}

void KeyPlanner::clear() {
  DK_ASSERT(!term_.is_active());
  keys_.clear();
  ready_.clear();
  edited_.clear();
  reads_ = 0;
}

// A turn that comes during the read waits for the next round, which sees the key as it is then.
void KeyPlanner::begin_rounds() {
  if (ready_.empty()) return;
  std::vector<Round> rounds;
  for (const std::string& name : ready_) {
    Key& key = keys_.at(name);
    DK_ASSERT(!key.is_in_round);
    key.is_in_round = true;
    rounds.push_back({name, std::exchange(key.turns, {})});
  }
  const auto read = [names = std::exchange(ready_, {}), reader = PlanReader(services_),
                     &index = services_.index] {
    Read all;
    for (const std::string& name : names) all.push_back(reader.read_key(name, index));
    return all;
  };
  ++reads_;
  const auto then = [this, rounds, edits = edits_](const Read& all) {
    on_read(rounds, all, edits);
  };
  if (!term_.read(read, then))
    then(Read(rounds.size(), fail(ErrorCode::Overloaded, "all worker threads are busy")));
}

void KeyPlanner::on_read(std::vector<Round> rounds, const Read& read, std::uint64_t edits) {
  DK_ASSERT(is_reading() && read.size() == rounds.size());
  const Instant now = services_.clock.wall();
  std::vector<std::pair<LaunchBatch, std::vector<Round>>> proposals(1);
  std::vector<Round> unread;
  for (std::size_t i = 0; i < rounds.size(); ++i) {
    Round& round = rounds[i];
    Key& key = keys_.at(round.key);
    if (!read[i]) {
      if (read[i].error().code != ErrorCode::Overloaded)
        log::error("scheduler: Cannot read the jobs of a concurrency key",
                   {{"key", round.key}, {"error", read[i].error()}});
      for (const std::uint64_t uid : std::exchange(key.jobs, {})) callbacks_.leave_out(uid);
      unread.push_back(std::move(round));
    } else if (!is_current(*read[i], edits, now)) {
      key.turns.insert(key.turns.begin(), round.turns.begin(), round.turns.end());
      key.is_in_round = false;
      ready_.push_back(round.key);
    } else {
      if (proposals.back().first.commands.size() >= kBatchCommands) proposals.emplace_back();
      plan(*read[i], now, &round, &proposals.back().first);
      proposals.back().second.push_back(std::move(round));
    }
  }
  if (--reads_ == 0) edited_.clear();
  for (auto& [batch, its_rounds] : proposals) propose(std::move(batch), std::move(its_rounds));
  for (Round& round : unread) give_turns(std::move(round), false);
  begin_rounds();
}

// Whether the read has all jobs that are due now, as they are defined now.
bool KeyPlanner::is_current(const KeyJobs& jobs, std::uint64_t edits, Instant now) const {
  const auto was_edited = [&](const Planned& planned) {
    const auto edit = edited_.find(planned.job->uid);
    return edit != edited_.end() && edit->second > edits;
  };
  const auto has_come_due = [&](std::uint64_t uid) {
    state::JobSummary job;
    return services_.index.find(uid, &job) && is_due(job, now);
  };
  return std::ranges::none_of(jobs.due, was_edited) &&
         std::ranges::none_of(jobs.not_due, has_come_due);
}

void KeyPlanner::plan(const KeyJobs& jobs, Instant now, Round* round, LaunchBatch* batch) {
  struct DueJob {
    state::JobSummary summary;
    const Planned* planned = nullptr;
    DuePlan plan;
  };
  std::set<std::uint64_t> left_out = std::exchange(keys_.at(round->key).jobs, {});
  std::vector<DueJob> due;
  for (const Planned& planned : jobs.due) {
    state::JobSummary job;
    if (!services_.index.find(planned.job->uid, &job) || !is_due(job, now)) continue;
    left_out.erase(job.uid);
    due.push_back({job, &planned, callbacks_.plan(job, planned, now)});
  }
  for (const std::uint64_t uid : left_out) callbacks_.leave_out(uid);
  std::ranges::sort(due, {},
                    [](const DueJob& job) { return std::pair(job.plan.time, job.summary.uid); });

  round->late_runs = jobs.late_runs;
  std::optional<Instant> kept_place;
  for (const DueJob& job : due) {
    const Instant time = job.plan.time;
    const bool is_behind = kept_place && *kept_place < time;
    const auto wait = callbacks_.add(job.summary, *job.planned, job.plan, is_behind, now, batch);
    if (time.is_zero() || time > now || (wait && !wait->is_leaders_delay)) continue;
    if (!round->first_time) round->first_time = time;
    // Without a launch, the job's earlier times are recorded first, and the next round has it.
    if ((wait || !job.plan.has_launch()) && !kept_place) kept_place = time;
  }
}

void KeyPlanner::propose(LaunchBatch batch, std::vector<Round> rounds) {
  const auto then = [this, rounds = std::move(rounds)](bool is_committed) {
    for (const Round& round : rounds) give_turns(round, is_committed);
    begin_rounds();
  };
  if (batch.commands.empty()) return then(true);
  callbacks_.propose(std::move(batch), then);
}

// Turns go last. A newer launch has then been queued behind them, and cannot take the key from an
// older time that waits for a turn which is about to be skipped.
void KeyPlanner::give_turns(Round round, bool is_committed) {
  if (!term_.is_active()) return;
  if (round.turns.empty()) return end_round(round.key);
  const auto unanswered = std::make_shared<std::size_t>(round.turns.size());
  const Task done = term_.guard([this, unanswered, key = round.key] {
    DK_ASSERT(*unanswered > 0);
    if (--*unanswered > 0) return;
    end_round(key);
    begin_rounds();
  });
  std::ranges::stable_sort(round.turns, {}, &Turn::time);
  for (const Turn& turn : round.turns) turn.on_turn(is_committed && round.is_next(turn), done);
}

bool KeyPlanner::Round::is_next(const Turn& turn) const {
  const auto is_older = [&turn](const auto& run) {
    return run.first != turn.uid && run.second < turn.time;
  };
  return turn.time <= first_time.value_or(turn.time) &&
         !(turn.cannot_queue && std::ranges::any_of(late_runs, is_older));
}

void KeyPlanner::end_round(const std::string& name) {
  const auto key = keys_.find(name);
  DK_ASSERT(key != keys_.end() && key->second.is_in_round);
  if (key->second.jobs.empty() && key->second.turns.empty()) {
    keys_.erase(key);
    return;
  }
  key->second.is_in_round = false;
  ready_.push_back(name);
}

}  // namespace dkron::runner
