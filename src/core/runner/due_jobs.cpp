#include "core/runner/due_jobs.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "core/runner/node_waits.h"
#include "core/scheduler/plan.h"
#include "core/state/cluster/backlog.h"
#include "core/state/cluster/run_reports.h"
#include "core/state/cluster/scheduler_pause.h"
#include "core/state/index/due_index.h"
#include "core/state/machine.h"
#include "core/state/needs/judge.h"
#include "core/state/pipelines/trigger.h"
#include "core/state/runs/doubtful_attempts.h"
#include "core/state/runs/open_run.h"
#include "core/state/start/policy.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/try.h"

namespace dkron::runner {
namespace {

// The first scheduled time from `first` on that is later than `limit`; zero: none.
Instant first_after(const cron::Schedule& schedule, Instant first, Instant limit) {
  if (first.is_zero() || first > limit) return first;
  return scheduler::following(schedule, scheduler::newest_due(schedule, first, limit));
}

// The scheduled times from `first` up to `limit`.
scheduler::Step due_range(const cron::Schedule& schedule, Instant first, Instant limit) {
  return scheduler::missed_range(schedule, first, scheduler::newest_due(schedule, first, limit),
                                 scheduler::MissReason::Paused);
}

// The runs of a job that have been admitted for a scheduled time, and have yet to start.
using Admitted = std::vector<state::StartRequest>;

std::map<std::uint64_t, Admitted> list_admitted(const state::OpenWork& work, Instant now) {
  std::map<std::uint64_t, Admitted> jobs;
  for (const store::FollowUp& turn : work.follow_ups) {
    if (turn.has_queued_instant())
      jobs[turn.uid()].push_back(
          {state::RunKind::Queued, model::get_time(turn.queued_instant()), now});
  }
  for (const store::OpenGroup& run : work.groups) {
    const auto waiting =
        std::ranges::find(run.targets(), store::Target::WAITING, &store::Target::phase);
    if (state::is_scheduled(run) && state::is_unstarted(run) && waiting != run.targets().end() &&
        waiting->canceled_by().empty())
      jobs[run.uid()].push_back(state::slot_request(run, *waiting, now));
  }
  return jobs;
}

// The times that the missed-run policy launches, and that may then start.
std::vector<Instant> list_launches(const model::Job& job, const cron::Schedule& schedule,
                                   const state::StartFacts& facts, Instant first, Instant now) {
  if (first.is_zero() || first > now) return {};
  const model::MissedRuns missed = missed_runs_with_wait(job.missed(), job.node_wait());
  const scheduler::Step last =
      scheduler::plan({schedule, missed, first, now, job.expires_at}).back();
  if (!last.is_launch) return {};
  // With policy `all` the plan names only the oldest launch, and the later ones follow it.
  const Instant until = missed.policy == model::MissedPolicy::All ? now : last.first;
  std::vector<Instant> runs;
  Instant time = last.first;
  for (std::uint32_t count = 0; count < scheduler::kCountLimit && !time.is_zero() && time <= until;
       ++count, time = scheduler::following(schedule, time)) {
    if (state::may_start(facts, {state::RunKind::Scheduled, time, now}).starts())
      runs.push_back(time);
  }
  return runs;
}

// `barred_until`: scheduled times up to here get an outcome, but never a run.
DueJob assess_job(const model::Job& job, const cron::Schedule& schedule,
                  const state::StartFacts& facts, Instant barred_until, Instant now,
                  std::vector<Instant>* launches) {
  DueJob due{.name = job.name, .first_due = first_after(schedule, job.next, job.last_instant)};
  due.is_one_off =
      schedule.kind() == cron::Schedule::Kind::At || schedule.kind() == cron::Schedule::Kind::After;
  if (due.first_due.is_zero() || due.first_due > now) return due;
  const scheduler::Step range = due_range(schedule, due.first_due, now);
  due.due_count = range.count;
  due.count_is_minimum = range.count_is_minimum;
  const Instant first = first_after(schedule, due.first_due, barred_until);
  *launches = list_launches(job, schedule, facts, first, now);
  due.runs = static_cast<std::uint32_t>(launches->size());
  return due;
}

void add_admitted(const Admitted& runs, const state::StartFacts& facts, DueJob* due) {
  for (const state::StartRequest& run : runs) {
    due->first_due = due->due_count++ == 0 ? run.time : std::min(due->first_due, run.time);
    if (state::may_start(facts, run).starts()) ++due->runs;
  }
}

// Adds the times that wait for the job's needs, and names a job that one of its runs waits for.
Result<void> add_due_needs(const store::Reader& reader, const state::FoundJob& job,
                           const state::StartFacts& facts, const std::vector<Instant>& launches,
                           const TimeZone& zone, Instant now, DueJob* due) {
  DK_ASSIGN(const auto times, state::list_waiting_times(reader, job.state.uid()));
  for (const store::WaitingTime& waiting : times) {
    state::StartRequest request{state::RunKind::Queued, model::get_time(waiting.time()), now};
    DK_ASSIGN(const auto needs,
              state::preview_needs(reader, job.definition, request.time, zone, now));
    // An unfinished run still gets NeedsWatch::kResultGrace.
    request.needs = state::may_still_succeed(needs.unmet) ? state::NeedsState::Unmet : needs.state;
    request.has_awaited_needs = true;
    add_admitted({request}, facts, due);
    if (state::may_start(facts, request).reason != store::LedgerRow::AWAITING_NEEDS) continue;
    ++due->runs;
    due->needs = needs.unmet.need().job();
  }
  // The newest times are the likeliest to wait.
  const auto end =
      launches.rbegin() + std::min<std::ptrdiff_t>(std::ssize(launches), state::kWaitingTimesLimit);
  for (auto time = launches.rbegin(); time != end && due->needs.empty(); ++time) {
    DK_ASSIGN(const auto needs, state::preview_needs(reader, job.definition, *time, zone, now));
    due->needs = needs.unmet.need().job();
  }
  return {};
}

// The jobs that have a run in progress, or may have one that waits. A queued run waits for a run
// of its job, of its concurrency key or of its pipeline.
Result<std::set<std::uint64_t>> list_busy_jobs(const store::Reader& reader,
                                               const state::OpenWork& work) {
  std::set<std::uint64_t> uids(work.jobs_awaiting_needs.begin(), work.jobs_awaiting_needs.end());
  for (const store::OpenGroup& run : work.groups) uids.insert(run.uid());
  for (const store::FollowUp& follow_up : work.follow_ups) uids.insert(follow_up.uid());
  DK_ASSIGN(const auto active, state::list_all_active_runs(reader));
  for (const state::ActiveRun& run : active) {
    uids.insert(run.root.uid());
    DK_ASSIGN(const auto steps, state::list_steps(reader, run.root));
    for (const store::PipelineStep& step : steps) {
      if (step.open_runs() > 0) uids.insert(step.uid());
    }
  }
  std::set<std::string> keys;
  for (const store::DeletedRun& run : work.deleted_runs.list()) {
    keys.insert(run.concurrency_key());
    DK_ASSIGN(const auto successor, state::find_job_rows(reader, run.job_name()));
    if (successor) uids.insert(successor->state.uid());
  }
  for (const std::uint64_t uid : uids) {
    DK_ASSIGN(const auto job, state::find_job_rows(reader, uid));
    if (job) keys.insert(job->definition.concurrency_key());
  }
  keys.erase("");
  for (const std::string& key : keys) {
    DK_ASSIGN(const auto rivals,
              state::read_message<store::KeyedJobs>(reader, store::keys::keyed_jobs(key)));
    uids.insert(rivals.uids().begin(), rivals.uids().end());
  }
  return uids;
}

std::string due_line(const DueJob& job) {
  std::string line = "  " + job.name + (job.is_one_off ? " (one-off): " : ": ");
  line += job.runs == 0   ? "will not run"
          : job.runs == 1 ? "will run once"
                          : "will run " + std::to_string(job.runs) + " times";
  if (job.runs > 0 && !job.needs.empty()) line += " if job " + job.needs + " succeeds";
  line += job.due_count == 1 ? "; due at "
                             : "; due " + std::string(job.count_is_minimum ? "at least " : "") +
                                   std::to_string(job.due_count) + " times since ";
  line += format_rfc3339(job.first_due);
  if (!job.may_have_run) return line + "\n";
  return line + (job.runs == 0 ? "; it may have run, so it is owed instead\n"
                               : "; times that may have run are owed instead\n");
}

// Asks the start rules' own question, whatever else is in the way of the run.
Result<bool> is_doubtful_run(const store::Reader& reader, const state::FoundJob& job,
                             state::StartRequest request) {
  request.ignores_rivals = true;
  DK_ASSIGN(const auto facts, state::read_start_facts(reader, job.definition, job.state, request));
  return state::is_in_doubt(facts, request);
}

Result<PendingRun> describe_trigger(const store::Reader& reader, const store::FollowUp& follow_up,
                                    const std::string& name, Instant now) {
  DK_ASSIGN(const auto trigger, state::read_trigger(reader, follow_up, name, now));
  DK_ASSIGN(const auto job, state::find_job_rows(reader, name));
  DK_ASSIGN(const bool is_doubtful, job ? is_doubtful_run(reader, *job, trigger.request) : false);
  const bool is_step = trigger.pipeline && trigger.request.kind != state::RunKind::Queued;
  return PendingRun{name, name == follow_up.job_name() ? "queued run" : "child run",
                    is_doubtful || (is_step && trigger.request.was_passed), is_step};
}

// The job's queued run, as it will be asked about in its turn.
Result<PendingRun> describe_queued(const store::Reader& reader, const store::JobState& job,
                                   Instant now) {
  store::FollowUp turn;
  turn.set_job_name(job.name());
  turn.set_group(-1);
  if (job.has_queued_instant()) *turn.mutable_queued_instant() = job.queued_instant();
  if (job.has_queued_root()) *turn.mutable_queued_root() = job.queued_root();
  if (job.has_queued_at()) *turn.mutable_queued_at() = job.queued_at();
  return describe_trigger(reader, turn, job.name(), now);
}

// One for all of a job's waiting attempts, and one for all of its retries.
struct PendingAttempts {
  std::optional<PendingRun> queued;
  std::optional<PendingRun> retry;
};

Result<void> add_pending_attempts(const store::Reader& reader, const store::OpenGroup& run,
                                  Instant now, PendingAttempts* pending) {
  std::optional<state::FoundJob> job;
  for (const store::Target& target : run.targets()) {
    const bool is_retry = target.phase() == store::Target::RETRY_PENDING;
    if (!is_retry && target.phase() != store::Target::WAITING) continue;
    std::optional<PendingRun>& listed = is_retry ? pending->retry : pending->queued;
    if (!job) {
      DK_ASSIGN(job, state::find_job_rows(reader, run.uid()));
      if (!job) return {};
    }
    const Instant due_at = model::get_time(target.retry_at());
    if (!listed)
      listed = {job->state.name(), is_retry ? "retry" : "queued run", false, false, due_at};
    listed->due_at = std::min(listed->due_at, due_at);
    if (listed->may_have_run) continue;
    state::StartRequest request{state::RunKind::Retry, now, now};
    if (is_retry) {
      DK_ASSIGN(request.startable_at,
                state::find_retry_chance(reader, job->definition, run, target, now));
    } else {
      request = state::slot_request(run, target, now);
    }
    request.open_run = &run;
    request.target = &target;
    DK_ASSIGN(listed->may_have_run, is_doubtful_run(reader, *job, request));
  }
  return {};
}

}  // namespace

Result<std::vector<DueJob>> list_due_jobs(const store::Reader& reader, Instant now,
                                          const TimeZone& server_zone) {
  DK_ASSIGN(auto work, state::list_open_work(reader));
  DK_ASSIGN(const auto lost, state::find_lost_history(reader, work.scheduler, now));
  state::StartFacts facts{work.cluster_version};
  if (lost) facts.recovered_at = lost->recovered_at;
  if (work.scheduler.has_pause())
    facts.standstills.push_back({model::get_time(work.scheduler.pause().since()), now});
  work.scheduler.clear_pause();
  state::add_pauses(work.scheduler, &facts);
  DK_TRY(state::add_outages(reader, &facts));
  DK_ASSIGN(const bool awaits_reports, state::awaits_run_reports(reader));
  if (awaits_reports) model::set_time(work.scheduler.mutable_takeover_at(), now);
  facts.scheduler = state::facts_of(work.scheduler, now);
  const bool is_restore_valid = work.decided_until <= now + state::kClockBack;
  const Instant barred_until =
      std::max({facts.scheduler.skipped_until, facts.scheduler.takeover_until,
                is_restore_valid ? work.decided_until : Instant()});
  const auto admitted = list_admitted(work, now);

  DK_ASSIGN(auto uids, list_busy_jobs(reader, work));
  DK_ASSIGN(const auto by_time, state::split_by_due_time(reader, now, 0));
  uids.insert(by_time.soon.begin(), by_time.soon.end());

  std::vector<DueJob> jobs;
  for (const std::uint64_t uid : uids) {
    DK_ASSIGN(auto job, state::find_job(reader, uid));
    if (!job || job->disabled) continue;
    // The launcher leaves out a job whose schedule it cannot parse, too.
    const auto schedule = model::parse_schedule(*job, server_zone);
    DK_ASSIGN(const auto rows, state::find_job_rows(reader, uid));
    if (!schedule || !rows) continue;
    facts.job = state::facts_of(rows->definition, rows->state);
    facts.job.is_at_active_limit = false;  // Like a rival, an active run can finish at any moment.
    job->missed_runs = state::missed_runs_at(*job, work.scheduler.backlog(), now);
    if (lost) {
      DK_ASSIGN(facts.doubtful_until, state::find_doubt_end(reader, *lost, rows->definition));
    }
    std::vector<Instant> launches;
    DueJob due = assess_job(*job, *schedule, facts, barred_until, now, &launches);
    if (!job->needs.empty() || job->waiting_times > 0)
      DK_TRY(add_due_needs(reader, *rows, facts, launches, server_zone, now, &due));
    if (const auto waiting = admitted.find(uid); waiting != admitted.end())
      add_admitted(waiting->second, facts, &due);
    if (const store::JobState& row = rows->state; row.has_queued_instant())
      add_admitted({{state::RunKind::Queued, model::get_time(row.queued_instant()), now}}, facts,
                   &due);
    due.may_have_run = due.first_due <= facts.doubtful_until;
    if (due.due_count > 0) jobs.push_back(std::move(due));
  }
  std::ranges::sort(jobs, {}, &DueJob::name);
  return jobs;
}

std::string describe(const PendingRun& run) {
  return run.job + ": " + run.kind +
         (run.may_have_run ? "; it may have run on the lost servers, so it is owed instead" : "");
}

std::string describe_repeat_risk(const std::vector<PendingRun>& runs) {
  const auto has = [&runs](std::string_view kind) {
    return std::ranges::any_of(
        runs, [kind](const PendingRun& run) { return run.kind == kind && !run.may_have_run; });
  };
  if (!has("retry") && !has("child run")) return {};
  const char* kinds = !has("child run") ? "retries"
                      : has("retry")    ? "retries and child runs"
                                        : "child runs";
  return std::string("  The lost servers may already have run these ") + kinds +
         ", and --missed=skip does not stop them.\n"
         "  If the work is done, stop one with `dkron job cancel JOB` while the scheduler is "
         "paused.\n";
}

Result<std::vector<PendingRun>> list_pending_runs(const store::Reader& reader, Instant now) {
  std::vector<PendingRun> runs;
  DK_ASSIGN(const auto work, state::list_open_work(reader));
  for (const store::FollowUp& follow_up : work.follow_ups) {
    for (const std::string& job : follow_up.children()) {
      DK_ASSIGN(runs.emplace_back(), describe_trigger(reader, follow_up, job, now));
    }
  }
  std::map<std::uint64_t, PendingAttempts> attempts;
  for (const store::OpenGroup& run : work.groups)
    DK_TRY(add_pending_attempts(reader, run, now, &attempts[run.uid()]));
  DK_ASSIGN(const auto uids, list_busy_jobs(reader, work));
  for (const std::uint64_t uid : uids) {
    DK_ASSIGN(const auto job,
              state::read_message<store::JobState>(reader, store::keys::state(uid)));
    auto& [queued, retry] = attempts[uid];
    // Otherwise the times that wait for `needs` are among the due jobs.
    const bool awaits_needs = work.scheduler.has_pause() && job.waiting_times() > 0;
    if (!queued && (job.is_queued() || awaits_needs)) queued = {job.name(), "queued run"};
    if (job.is_queued()) {
      DK_ASSIGN(const PendingRun turn, describe_queued(reader, job, now));
      queued->may_have_run |= turn.may_have_run;
    }
    if (queued) runs.push_back(*queued);
    if (retry) runs.push_back(*retry);
  }
  return runs;
}

std::string due_jobs_json(const std::vector<DueJob>& jobs) {
  auto json = JsonWriter::array();
  for (const DueJob& job : jobs) {
    json.begin_object().field("runs", job.runs).field("name", job.name);
    json.field_if_set("needs", job.needs).field("first_due", job.first_due);
    json.field("due_count", job.due_count).field("count_is_minimum", job.count_is_minimum);
    json.field("one_off", job.is_one_off).field_if_set("may_have_run", job.may_have_run).end();
  }
  return json.take();
}

std::string due_jobs_text(const std::vector<DueJob>& jobs) {
  // One-off jobs that will run lead the list, because running one twice does the most harm.
  const auto rank = [](const DueJob* job) { return job->runs == 0 ? 2 : job->is_one_off ? 0 : 1; };
  std::vector<const DueJob*> order;
  order.reserve(jobs.size());
  for (const DueJob& job : jobs) order.push_back(&job);
  std::ranges::stable_sort(order, {}, rank);
  const std::size_t shown = std::min(order.size(), kDueJobLinesLimit);
  std::string text;
  for (std::size_t i = 0; i < shown; ++i) text += due_line(*order[i]);
  if (shown < order.size()) text += "  and " + std::to_string(order.size() - shown) + " more\n";
  return text;
}

}  // namespace dkron::runner
