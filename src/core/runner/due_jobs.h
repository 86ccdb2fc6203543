// Due jobs: what the scheduler would launch if it started now.
//
// Shown before a paused scheduler is resumed and before a recovery is applied. It skips the jobs
// that the due index rules out. Call it on a worker thread, or on a store that was opened offline.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "lib/base/time.h"
#include "lib/base/time_zone.h"
#include "storage/store/store.h"

namespace dkron::runner {

struct DueJob {
  std::string name;
  Instant first_due;              // The oldest scheduled time that is waiting.
  std::uint32_t due_count = 0;    // Counting stops at scheduler::kCountLimit.
  bool count_is_minimum = false;  // The limit was reached.
  std::uint32_t runs = 0;         // That start; 0: all are skipped or missed.
  bool is_one_off = false;        // Its schedule is @at or @after.
  std::string needs{};            // A job that must still succeed for some of `runs`.
  bool may_have_run = false;      // Some of its times, on lost servers. Those do not start.
};

// The enabled jobs with a scheduled time at or before `now` that has no outcome yet, or whose run
// is queued or waits for a slot; sorted by name. `runs` does not predict which runs
// will be in progress, or whether a node matches.
Result<std::vector<DueJob>> list_due_jobs(const store::Reader& reader, Instant now,
                                          const TimeZone& server_zone);

struct PendingRun {
  std::string job;
  std::string kind;           // "child run", "queued run" or "retry".
  bool may_have_run = false;  // On lost servers, so it does not start.
  bool is_step = false;       // Of a pipeline run.
  Instant due_at{};           // Of a retry, which nobody can have started earlier.
};
// "report: child run"
std::string describe(const PendingRun& run);
// For a list that the lost servers of a recovery may have worked on. Empty if none of
// its retries and child runs would start.
std::string describe_repeat_risk(const std::vector<PendingRun>& runs);
// What waits to start for another reason than a scheduled time that has no outcome yet.
Result<std::vector<PendingRun>> list_pending_runs(const store::Reader& reader, Instant now);

// [{"name", "first_due", "due_count", "count_is_minimum", "runs", "one_off"}, ...]
std::string due_jobs_json(const std::vector<DueJob>& jobs);

inline constexpr std::size_t kDueJobLinesLimit = 20;
// One indented line for each job, those that will run first, then "and N more" if the limit is
// reached. Empty without jobs.
std::string due_jobs_text(const std::vector<DueJob>& jobs);

}  // namespace dkron::runner
