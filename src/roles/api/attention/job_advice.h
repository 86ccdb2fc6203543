// The cause of a job's trouble, and the one action that fits. Worker threads only.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/state/definitions/job_rows.h"
#include "roles/api/attention/outage_log.h"
#include "roles/api/attention/run_causes.h"
#include "roles/api/jobs/job_troubles.h"

namespace dkron::api {

struct JobAdvice {
  std::string cause;
  std::string_view action;  // finish, run, resume, catch_up, enable, release, edit or inspect.
  std::string next_step;    // The same for people.
  Instant time{};           // Of the run or the scheduled time that it is about.
  std::int64_t run = 0;
  std::int64_t pipeline_run = 0;
  Instant since{};                  // Set if a catch-up must look back further than by default.
  std::uint64_t owing_root = 0;     // Set if a deadline is about a time that this job owes.
  bool needs_consent = false;       // The next step asks whether the work was done.
  bool lacks_pipeline_run = false;  // The root has missed the time.
};

class JobAdviser {
 public:
  enum class Leader : std::uint8_t { Present, Missing, Unknown };
  struct Context {
    const store::Reader& reader;
    const auth::Principal& caller;
    const OutageLog& outages;
    Instant now;
    Leader leader = Leader::Present;
  };
  explicit JobAdviser(const Context& context)
      : context_(context), causes_(context.reader, context.caller) {}

  Result<JobAdvice> advise(const state::FoundJob& job, Trouble trouble);

 private:
  Result<JobAdvice> advise_unheld(const state::FoundJob& job, Trouble trouble);
  Result<JobAdvice> on_failure(const store::JobState& job);
  Result<JobAdvice> on_failed_pipeline(const store::JobState& root);
  Result<JobAdvice> on_blocked(const state::FoundJob& job) const;
  Result<JobAdvice> on_deadline(const store::JobState& job);
  Result<JobAdvice> on_delay(const store::JobState& job);
  Result<JobAdvice> on_missed_time(const state::FoundJob& job) const;
  bool is_shown(const std::string& job) const;

  Context context_;
  RunCauses causes_;
};

}  // namespace dkron::api
