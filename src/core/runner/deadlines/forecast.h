// The forecast: when runs and the steps of a pipeline will end, judging by recent durations.
//
// Warnings and all views use these functions, so they agree. Pure, thread-safe.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/state/definitions/job_facts.h"
#include "core/state/pipelines/graph.h"

namespace dkron::runner {

// A wait, or a run that is slower than all recent ones, is expected to continue for as long as it
// has lasted, up to this limit. Otherwise a short job that hangs would look safe until the end.
inline constexpr Duration kLongestAssumedDelay = minutes(15);

// Of a job's latest successful runs.
struct RecentDurations {
  std::vector<Duration> attempts{};  // Of the attempt that succeeded, in ascending order.
  Duration typical{0};               // The median from launch to end, with waits and retries.

  bool is_known() const { return !attempts.empty(); }
};

struct ForecastTime {
  Instant now;
  // False if a delay up to now says nothing about the future, because an outage or a pause is over.
  bool expects_delays = true;

  Instant end_of_delay(Instant since) const;
};

// Without durations, these give the earliest end.
Instant forecast_attempt(const RecentDurations& durations, Instant start, ForecastTime time);
Instant forecast_run(const RecentDurations& durations, const store::OpenGroup& run,
                     ForecastTime time);

// What is known about one step for one scheduled time.
struct StepFacts {
  enum class Phase : std::uint8_t {
    Pending,
    Running,
    Succeeded,
    Failed,
    Stopped,  // It has not run, or it was replaced, and no children follow.
    Blocked,
    NotNeeded,
  };
  Phase phase = Phase::Pending;
  Instant time{};       // Its expected or actual end. Pending: its earliest start, if it has one.
  std::string cause{};  // Completes "The job ...": why it has not succeeded, or what it waits for.
  Duration typical{0};
  bool has_durations = false;
  state::JobFacts job{};
  bool was_held = false;     // A hold stopped it.
  std::string needed_job{};  // The job that `cause` names, if any.
};

struct StepForecast {
  // If every step that can still run succeeds, and nobody intervenes.
  enum class Fate : std::uint8_t { Succeeds, Fails, Blocked, NotNeeded };
  Fate fate = Fate::Succeeds;
  bool is_final = false;
  Instant end{};
  bool is_end_known = true;  // False: a step has no durations, and `end` is only the earliest.
  // Each is the step itself if there is no other.
  state::StepId critical_parent = state::kRootStep;
  state::StepId culprit = state::kRootStep;  // That stops or delays it.
  std::string cause{};                       // Set for a culprit.
  bool was_held = false;
  std::string needed_job{};

  // Zero if it has ended, will not run, or cannot be estimated.
  Instant expected_end() const;
};

// One result for each step, in time linear in the graph.
std::vector<StepForecast> forecast_steps(const state::PipelineGraph& graph,
                                         const std::vector<StepFacts>& facts, Instant scheduled_at,
                                         ForecastTime time);
// The steps that have yet to succeed, and that decide when `id` ends. It is the last of them.
std::vector<state::StepId> critical_path(const std::vector<StepForecast>& steps, state::StepId id);

}  // namespace dkron::runner
