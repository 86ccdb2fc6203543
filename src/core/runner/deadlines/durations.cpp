#include "core/runner/deadlines/durations.h"

#include <algorithm>
#include <map>

#include "core/state/history/run_index.h"
#include "core/state/typed_rows.h"
#include "domain/model/rows.h"

namespace dkron::runner {
namespace {

struct RunLengths {
  Duration attempt{0};
  Duration whole{0};
};

// The store scans a job's executions only from old to new, so this goes back in growing steps.
Result<std::map<std::int64_t, RunLengths>> read_latest_lengths(const store::Reader& reader,
                                                               const store::JobState& job) {
  constexpr Duration kLongest = hours(24 * 366);  // A node's clock can be anywhere.
  std::map<std::int64_t, RunLengths> runs;
  const auto add = [&](std::string_view, const store::Execution& row) {
    if (!row.success()) return true;
    const Instant end = model::get_time(row.finished_at());
    RunLengths& run = runs[row.group()];
    run.attempt = std::clamp(end - model::get_time(row.started_at()), run.attempt, kLongest);
    run.whole = std::clamp(end - Instant::from_unix_nanos(row.group()), run.whole, kLongest);
    run.attempt = row.has_started_at() ? run.attempt : run.whole;
    return true;
  };
  std::int64_t from = state::index_time(model::get_time(job.last_success()));
  std::string to = store::keys::end_of(store::keys::executions_of(job.uid()));
  for (Duration step = minutes(1); from > 0 && runs.size() < DurationHistory::kRuns; step *= 6) {
    const bool takes_rest = step > kLongest || job.execution_count() <= 2 * DurationHistory::kRuns;
    from = takes_rest ? 0 : std::max<std::int64_t>(from - step.count(), 0);
    std::string start = store::keys::executions_from(job.uid(), std::max(from, job.oldest_group()));
    DK_TRY(state::scan_rows<store::Execution>(reader, start, to, add));
    if (from <= job.oldest_group()) break;
    to = std::move(start);
  }
  while (runs.size() > DurationHistory::kRuns) runs.erase(runs.begin());
  return runs;
}

}  // namespace

Result<RecentDurations> DurationHistory::read(const store::Reader& reader,
                                              const store::JobState& job) {
  if (jobs_.size() > kJobsLimit) jobs_.clear();
  Entry& entry = jobs_[job.uid()];
  const Instant last_success = model::get_time(job.last_success());
  if (entry.last_success == last_success && entry.success_count == job.success_count())
    return entry.durations;
  DK_ASSIGN(const auto runs, read_latest_lengths(reader, job));
  RecentDurations durations;
  std::vector<Duration> wholes;
  for (const auto& [group, run] : runs) {
    durations.attempts.push_back(run.attempt);
    wholes.push_back(std::max(run.whole, run.attempt));
  }
  std::ranges::sort(durations.attempts);
  std::ranges::sort(wholes);
  if (!wholes.empty()) durations.typical = wholes[(wholes.size() - 1) / 2];
  entry = {last_success, job.success_count(), durations};
  return durations;
}

}  // namespace dkron::runner
