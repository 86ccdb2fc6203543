// The edits with which a job is handed from one cluster to the other. Pure functions.
//
// Both clusters get the same switch time, which lies between two whole seconds: the old one as
// `expires_at`, and the new one as the time after which it schedules the job. Each cluster compares
// it with its own clock, so neither clock skew nor a slow command can move a scheduled time to the
// wrong side. The same write stores a mark in the job's metadata. The marks are the only record of
// progress, so any machine can resume.
#pragma once

#include <optional>
#include <string>

#include "domain/model/jobs/job.h"

namespace dkron::migrate {

// The value is "STAGE SWITCH_TIME SAVED_TIME".
inline constexpr const char* kMarkKey = "dkron_cutover";
// The cluster that took the job. Release 1.0.0 neither writes it, nor reads a longer mark.
inline constexpr const char* kTakerKey = "dkron_cutover_to";
// A switch time lies at least this far ahead, to leave time for the writes to both clusters.
inline constexpr Duration kLead = seconds(3);

enum class Stage {
  None,
  Leaving,    // It expires at the switch time. The mark saves its own expires_at.
  Moved,      // It was enabled, and is disabled because it runs on the target.
  Returning,  // It starts at the switch time. The mark saves its own starts_at.
};

struct Mark {
  Stage stage = Stage::None;
  Instant at{};
  Instant saved{};
};

// None also for a moved job that somebody has enabled again.
Mark mark_of(const model::Job& job);
// The job as its owner wrote it.
model::Job unmarked(model::Job job);

// These take an unmarked job that is enabled.
model::Job as_leaving(model::Job job, Instant at);
model::Job as_moved(model::Job job, Instant at);
model::Job as_returning(model::Job job, Instant at);

// Empty if it is not known.
std::string taker_of(const model::Job& job);
// Takes a marked job.
model::Job taken_by(model::Job job, const std::string& cluster);

// The switch time that lies kLead after `now`.
Instant switch_time_after(Instant now);
// For a write to Dkron 4 at `now`. Nullopt if a scheduled time is too close: try a second later.
std::optional<Instant> choose_switch_time(const model::Job& job, Instant now);

// Whether the job has a scheduled time after `from` and up to `until`.
bool is_due_between(const model::Job& job, Instant from, Instant until);
// Whether Dkron 4 would run the job at once if it was saved at `now`.
bool is_in_grace_period(const model::Job& job, Instant now);

}  // namespace dkron::migrate
