#include "core/runner/planned_jobs.h"

#include <algorithm>
#include <utility>

#include "core/runner/catch_up.h"
#include "core/scheduler/plan.h"
#include "core/state/calendars/calendars.h"
#include "core/state/commands.h"
#include "core/state/definitions/job_versions.h"
#include "core/state/start/doubt.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/log.h"
#include "lib/base/try.h"

namespace dkron::runner {
namespace {

// No clock change is larger.
constexpr Duration kLargestClockChange = hours(3);

// Only those about its rivals: the launch is proposed whatever else is in its way, and the rule
// records that.
std::shared_ptr<const state::StartFacts> read_rival_facts(const store::Reader& reader,
                                                          std::uint64_t uid) {
  const auto read = [&]() -> Result<state::StartFacts> {
    DK_ASSIGN(const auto job, state::find_job_rows(reader, uid));
    if (!job) return state::StartFacts();
    DK_ASSIGN(auto rivals, state::read_rivals(reader, job->definition, job->state));
    const state::JobFacts all = state::facts_of(job->definition, job->state);
    return state::StartFacts{.job = {.concurrency = all.concurrency,
                                     .has_queued_run = all.has_queued_run,
                                     .is_at_active_limit = all.is_at_active_limit,
                                     .has_active_backfill = all.has_active_backfill},
                             .rivals = std::move(rivals)};
  };
  // If the read fails, the rule still decides.
  return std::make_shared<const state::StartFacts>(read().value_or(state::StartFacts()));
}

Result<void> add_late_runs(const store::Reader& reader, const store::KeyedJobs& members,
                           KeyJobs* jobs) {
  const auto add = [jobs](std::string_view, const store::OpenGroup& run) {
    if (run.kind() == store::OpenGroup::LATE)
      jobs->late_runs.emplace_back(run.uid(), model::get_time(run.scheduled_at()));
    return true;
  };
  for (const std::uint64_t uid : members.uids())
    DK_TRY(state::scan_prefix<store::OpenGroup>(reader, store::keys::groups_of(uid), add));
  return {};
}

Result<Instant> read_decided_until(const store::Reader& reader, const state::JobSummary& job) {
  if (job.next > job.last_instant) return Instant();
  DK_ASSIGN(const auto row,
            state::read_message<store::JobState>(reader, store::keys::state(job.uid)));
  return model::get_time(row.decided_until());
}

// It only spares a wait, so zero does no harm if the read fails.
Instant read_doubtful_until(const store::Reader& reader, const state::JobSummary& job,
                            Instant now) {
  if (now - job.next < seconds(1)) return {};
  const auto read = [&]() -> Result<Instant> {
    DK_ASSIGN(const auto lost, state::find_lost_history(reader, now));
    if (!lost || job.next > lost->until) return Instant();
    DK_ASSIGN(const auto definition,
              state::read_message<store::JobDefinition>(reader, store::keys::definition(job.name)));
    return state::find_doubt_end(reader, *lost, definition);
  };
  return read().value_or(Instant());
}

// Open days by which every time that could move to the day of `time` does so.
std::shared_ptr<const cron::Days> days_that_gather_on(Instant time,
                                                      const cron::Schedule& schedule) {
  const std::int32_t day = schedule.day_of(time);
  const std::int32_t later = day + 2 * cron::kMoveLimitDays;
  return std::make_shared<const cron::Days>(
      std::vector<cron::DayRange>{{day, day}, {later, later + 7}});
}

}  // namespace

// Without calendars, it is the same object that the launch rule and the node will use.
Result<std::shared_ptr<const model::Job>> PlanReader::find_job(
    const state::JobSummary& summary) const {
  DK_ASSIGN(const auto parsed,
            state::read_definition(reader_, summary.uid, summary.name, definitions_));
  if (parsed == nullptr || parsed->job.uid != summary.uid) return nullptr;
  if (parsed->job.only_on.empty() && parsed->job.not_on.empty())
    return std::shared_ptr<const model::Job>(parsed, &parsed->job);
  auto job = std::make_shared<model::Job>(parsed->job);
  DK_TRY(state::read_days(reader_, job.get()));
  return job;
}

Result<Instant> PlanReader::find_moving_edit(const model::Job& job, const cron::Schedule& schedule,
                                             Instant next) const {
  if (job.missed_runs || next.is_zero() || schedule.kind() != cron::Schedule::Kind::Fields ||
      now_ - next < model::MissedRuns::kDefaultWindow / 2)
    return Instant();
  DK_ASSIGN(const auto row,
            state::read_message<store::JobDefinition>(reader_, store::keys::definition(job.name)));
  if (model::get_time(row.changed_at()) <= next) return Instant();
  DK_ASSIGN(const auto versions, state::list_versions(reader_, job.name));
  const auto delay_of = [](const state::JobVersion& version) {
    return model::jitter_delay(version.job.name, version.job.jitter);
  };
  for (std::size_t i = 0; i + 1 < versions.size() && versions[i].changed_at > next; ++i) {
    const state::JobVersion& after = versions[i];
    const state::JobVersion& before = versions[i + 1];
    if (after.job.disabled != before.job.disabled) break;
    if (delay_of(after) < delay_of(before) && after.changed_at <= now_) return after.changed_at;
  }
  return Instant();
}

std::vector<Planned> PlanReader::read(const std::vector<state::JobSummary>& jobs) const {
  std::vector<Planned> loaded;
  loaded.reserve(jobs.size());
  for (const state::JobSummary& summary : jobs) {
    auto job = find_job(summary);
    if (!job) log::error("scheduler: Cannot read job", {{"error", job.error()}});
    if (!job || !*job) continue;
    auto schedule = model::parse_schedule(**job, zone_);
    const bool is_estimate = !schedule;
    if (!schedule) {
      log::error("scheduler: Cannot schedule job: invalid schedule",
                 {{"job", (*job)->name}, {"error", schedule.error()}});
      model::Job with_next = **job;
      with_next.next = summary.next;
      schedule = model::parse_or_estimate_schedule(with_next, zone_);
    }
    if (!schedule) continue;
    const auto decided_until = read_decided_until(reader_, summary);
    const auto moved_at = find_moving_edit(**job, *schedule, summary.next);
    if (!decided_until || !moved_at) {
      log::error("scheduler: Cannot read job",
                 {{"error", moved_at ? decided_until.error() : moved_at.error()}});
      continue;
    }
    loaded.push_back({*job, std::move(*schedule), needs::of_run(**job), is_estimate, nullptr,
                      *decided_until, *moved_at, read_doubtful_until(reader_, summary, now_)});
  }
  return loaded;
}

std::vector<Planned> PlanReader::read_with_facts(const std::vector<state::JobSummary>& jobs,
                                                 const std::set<std::uint64_t>& deferred) const {
  std::vector<Planned> loaded = read(jobs);
  for (Planned& planned : loaded) {
    if (!planned.job->concurrency_key.empty()) continue;  // read_key() follows.
    if (CatchUp::applies_to(*planned.job) || deferred.contains(planned.job->uid))
      planned.facts = read_rival_facts(reader_, planned.job->uid);
  }
  return loaded;
}

Result<KeyJobs> PlanReader::read_key(const std::string& key, const state::JobIndex& index) const {
  DK_ASSIGN(const auto members, state::read_keyed_jobs(reader_, key));
  KeyJobs jobs;
  std::vector<state::JobSummary> due;
  for (const std::uint64_t uid : members.uids()) {
    state::JobSummary job;
    if (index.find(uid, &job) && is_due(job, now_)) {
      due.push_back(std::move(job));
    } else {
      jobs.not_due.push_back(uid);
    }
  }
  jobs.due = read(due);
  // The facts of one job cost a read of all, and only a catch-up or a turn makes a launch wait.
  bool has_turn = false;
  for (int i = 0; i < members.uids_size() && !has_turn; ++i) {
    DK_ASSIGN(const auto turns, state::read_turns(reader_, members.uids(i)));
    has_turn = !turns.empty();
  }
  if (has_turn) DK_TRY(add_late_runs(reader_, members, &jobs));
  const auto no_conflicts = std::make_shared<const state::StartFacts>();
  for (Planned& planned : jobs.due) {
    const bool may_wait = has_turn || CatchUp::applies_to(*planned.job);
    planned.facts = may_wait ? read_rival_facts(reader_, planned.job->uid) : no_conflicts;
  }
  return jobs;
}

std::optional<Instant> corrected_next(const state::JobSummary& summary, const Planned& planned) {
  const cron::Schedule& schedule = planned.schedule;
  // An edit, or a small backward clock step, can leave a time that already has an outcome.
  if (summary.next <= summary.last_instant) {
    const Instant decided = std::max(summary.last_instant, planned.decided_until);
    return scheduler::following(schedule, scheduler::newest_due(schedule, summary.next, decided));
  }
  // A time that was estimated, or computed by other time zone rules, must not launch a run early.
  const auto includes_next = [&summary](const cron::Schedule& one) {
    return one.next_after(summary.next - nanoseconds(1)) == summary.next;
  };
  if (planned.is_estimate || schedule.zone().name() == "Local" ||
      schedule.kind() != cron::Schedule::Kind::Fields || includes_next(schedule))
    return std::nullopt;
  // A time that was due when its calendar changed still gets its run.
  model::Job on_any_day = *planned.job;
  on_any_day.days =
      on_any_day.moves_closed_times() ? days_that_gather_on(summary.next, schedule) : nullptr;
  const auto unrestricted = model::parse_schedule(on_any_day, schedule.zone());
  if (unrestricted && includes_next(*unrestricted)) return std::nullopt;
  const Instant right = nearest_activation(schedule, summary.next, summary.last_instant);
  if (!right.is_zero() && right < summary.next) return std::nullopt;
  return right;
}

Instant nearest_activation(const cron::Schedule& schedule, Instant stored, Instant last_instant) {
  const Instant later = schedule.next_after(stored - nanoseconds(1));
  const Instant first = schedule.next_after(std::max(last_instant, stored - kLargestClockChange));
  if (first.is_zero() || first >= stored) return later;
  const Instant earlier = scheduler::newest_due(schedule, first, stored);
  return later.is_zero() || stored - earlier < later - stored ? earlier : later;
}

raft::Command set_next_command(std::uint64_t uid, std::uint64_t schedule_revision, Instant next,
                               Instant now, bool clock_went_back) {
  store::SetNextCommand command;
  command.set_uid(uid);
  command.set_schedule_revision(schedule_revision);
  command.set_clock_went_back(clock_went_back);
  if (!next.is_zero()) model::set_time(command.mutable_next(), next);
  model::set_time(command.mutable_now(), now);
  return state::make_command(state::Kind::SetNext, command);
}

}  // namespace dkron::runner
