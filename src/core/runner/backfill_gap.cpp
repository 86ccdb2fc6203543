#include "core/runner/backfill_gap.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

#include "core/scheduler/plan.h"
#include "core/state/runs/run_history.h"
#include "core/state/start/policy.h"
#include "core/state/views.h"
#include "lib/base/try.h"

namespace dkron::runner {
namespace {

constexpr std::size_t kRunsForEstimate = 10;
// For committing the launch and the result.
constexpr Duration kGapMargin = milliseconds(100);

// The job, and the others with its concurrency_key.
Result<std::vector<model::Job>> read_blocked_jobs(const store::Reader& reader,
                                                  const model::Job& job) {
  std::vector<model::Job> jobs{job};
  if (job.concurrency_key.empty()) return jobs;
  DK_ASSIGN(const auto keyed, state::read_keyed_jobs(reader, job.concurrency_key));
  for (const std::uint64_t uid : keyed.uids()) {
    DK_ASSIGN(auto other, state::find_job(reader, uid));
    if (other && uid != job.uid) jobs.push_back(std::move(*other));
  }
  return jobs;
}

// The longest of the recent runs and a quarter more. Nullopt: the job has not run yet.
Result<std::optional<Duration>> estimate_run_length(const store::Reader& reader,
                                                    const model::Job& job) {
  DK_ASSIGN(const auto runs, state::list_runs(reader, job.uid));
  // A run that hung, or the wait for a paused pool, would leave no gap long enough.
  const bool has_success =
      std::ranges::contains(runs, store::RunSummary::SUCCESS, &state::RunRecord::outcome);
  std::optional<Duration> longest;
  std::size_t counted = 0;
  for (auto run = runs.rbegin(); run != runs.rend() && counted < kRunsForEstimate; ++run) {
    const bool is_typical = has_success ? run->outcome == store::RunSummary::SUCCESS
                                        : run->outcome != store::RunSummary::CANCELED;
    if (!is_typical || run->running_time == Duration(0)) continue;
    const Duration length = std::min<Duration>(run->running_time, hours(24 * 365));
    longest = std::max(longest.value_or(Duration(0)), length);
    ++counted;
  }
  if (longest) *longest += *longest / 4 + kGapMargin;
  return longest;
}

// Without an estimate, a run gets half of the schedule's period, but never more than an hour.
Duration default_gap(const model::Job& job, const TimeZone& server_zone) {
  const auto schedule = model::parse_schedule(job, server_zone);
  const Instant following = schedule ? scheduler::following(*schedule, job.next) : Instant();
  if (following.is_zero()) return hours(1);
  return std::min<Duration>((following - job.next) / 2, hours(1));
}

}  // namespace

Result<BackfillObstacle> find_backfill_obstacle(const store::Reader& reader, const model::Job& job,
                                                const TimeZone& server_zone, Instant now) {
  DK_ASSIGN(const auto rows, state::find_job_rows(reader, job.uid));
  if (!rows) return BackfillObstacle{};
  const state::StartRequest request{state::RunKind::Backfill, now, now};
  DK_ASSIGN(const auto facts,
            state::read_start_facts(reader, rows->definition, rows->state, request));
  const state::Verdict verdict = state::may_start(facts, request);
  if (!verdict.starts()) return BackfillObstacle{std::string(verdict.awaited)};
  if (facts.job.concurrency == state::Concurrency::Allow) return BackfillObstacle{};
  DK_ASSIGN(const auto blocked, read_blocked_jobs(reader, job));
  DK_ASSIGN(const auto length, estimate_run_length(reader, job));
  for (const model::Job& one : blocked) {
    if (one.next.is_zero()) continue;
    const Duration needed = length ? *length : default_gap(one, server_zone);
    if (one.next - now >= needed) continue;
    const Duration shown =
        needed < seconds(10) ? needed - needed % milliseconds(10) : needed - needed % seconds(1);
    return BackfillObstacle{"a gap of " + format_duration(shown) +
                                " between regular runs; the next one is at " +
                                format_rfc3339(one.next),
                            true};
  }
  return BackfillObstacle{};
}

}  // namespace dkron::runner
