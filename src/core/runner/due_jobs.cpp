#include "core/runner/due_jobs.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/runner/node_waits.h"
#include "core/scheduler/plan.h"
#include "core/state/cluster/backlog.h"
#include "core/state/cluster/scheduler_pause.h"
#include "core/state/machine.h"
#include "core/state/views.h"
#include "domain/model/jobs/job_json.h"
#include "domain/model/rows.h"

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

std::uint32_t count_launches(const model::Job& job, const cron::Schedule& schedule, Instant first,
                             Instant now) {
  if (first.is_zero() || first > now) return 0;
  const model::MissedRuns missed = missed_runs_with_wait(job.missed(), job.wait_for_node);
  const scheduler::Step last =
      scheduler::plan({schedule, missed, first, now, job.expires_at}).back();
  if (!last.is_launch) return 0;
  // With policy `all` the plan names only the oldest launch, and the later ones follow it.
  Instant until = missed.policy == model::MissedPolicy::All ? now : last.first;
  if (!job.expires_at.is_zero()) until = std::min(until, job.expires_at);
  const Instant from = last.first < job.starts_at
                           ? first_after(schedule, last.first, job.starts_at - nanoseconds(1))
                           : last.first;
  return from.is_zero() || from > until ? 0 : due_range(schedule, from, until).count;
}

// `barred_until`: scheduled times up to here get an outcome, but never a run.
DueJob assess_job(const model::Job& job, const cron::Schedule& schedule, Instant barred_until,
                  Instant now) {
  DueJob due{.name = job.name, .first_due = first_after(schedule, job.next, job.last_instant)};
  due.is_one_off =
      schedule.kind() == cron::Schedule::Kind::At || schedule.kind() == cron::Schedule::Kind::After;
  if (due.first_due.is_zero() || due.first_due > now) return due;
  const scheduler::Step range = due_range(schedule, due.first_due, now);
  due.due_count = range.count;
  due.count_is_minimum = range.count_is_minimum;
  due.runs = count_launches(job, schedule, first_after(schedule, due.first_due, barred_until), now);
  return due;
}

std::string due_line(const DueJob& job) {
  std::string line = "  " + job.name + (job.is_one_off ? " (one-off): " : ": ");
  line += job.runs == 0   ? "will not run"
          : job.runs == 1 ? "will run once"
                          : "will run " + std::to_string(job.runs) + " times";
  line += job.due_count == 1 ? "; due at "
                             : "; due " + std::string(job.count_is_minimum ? "at least " : "") +
                                   std::to_string(job.due_count) + " times since ";
  return line + format_rfc3339(job.first_due) + "\n";
}

}  // namespace

Result<std::vector<DueJob>> list_due_jobs(const store::Reader& reader, Instant now,
                                          const TimeZone& server_zone) {
  const auto work = state::list_open_work(reader);
  if (!work) return fail(work.error());
  const Instant skipped_until = std::max(state::skip_limit(work->scheduler, now),
                                         state::takeover_limit(work->scheduler, now));
  const bool is_restore_valid = work->decided_until <= now + state::kClockBack;
  const Instant barred_until =
      std::max(skipped_until, is_restore_valid ? work->decided_until : Instant());
  std::map<std::string, Instant> queued;
  for (const store::FollowUp& follow_up : work->follow_ups) {
    if (follow_up.has_queued_instant())
      queued.emplace(follow_up.job_name(), model::get_time(follow_up.queued_instant()));
  }

  std::vector<DueJob> jobs;
  auto visited = state::visit_jobs(reader, [&](model::Job job) {
    const auto waiting = queued.find(job.name);
    const bool is_due = !job.next.is_zero() && job.next <= now;
    if (job.disabled || (!is_due && waiting == queued.end())) return true;
    // The launcher leaves out a job whose schedule it cannot parse, too.
    const auto schedule = model::parse_schedule(job, server_zone);
    if (!schedule) return true;
    job.missed_runs = state::missed_runs_at(job, work->scheduler.backlog(), now);
    DueJob due = assess_job(job, *schedule, barred_until, now);
    if (waiting != queued.end()) {
      due.first_due = waiting->second;
      ++due.due_count;
      if (waiting->second > skipped_until) ++due.runs;
    }
    if (due.due_count > 0) jobs.push_back(std::move(due));
    return true;
  });
  if (!visited) return fail(visited.error());
  return jobs;
}

std::string due_jobs_json(const std::vector<DueJob>& jobs) {
  std::string json = "[";
  for (const DueJob& job : jobs) {
    if (json.size() > 1) json += ',';
    json += "{\"runs\":" + std::to_string(job.runs);
    model::append_json_member(&json, "name", job.name);
    model::append_json_member(&json, "first_due", format_rfc3339(job.first_due));
    json += ",\"due_count\":" + std::to_string(job.due_count);
    json += job.count_is_minimum ? ",\"count_is_minimum\":true" : ",\"count_is_minimum\":false";
    json += job.is_one_off ? ",\"one_off\":true}" : ",\"one_off\":false}";
  }
  return json + "]";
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
