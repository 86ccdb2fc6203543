#include "owed/workload.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/state/backfill/backfill_rows.h"
#include "core/state/owed/owed_rows.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "lib/base/log.h"
#include "report.h"
#include "sim_time.h"

namespace dkron::sim {
namespace {

constexpr Duration kLongestNormalRun = seconds(10);
// Results reach a leader within this time, and whatever can start has started.
constexpr Duration kRestAfter = seconds(40);

Instant latest_time_of(const JobFamily& family, Instant now) {
  return now - (now - Instant::from_unix(0)) % family.period;
}

bool entry_lists(const state::OwedEntry& entry, Instant time) {
  const std::int64_t at = time.unix_nanos();
  return entry.first() <= at && at <= entry.last() &&
         (entry.interval_ns() == 0 || (at - entry.first()) % entry.interval_ns() == 0);
}

}  // namespace

OwedWorkload::OwedWorkload(NightCluster& cluster, Random& random)
    : cluster_(cluster), random_(random), families_(draw_job_families(random)) {
  cluster_.on_start = std::bind_front(&OwedWorkload::start, this);
  cluster_.on_end = std::bind_front(&OwedWorkload::end, this);
  for (const JobFamily& family : families_) {
    lives_[family.root().name] = {latest_time_of(family, cluster_.now()) + family.period};
    note_wait(family);
    for (const model::Job& job : family.jobs) {
      family_of_[job.name] = &family;
      cluster_.save(job);
    }
  }
}

void OwedWorkload::expect_from(const JobFamily& family, Instant first) {
  lives_.at(family.root().name).first = first;
  note_wait(family);
}

NightCluster::Process OwedWorkload::start(const state::AttemptOpened& attempt) {
  const model::Job& job = *attempt.job;
  const JobFamily& family = *family_of_.at(job.name);
  expect(!job.is_child() || attempt.pipeline, job.name, {}, "a step runs outside of its pipeline");
  const Instant time = job.is_child() ? attempt.pipeline->scheduled_at : attempt.scheduled_at;
  NightCluster::Process process = draw_process(family, job);
  // Like a node, it collects values only if it is asked to.
  if (attempt.pipeline && attempt.pipeline->has_children)
    process.values[job.name + "_run"] = fmt::format("{}.{}", attempt.group, attempt.attempt);
  const Running running{&family,
                        job.name,
                        time,
                        process.length <= kLongestNormalRun && attempt.attempt == 1,
                        process.loss != NightCluster::Loss::None,
                        cluster_.now(),
                        job.pool.empty() && job.retries == 0};
  log::info("sim: A process starts", {{"job", job.name},
                                      {"for", format_rfc3339(time)},
                                      {"at", format_rfc3339(cluster_.now())},
                                      {"length", format_duration(process.length)},
                                      {"succeeds", process.succeeds},
                                      {"is_lost", running.is_lost}});
  check_start(attempt, running);
  running_[attempt.group] = running;
  return process;
}

NightCluster::Process OwedWorkload::draw_process(const JobFamily& family, const model::Job& job) {
  NightCluster::Process process{any_duration(random_, seconds(1), kLongestNormalRun)};
  if (!has_faults_) return process;
  process.succeeds = !happens(random_, 70) && cluster_.now() >= broken_until_[job.name];
  if (job.name == kPollerJob) return process;
  if (happens(random_, 8)) {
    // Only a run that costs later times is promised to be named by the advice.
    const bool blocks =
        family.root().max_active_runs == 1 || (!job.is_child() && job.concurrency == "forbid");
    const bool has_history = !lives_.at(family.root().name).done.empty();
    return {blocks && has_history ? hours(1'000) : minutes(2 + random_.below(20)), false};
  }
  // The retry of a lost attempt may repeat its work.
  if (job.retries == 0 && happens(random_, 20)) {
    const bool is_final = happens(random_, 500);
    process.loss = is_final ? NightCluster::Loss::Final : NightCluster::Loss::UntilEnd;
    process.succeeds &= !is_final;
  }
  return process;
}

void OwedWorkload::check_start(const state::AttemptOpened& attempt, const Running& process) const {
  const JobFamily& family = *process.family;
  const std::string& job = process.job;
  const Instant time = process.time;
  expect(time >= first_time(family) && time <= cluster_.now() &&
             time == latest_time_of(family, time) &&
             (!attempt.pipeline || attempt.pipeline->scheduled_at == time),
         job, time, "a process does not get a scheduled time");
  if (attempt.job->on_parent == "finally") return;
  expect(!successes_.contains({job, time}), job, time, "a success is repeated");
  for (const auto& [group, other] : running_)
    expect(other.job != job || other.time != time, job, time, "a time runs twice at once");
  model::Values values;
  add_values_above(*attempt.job, process, &values);
  expect(!attempt.pipeline || attempt.pipeline->values == values, job, time,
         "a step does not get the values of its own time");
}

void OwedWorkload::add_values_above(const model::Job& job, const Running& process,
                                    model::Values* values) const {
  for (const std::string& parent : job.parents) {
    const auto success = successes_.find({parent, process.time});
    expect(success != successes_.end() && !success->second.empty(), process.job, process.time,
           "a step starts without the success and the values of " + parent);
    values->insert(success->second.begin(), success->second.end());
    add_values_above(*std::ranges::find(process.family->jobs, parent, &model::Job::name), process,
                     values);
  }
}

void OwedWorkload::end(const model::Execution& result) {
  const Running process = running_.extract(result.group).mapped();
  Life& life = lives_.at(process.family->root().name);
  note_wait(*process.family);
  if (process.is_lost) life.lost_ended_at = cluster_.now();
  if (result.success) {
    successes_[{process.job, process.time}] = result.values;
  } else {
    ++failures_;
  }
  const auto has_succeeded = [&](const model::Job& job) {
    return successes_.contains({job.name, process.time});
  };
  if (std::ranges::all_of(process.family->jobs, has_succeeded)) life.done.insert(process.time);
}

bool OwedWorkload::has_unreported_work(const JobFamily& family) const {
  const Instant since =
      std::max(lives_.at(family.root().name).lost_ended_at, cluster_.elected_at());
  return cluster_.now() - since < kRestAfter ||
         std::ranges::any_of(
             running_,
             [&](const auto& one) { return one.second.family == &family && one.second.is_lost; });
}

bool OwedWorkload::is_working_normally(std::int64_t run) const {
  return running_.contains(run) && running_.at(run).is_normal;
}

bool OwedWorkload::is_at_rest(const JobFamily& family) const {
  const Instant since = std::max({active_at_.at(family.lane()), cluster_.elected_at(),
                                  latest_time_of(family, cluster_.now())});
  return cluster_.now() - since > kRestAfter + family.root().max_wait &&
         std::ranges::none_of(running_, [&family](const auto& one) {
           return one.second.family->lane() == family.lane();
         });
}

// The successes of a plain job are so short that any run of two minutes hangs.
void OwedWorkload::check_skipped_time(const JobFamily& family) const {
  const std::string& name = family.root().name;
  const Instant latest = latest_time_of(family, cluster_.now());
  const bool is_behind_hung_run = std::ranges::any_of(running_, [&](const auto& one) {
    const Running& process = one.second;
    return process.family->lane() == family.lane() && process.job == process.family->root().name &&
           process.is_plain && !process.is_lost && process.started_at < latest &&
           cluster_.now() - process.started_at > minutes(2);
  });
  if (!is_behind_hung_run || cluster_.now() - cluster_.elected_at() < kRestAfter) return;
  const auto job = must(state::find_job_rows(cluster_.reader(), name));
  const auto outcome = must(state::find_outcome(cluster_.reader(), job->state.uid(), latest));
  if (!outcome || outcome->reason() != store::LedgerRow::CONCURRENCY) return;
  expect(job->state.has_owed(), name, latest, "a time behind a hung run is not listed");
}

void OwedWorkload::check_list(const JobFamily& family) {
  if (!family.owes_each_time()) check_skipped_time(family);
  if (!is_at_rest(family)) return;
  const std::string& name = family.root().name;
  const Life& life = lives_.at(name);
  const auto job = must(state::find_job_rows(cluster_.reader(), name));
  const auto entries = must(state::list_messages<state::OwedEntry>(
      cluster_.reader(), state::owed_rows_of(job->state.uid())));
  const Instant latest = latest_time_of(family, cluster_.now());
  if (name == kPollerJob && latest >= life.first) {
    // A resume that skips times does not make them owed.
    const bool has_failed = job->state.status() == "failed";
    expect(life.done.contains(latest) ? entries.empty() : !has_failed || entries.size() == 1, name,
           latest, "the list does not follow the latest time");
  }
  if (!family.owes_each_time()) return;
  ++checks_;
  for (Instant time = life.first; time <= latest; time = time + family.period) {
    const auto entry =
        std::ranges::find_if(entries, [time](const auto& one) { return entry_lists(one, time); });
    if (entry == entries.end()) {
      if (life.done.contains(time)) continue;
      // A backfill can wait long for a gap between regular runs.
      expect(must(state::is_pending_in_backfill(cluster_.reader(), job->state.uid(), time)), name,
             time, "an undone time is not listed");
    } else if (family.jobs.back().on_parent != "finally") {  // Its second run may have failed.
      expect(!life.done.contains(time), name, time, "a time that has succeeded is listed");
    }
  }
}

void OwedWorkload::check_all_done(Instant until) const {
  for (const JobFamily& family : families_) {
    const Life& life = lives_.at(family.root().name);
    for (Instant time = life.first; family.owes_each_time() && time <= until;
         time = time + family.period)
      expect(life.done.contains(time), family.root().name, time, "a time is never finished");
  }
}

void OwedWorkload::expect(bool holds, const std::string& job, Instant time,
                          const std::string& fault) const {
  if (holds) return;
  std::string text = fmt::format("{}: {} for {}, at {}", fault, job, format_rfc3339(time),
                                 format_rfc3339(cluster_.now()));
  for (const model::Job& member : family_of_.at(job)->jobs) {
    const auto rows = must(state::find_job_rows(cluster_.reader(), member.name));
    text += "\n" + rows->definition.ShortDebugString() + "\n  " + rows->state.ShortDebugString();
  }
  fail_simulation(text);
}

std::string OwedWorkload::summary() const {
  return fmt::format("{} successes, {} failures, {} checks of a list", successes_.size(), failures_,
                     checks_);
}

}  // namespace dkron::sim
