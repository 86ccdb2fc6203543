#include "agent/metrics/last_runs.h"

#include <algorithm>
#include <string>

#include "core/state/typed_rows.h"
#include "domain/model/rows.h"
#include "lib/base/try.h"
#include "storage/store/keys.h"

namespace dkron::agent {

void LastRuns::load() {
  {
    const std::lock_guard lock(mutex_);
    runs_.clear();
    one_offs_.clear();
  }
  index_.visit([this](const state::JobSummary& job) { note_job(job); });
}

void LastRuns::note_job(const state::JobSummary& job) {
  const Instant finished_at = std::max(job.last_success, job.last_error);
  if (finished_at.is_zero()) return;
  const std::lock_guard lock(mutex_);
  const auto known = runs_.find(job.uid);
  const bool is_current = known != runs_.end() && known->second.finished_at >= finished_at;
  if (known != runs_.end() && !known->second.is_one_off && !job.is_one_off) {
    if (!is_current) known->second = Run{finished_at};
    return;
  }
  Run run = is_current ? known->second : Run{finished_at};
  run.is_one_off = job.is_one_off;
  put(job.uid, run);
}

void LastRuns::describe(const model::Execution& execution, Run* run) {
  run->is_known = true;
  run->exit_code = execution.exit_code;
  run->length.reset();
  // An attempt that never started has its end as its start.
  if (!execution.lost && !execution.started_at.is_zero() &&
      execution.started_at < execution.finished_at)
    run->length = execution.finished_at - execution.started_at;
}

void LastRuns::note_result(const state::AttemptFinished& result) {
  Run run{result.execution.finished_at};
  describe(result.execution, &run);
  {
    const std::lock_guard lock(mutex_);
    const auto known = runs_.find(result.uid);
    // It corrects the latest attempt, or is the late result of an older one. The store knows which.
    if (known != runs_.end() && run.finished_at < known->second.finished_at) {
      known->second.is_known = false;
      return;
    }
    if (known != runs_.end() && !known->second.is_one_off) {
      known->second = run;
      return;
    }
  }
  state::JobSummary job;
  if (!index_.find(result.uid, &job)) return;
  run.is_one_off = job.is_one_off;
  const std::lock_guard lock(mutex_);
  put(result.uid, run);
}

void LastRuns::forget(std::uint64_t uid) {
  const std::lock_guard lock(mutex_);
  erase(uid);
}

void LastRuns::put(std::uint64_t uid, const Run& run) {
  erase(uid);
  if (!run.is_one_off && !limits_.has_recurring_jobs) return;
  runs_.emplace(uid, run);
  if (run.is_one_off) one_offs_.emplace(run.finished_at, uid);
  if (one_offs_.size() <= limits_.one_off_series / kSeriesPerJob) return;
  erase(one_offs_.begin()->second);
  has_displaced_ = true;
}

// It visits every job, so it waits until deletions have freed half of the places.
void LastRuns::refill() {
  {
    const std::lock_guard lock(mutex_);
    if (2 * one_offs_.size() >= limits_.one_off_series / kSeriesPerJob) return;
    if (!std::exchange(has_displaced_, false)) return;
  }
  index_.visit([this](const state::JobSummary& job) { note_job(job); });
}

void LastRuns::erase(std::uint64_t uid) {
  const auto known = runs_.find(uid);
  if (known == runs_.end()) return;
  one_offs_.erase({known->second.finished_at, uid});
  runs_.erase(known);
}

std::size_t LastRuns::most_one_off_series() {
  const std::lock_guard lock(mutex_);
  return one_offs_.size() * kSeriesPerJob;
}

LastRuns::Runs LastRuns::select(std::size_t one_off_jobs) {
  const std::lock_guard lock(mutex_);
  Runs runs;
  for (auto job = one_offs_.rbegin(); job != one_offs_.rend() && runs.size() < one_off_jobs; ++job)
    runs.emplace_back(job->second, runs_.at(job->second));
  for (const auto& [uid, run] : runs_) {
    if (!run.is_one_off) runs.emplace_back(uid, run);
  }
  return runs;
}

// No run that was launched before the one which decided the job's status is considered.
Result<void> LastRuns::read_stored(std::uint64_t uid, Run* run) {
  DK_ASSIGN(const auto job, state::read_message<store::JobState>(reader_, store::keys::state(uid)));
  const std::string from = store::keys::executions_from(uid, job.status_group());
  const std::string end = store::keys::end_of(store::keys::executions_of(uid));
  Instant latest;
  run->is_known = true;
  DK_TRY(state::scan_rows<store::Execution>(reader_, from, end,
                                            [&](std::string_view, const store::Execution& row) {
                                              if (model::get_time(row.finished_at()) <= latest)
                                                return true;
                                              latest = model::get_time(row.finished_at());
                                              describe(model::to_execution(row, {}), run);
                                              return true;
                                            }));
  const std::lock_guard lock(mutex_);
  const auto kept = runs_.find(uid);
  if (kept != runs_.end() && !kept->second.is_known &&
      kept->second.finished_at == run->finished_at && kept->second.is_one_off == run->is_one_off)
    kept->second = *run;
  return {};
}

std::vector<telemetry::Series> LastRuns::read(std::size_t one_off_series) {
  const auto gauge = [](const char* name, const char* help) {
    return telemetry::Series{.name = name, .help = help, .label = "job_name"};
  };
  auto success = gauge("dkron.job.last_success_timestamp_seconds",
                       "When the job last succeeded, on any node, or 0 if it has only failed.");
  auto length = gauge("dkron.job.last_duration_seconds",
                      "How long the job's most recently finished attempt ran, on any node.");
  auto code = gauge("dkron.job.last_exit_code",
                    "Exit code of the job's most recently finished attempt, if it has one.");
  refill();
  std::size_t reads = 0;
  state::JobSummary job;
  for (auto& [uid, run] : select(one_off_series / kSeriesPerJob)) {
    if (!index_.find(uid, &job) || (job.last_success.is_zero() && job.last_error.is_zero()))
      continue;
    // A read that fails is repeated with the next scrape.
    if (!run.is_known && reads++ < kStoreReadsLimit && !read_stored(uid, &run))
      reads = kStoreReadsLimit;
    success.by_label.emplace_back(
        job.name,
        job.last_success.is_zero() ? 0 : static_cast<double>(job.last_success.unix_seconds()));
    if (run.length) length.by_label.emplace_back(job.name, to_seconds(*run.length));
    if (run.exit_code) code.by_label.emplace_back(job.name, *run.exit_code);
  }
  return {std::move(success), std::move(length), std::move(code)};
}

}  // namespace dkron::agent
