// Forecaster: gathers the facts for a forecast (forecast.h) from one snapshot of the state.
//
// It remembers what it has read, so the steps of one pipeline share the work. The pointers that it
// returns live as long as it does. Reads the disk: one worker thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/runner/deadlines/durations.h"
#include "core/runner/deadlines/root_schedule.h"
#include "core/state/needs/judge.h"
#include "core/state/pipelines/pipeline.h"

namespace dkron::runner {

struct ForecastOptions {
  // For previews: what a scheduler that starts now does with the times that are due.
  enum class Resume : std::uint8_t { No, ByPolicy, SkipsDue };
  Instant now;
  TimeZone server_zone{};
  Resume resume = Resume::No;
};

// Of a root and all jobs below it, for one scheduled time.
struct TimeForecast {
  state::PipelineGraphPtr current_graph{};  // Null if there is a pipeline run.
  std::optional<state::Pipeline> pipeline{};
  std::vector<StepForecast> steps{};
  std::int64_t root_run = 0;  // 0: the time was not launched.
  bool awaits_needs = false;
  bool is_lost_in_gap = false;  // See RootSchedule.

  const state::PipelineGraph& graph() const {
    return pipeline ? pipeline->graph() : *current_graph;
  }
};

class Forecaster {
 public:
  using Roots = std::set<std::uint64_t>;

  Forecaster(const store::Reader& reader, ForecastOptions options, DurationHistory& history)
      : reader_(reader), options_(std::move(options)), history_(history) {}

  const store::Reader& reader() const { return reader_; }
  Instant now() const { return options_.now; }
  // Whether it has done, and holds, enough for one task. The caller then continues with a new one.
  bool is_exhausted() const { return work_ > kWorkLimit; }

  // Null if there is no such job.
  Result<const state::FoundJob*> find_job(std::uint64_t uid);
  // These take a job that exists. A job without parents is its own root.
  Result<const Roots*> roots_of(std::uint64_t uid);
  Result<const RootSchedule*> schedule_of(std::uint64_t root_uid);
  Result<const TimeForecast*> forecast(std::uint64_t root_uid, Instant scheduled_at);

  Result<std::vector<StepForecast>> forecast(const state::Pipeline& pipeline);
  // Of the jobs that roots_of() was asked about, and of all jobs above them.
  const std::map<std::uint64_t, Roots>& known_roots() const { return roots_; }
  // Each job that a forecast has found to be needed, or above such a job, with the root that waits.
  const std::set<std::pair<std::uint64_t, std::uint64_t>>& known_waits() const { return waits_; }

 private:
  static constexpr std::size_t kWorkLimit = 50'000;  // Steps forecast.
  static constexpr int kNeedDepthLimit = 16;  // Beyond it, a wait for a need is like any other.

  ForecastTime time() const;
  Result<std::uint64_t> find_uid(const std::string& name);
  Result<const std::vector<store::OpenGroup>*> open_runs_of(const store::JobState& job);
  Result<StepFacts> read_pending(const state::PipelineGraph::Step& step, std::int64_t root_run);
  Result<StepFacts> read_running(const store::JobState& job, const store::OpenGroup& run);
  Result<StepFacts> read_step(const state::Pipeline& pipeline, state::StepId id);
  Result<StepFacts> read_root(Instant scheduled_at, TimeForecast* result);
  Result<void> note_waits(const store::JobDefinition& job);
  Result<const StepForecast*> forecast_need(const store::NeedStatus& need);
  Result<StepFacts> follow_needs(const store::JobDefinition& job, Instant scheduled_at,
                                 StepFacts pending, TimeForecast* result);
  Result<StepFacts> judge_undecided(std::uint64_t uid, Instant scheduled_at, StepFacts pending);

  const store::Reader& reader_;
  const ForecastOptions options_;
  DurationHistory& history_;
  std::size_t work_ = 0;
  int need_depth_ = 0;
  std::map<std::uint64_t, std::optional<state::FoundJob>> jobs_;
  std::map<std::string, std::uint64_t> uids_;
  std::map<std::uint64_t, state::WaitJudge> judges_;
  std::map<std::uint64_t, Roots> roots_;
  std::set<std::pair<std::uint64_t, std::uint64_t>> waits_;
  std::set<std::uint64_t> waiting_roots_;  // Those in waits_.
  std::map<std::uint64_t, RootSchedule> schedules_;
  std::map<std::uint64_t, state::PipelineGraphPtr> graphs_;
  std::map<std::uint64_t, std::vector<store::OpenGroup>> open_runs_;
  std::map<std::pair<std::uint64_t, Instant>, TimeForecast> forecasts_;
};

}  // namespace dkron::runner
