#include "agent/metrics/job_series.h"

#include <algorithm>
#include <utility>

namespace dkron::agent {
namespace {

struct CountName {
  const char* name;
  const char* help;
  const char* label;
};

// In the order of JobSeries::Count.
constexpr std::array<CountName, 4> kCountNames = {{
    {"dkron.job.executions_succeeded_total", "Total number of successful job executions",
     "job_name"},
    {"dkron.job.executions_failed_total", "Total number of failed job executions", "job_name"},
    {"dkron.scheduler.job_add", "", "job"},
    {"dkron.scheduler.job_delete", "", "job"},
}};

}  // namespace

std::size_t JobSeries::execution_series() {
  return family(Count::Succeeded).one_offs + family(Count::Failed).one_offs;
}

std::size_t JobSeries::save_series() {
  return family(Count::Added).one_offs + family(Count::Removed).one_offs;
}

// A count of executions may take the place of a count of saves, which the next read then folds.
bool JobSeries::has_place(Count count, bool is_one_off) {
  if (!is_one_off) return limits_.has_recurring_jobs;
  const bool is_save = count == Count::Added || count == Count::Removed;
  return execution_series() + (is_save ? save_series() : 0) < limits_.one_off_series;
}

// False if the job has no series.
bool JobSeries::increase(Count count, const std::string& job) {
  const std::lock_guard lock(mutex_);
  const auto known = family(count).jobs.find(job);
  if (known == family(count).jobs.end()) return false;
  ++known->second.count;
  return true;
}

void JobSeries::insert(Count count, const std::string& job, bool is_one_off) {
  const std::lock_guard lock(mutex_);
  Family& counts = family(count);
  if (has_place(count, is_one_off)) {
    counts.jobs.emplace(job, Family::Value{1, is_one_off});
    counts.one_offs += is_one_off ? 1 : 0;
  } else {
    ++counts.others;
  }
}

void JobSeries::add(Count count, const state::JobSummary& job) {
  if (!increase(count, job.name)) insert(count, job.name, job.is_one_off);
}

// Nothing removes the series of a job that is already deleted, so the limit applies to them.
void JobSeries::add_execution(std::uint64_t uid, const std::string& job, bool is_success) {
  const Count count = is_success ? Count::Succeeded : Count::Failed;
  if (increase(count, job)) return;
  state::JobSummary summary;
  insert(count, job, !index_.find(uid, &summary) || summary.is_one_off);
}

void JobSeries::forget(const state::JobDeleted& job) {
  last_runs_.forget(job.uid);
  const std::lock_guard lock(mutex_);
  for (Family& counts : families_) {
    const auto known = counts.jobs.find(job.name);
    if (known == counts.jobs.end()) continue;
    counts.one_offs -= known->second.is_one_off ? 1 : 0;
    counts.jobs.erase(known);
  }
}

void JobSeries::fold_saves() {
  const std::size_t taken = execution_series() + last_runs_.most_one_off_series();
  const std::size_t places = limits_.one_off_series - std::min(taken, limits_.one_off_series);
  for (const Count count : {Count::Removed, Count::Added}) {
    if (save_series() <= places) return;
    Family& counts = family(count);
    boost::unordered::erase_if(counts.jobs, [&](const auto& job) {
      if (!job.second.is_one_off || save_series() <= places) return false;
      counts.others += job.second.count;
      --counts.one_offs;
      return true;
    });
  }
}

std::vector<telemetry::Series> JobSeries::read_counts() {
  std::unique_lock lock(mutex_);
  fold_saves();
  const std::array<Family, 4> families = families_;
  lock.unlock();
  std::vector<telemetry::Series> all;
  for (std::size_t i = 0; i < families.size(); ++i) {
    const auto& [name, help, label] = kCountNames.at(i);
    telemetry::Series& series = all.emplace_back(
        telemetry::Series{.kind = telemetry::Reading::Kind::Counter, .name = name, .help = help});
    series.label = label;
    for (const auto& [job, value] : families.at(i).jobs)
      series.by_label.emplace_back(job, value.count);
    if (families.at(i).others > 0) series.by_label.emplace_back(kOtherJobs, families.at(i).others);
  }
  return all;
}

std::vector<telemetry::Series> JobSeries::read_last_runs() {
  std::unique_lock lock(mutex_);
  const std::size_t taken = execution_series() + save_series();
  lock.unlock();
  return last_runs_.read(limits_.one_off_series - std::min(taken, limits_.one_off_series));
}

}  // namespace dkron::agent
