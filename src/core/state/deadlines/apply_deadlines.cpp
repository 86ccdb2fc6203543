#include <algorithm>
#include <string>
#include <vector>

#include "core/state/deadlines/rules.h"
#include "core/state/history/run_index.h"
#include "core/state/needs/rules.h"
#include "core/state/pipelines/pipeline_rows.h"
#include "core/state/runs/late_outcome.h"
#include "core/state/runs/run_outcome.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

bool awaits_success(const store::JobDeadlines& row, std::int64_t time) {
  return time > row.cursor() || (is_last_unfinished(row) && row.last().scheduled_at() == time) ||
         std::ranges::contains(row.open(), time, &store::Deadline::scheduled_at);
}

// A run without a scheduled time stands for the latest one before the launch of its root.
Result<std::int64_t> find_served_time(Txn& txn, const store::JobDeadlines& row,
                                      const store::Root& root, const store::RunInputs& inputs) {
  DK_ASSIGN(const bool counts, had_default_inputs(txn, root, inputs));
  std::int64_t latest = 0;
  const auto consider = [&](std::int64_t time) {
    if (counts && time <= root.group()) latest = std::max(latest, time);
  };
  for (const store::Deadline& open : row.open()) consider(open.scheduled_at());
  consider(row.last().scheduled_at());
  consider(row.next_scheduled_at());
  return latest;
}

// Returns the end of the run, or 0 if no deadline depends on it.
Result<std::int64_t> keep_success(Txn& txn, const store::JobDeadlines& row, std::uint64_t uid,
                                  std::int64_t group, std::int64_t time) {
  if (time == 0 || !awaits_success(row, time)) return 0;
  // The results of several nodes can be recorded in any order, and long after they were produced.
  DK_ASSIGN(const auto attempts, read_attempts(txn.batch(), uid, group));
  std::int64_t end = std::max(group, time);
  for (const store::Execution& attempt : attempts) {
    if (attempt.success()) end = std::max(end, index_time(model::get_time(attempt.finished_at())));
  }
  DK_ASSIGN(const std::int64_t earlier, find_deadline_success(txn.batch(), uid, time));
  if (earlier != 0 && earlier <= end) return 0;
  store::DeadlineSuccess success;
  success.set_finished_at(end);
  txn.put(deadline_success_key(uid, time), success);
  return end;
}

// The success deletes an ephemeral job before the leader can see that it came too late.
void report_late_ephemeral(Txn& txn, const EndedRun& ended, std::int64_t time, std::int64_t end,
                           store::JobDeadlines row) {
  const auto open = std::ranges::find(row.open(), time, &store::Deadline::scheduled_at);
  const bool is_open = open != row.open().end();
  // After an outage, a short run can end before its deadline has even been opened.
  const std::int64_t deadline = is_open ? open->finish_by() : row.next_finish_by();
  if ((!is_open && time <= row.cursor()) || deadline < time || end <= deadline) return;
  const std::string& job = ended.definition.name();
  txn.publish(Alert{.news = model::News::DeadlineMissed,
                    .uid = ended.run.uid(),
                    .job_name = job,
                    .at = ended.end,
                    .scheduled_at = Instant::from_unix_nanos(time),
                    .reason = "it finished late",
                    .text = "Job " + job + " missed its deadline of " +
                            format_rfc3339(Instant::from_unix_nanos(deadline)) +
                            ": it finished late."});
  if (is_open) row.mutable_open()->erase(open);
  row.set_cursor(std::max(row.cursor(), time));
  txn.batch().erase(deadline_success_key(ended.run.uid(), time));
  row.set_revision(txn.index());
  txn.put(deadlines_key(ended.run.uid()), row);
}

Result<void> erase_judged_successes(Txn& txn, std::uint64_t uid, const store::JobDeadlines& row,
                                    std::int64_t from) {
  std::vector<std::string> judged;
  DK_TRY(txn.batch().scan(
      deadline_success_key(uid, from), store::keys::end_of(deadline_success_key(uid, row.cursor())),
      [&](std::string_view key, std::string_view) {
        const std::uint64_t time = store::keys::read_u64(key.substr(key.size() - 8));
        if (!awaits_success(row, static_cast<std::int64_t>(time))) judged.emplace_back(key);
        return true;
      }));
  for (const std::string& key : judged) txn.batch().erase(key);
  return {};
}

// A scan that starts here does not step over all the rows that were ever erased.
std::int64_t oldest_awaited_time(const store::JobDeadlines& row) {
  std::int64_t oldest = row.cursor();
  if (!row.open().empty()) oldest = std::min(oldest, row.open(0).scheduled_at());
  return is_last_unfinished(row) ? std::min(oldest, row.last().scheduled_at()) : oldest;
}

// Whether the job's `starts_at` or `expires_at` excludes all times from the cursor until `now`.
bool excludes_times_until(const store::JobDefinition& job, const store::JobDeadlines& row,
                          Instant now) {
  if (index_time(now) <= row.cursor()) return false;
  if (job.has_starts_at() && now < model::get_time(job.starts_at())) return true;
  const bool has_more_times =
      row.next_scheduled_at() != 0 || row.open_size() >= kOpenDeadlinesLimit;
  return job.has_expires_at() && now > model::get_time(job.expires_at()) && !has_more_times;
}

}  // namespace

bool watches_deadlines(const store::JobDefinition& definition, const store::JobState& state) {
  return !definition.finish_by().empty() &&
         (!definition.disabled() || !state.disabled_reason().empty());
}

Result<void> arm_deadlines(Txn& txn, const store::JobDefinition& before,
                           const store::JobDefinition& after, Instant now, store::JobState* state) {
  if (before.finish_by().empty() && after.finish_by().empty()) return {};
  const std::uint64_t uid = after.uid();
  if (!watches_deadlines(after, *state)) {
    txn.batch().erase(deadlines_key(uid));
    txn.batch().erase_range(deadline_success_key(uid, 0), deadline_success_key(uid + 1, 0));
    state->clear_deadline_status();
    return {};
  }
  DK_ASSIGN(const auto armed, find_deadlines(txn.batch(), uid));
  // An edit that widens the job's period must not give deadlines to the times that it excluded.
  if (armed && !excludes_times_until(before, *armed, now)) return {};
  store::JobDeadlines row = armed.value_or(store::JobDeadlines());
  row.set_revision(txn.index());
  row.set_cursor(index_time(now));
  txn.put(deadlines_key(uid), row);
  return armed ? erase_judged_successes(txn, uid, row, armed->cursor()) : Result<void>();
}

Result<void> note_deadline_success(Txn& txn, const EndedRun& ended) {
  const store::OpenGroup& run = ended.run;
  if (ended.definition.finish_by().empty() || outcome_of(run) != store::RunSummary::SUCCESS)
    return {};
  DK_ASSIGN(const auto row, find_deadlines(txn.batch(), run.uid()));
  if (!row) return {};
  std::int64_t time = index_time(
      model::get_time(run.has_scheduled_at() ? run.scheduled_at() : run.step().scheduled_at()));
  if (time == 0 && !run.lacks_inputs()) {
    DK_ASSIGN(time, find_served_time(txn, *row, root_of(run), run.inputs()));
  }
  DK_ASSIGN(const std::int64_t end, keep_success(txn, *row, run.uid(), run.group(), time));
  if (ended.definition.ephemeral() && ended.state.dependent_jobs().empty())
    report_late_ephemeral(txn, ended, time, end, *row);
  return {};
}

Result<void> note_late_deadline_success(Txn& txn, const store::JobState& state,
                                        const store::DoneCommand&, const store::Execution& row) {
  DK_ASSIGN(const auto deadlines, find_deadlines(txn.batch(), state.uid()));
  if (!deadlines) return {};
  DK_ASSIGN(const auto outcome, find_corrected_outcome(txn, state.uid(), row));
  if (outcome != store::RunSummary::SUCCESS) return {};
  Instant time =
      model::get_time(row.has_scheduled_at() ? row.scheduled_at() : row.step().scheduled_at());
  if (time.is_zero() && row.root_uid() != 0) {
    DK_ASSIGN(const auto pipeline, txn.read<store::PipelineRun>(pipeline_key(root_of(row))));
    time = model::get_time(pipeline.scheduled_at());
  }
  store::Root root;
  root.set_uid(row.root_uid() != 0 ? row.root_uid() : state.uid());
  root.set_group(row.root_group() != 0 ? row.root_group() : row.group());
  DK_ASSIGN(const std::int64_t served, time.is_zero()
                                           ? find_served_time(txn, *deadlines, root, row.inputs())
                                           : index_time(time));
  DK_TRY(keep_success(txn, *deadlines, state.uid(), row.group(), served));
  return {};
}

Result<void> note_marked_deadline(Txn& txn, std::uint64_t uid, Instant time, Instant now) {
  DK_ASSIGN(const auto row, find_deadlines(txn.batch(), uid));
  DK_ASSIGN(auto job, txn.find_job(uid));
  if (!row || !job) return {};
  DK_TRY(keep_success(txn, *row, uid, index_time(now), index_time(time)));
  txn.put_state(job->definition, &job->state);  // The leader then reviews the deadlines.
  return {};
}

Result<Outcome> apply_update_deadlines(Txn& txn, const store::UpdateDeadlinesCommand& command) {
  DK_ASSIGN(auto job, txn.find_job(command.uid()));
  DK_ASSIGN(const auto before, find_deadlines(txn.batch(), command.uid()));
  if (!job || !before) return refuse(ErrorCode::NotFound, "the job no longer has deadlines");
  if (before->revision() != command.deadlines().revision() ||
      job->definition.revision() != command.job_revision())
    return refuse(ErrorCode::Conflict, "the job or its deadlines have changed");
  for (const std::int64_t time : command.unfinished()) {
    DK_ASSIGN(const std::int64_t end, find_deadline_success(txn.batch(), command.uid(), time));
    if (end != 0) return refuse(ErrorCode::Conflict, "the job has just succeeded");
  }
  store::JobDeadlines row = command.deadlines();
  row.set_revision(txn.index());
  txn.put(deadlines_key(command.uid()), row);
  DK_TRY(erase_judged_successes(txn, command.uid(), row,
                                std::min(oldest_awaited_time(*before), row.cursor())));
  if (job->state.deadline_status() != deadline_status_of(row)) {
    job->state.set_deadline_status(std::string(deadline_status_of(row)));
    txn.put_state(job->definition, &job->state);
  }
  for (const auto& report : command.reports()) {
    txn.publish(Alert{
        .news = report.is_missed() ? model::News::DeadlineMissed : model::News::DeadlineAtRisk,
        .uid = command.uid(),
        .job_name = job->definition.name(),
        .at = Instant::from_unix_nanos(command.now()),
        .scheduled_at = Instant::from_unix_nanos(report.scheduled_at()),
        .reason = report.reason(),
        .text = report.text(),
        .page = report.page()});
  }
  return Outcome{};
}

}  // namespace dkron::state
