// The reasons for which a job needs attention. The filter `attention`, the attention list and a
// job's field `troubles` all use this table. JobIndex::visit_notable() must include every job that
// has one. Pure functions, thread-safe.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "core/state/changes.h"

namespace dkron::api {

// A launch takes milliseconds, but the clocks of two servers may differ by seconds.
inline constexpr Duration kLateAfter = seconds(5);

enum class Trouble : std::uint8_t {
  AutoDisabled,
  DeadlineMissed,
  DeadlineAtRisk,
  Failing,
  PipelineFailed,
  Blocked,
  Overdue,
  NoNode,
  Hung,
  Late,
  Missed,
  Owed,
  DropsSetting
};

struct TroubleKind {
  Trouble trouble;
  std::string_view code;  // Programs depend on it.
  std::string_view title;
};

// The worst first.
inline constexpr auto kTroubleKinds = std::to_array<TroubleKind>({
    {Trouble::AutoDisabled, "auto_disabled", "Auto-disabled"},
    {Trouble::DeadlineMissed, "deadline_missed", "Deadline missed"},
    {Trouble::DeadlineAtRisk, "deadline_at_risk", "Deadline at risk"},
    {Trouble::Failing, "failing", "Failing"},
    {Trouble::PipelineFailed, "pipeline_failed", "Pipeline failed"},
    {Trouble::Blocked, "blocked", "Blocked"},
    {Trouble::Overdue, "overdue", "Overdue"},
    {Trouble::NoNode, "no_node", "Waiting for a node"},
    {Trouble::Hung, "hung", "A run hangs"},
    {Trouble::Late, "late", "Late"},
    {Trouble::Missed, "missed", "Missed a run"},
    {Trouble::Owed, "owed", "Work owed"},
    {Trouble::DropsSetting, "drops_setting", "A setting is dropped"},
});

// A job is late if a time before `late_before` has no outcome. With the zero time, none is.
inline bool has_trouble(const state::JobSummary& job, Trouble trouble, Instant late_before) {
  const bool is_enabled = !job.disabled;
  switch (trouble) {
    case Trouble::AutoDisabled: return job.is_auto_disabled;
    case Trouble::DeadlineMissed: return job.has_missed_deadline;
    case Trouble::DeadlineAtRisk: return job.is_deadline_at_risk;
    case Trouble::Failing:
      return is_enabled && !job.is_failure_settled &&
             (job.status == state::Status::Failed || job.status == state::Status::PartiallyFailed);
    case Trouble::PipelineFailed: return is_enabled && job.has_failed_pipeline;
    case Trouble::Blocked: return is_enabled && job.is_blocked;
    case Trouble::Overdue: return job.is_overdue;
    case Trouble::NoNode: return job.waits_for_node;
    case Trouble::Hung: return job.has_hung_run;
    case Trouble::Late:
      return is_enabled && !job.is_held && !job.next.is_zero() && job.next < late_before;
    case Trouble::Missed:
      return is_enabled && !job.is_miss_settled && job.last_missed > job.last_success;
    case Trouble::Owed: return job.owes;
    case Trouble::DropsSetting: return is_enabled && job.drops_setting;
  }
  return false;
}

// What `attention=unsuccessful` selects. Programs depend on it, so it never grows.
inline bool is_unsuccessful(const state::JobSummary& job) {
  using enum Trouble;
  return has_trouble(job, AutoDisabled, {}) || has_trouble(job, Failing, {}) ||
         has_trouble(job, Blocked, {}) || has_trouble(job, Overdue, {}) ||
         has_trouble(job, Missed, {});
}

// Null if the job needs no attention.
inline const TroubleKind* worst_trouble(const state::JobSummary& job, Instant late_before) {
  for (const TroubleKind& kind : kTroubleKinds) {
    if (has_trouble(job, kind.trouble, late_before)) return &kind;
  }
  return nullptr;
}

}  // namespace dkron::api
