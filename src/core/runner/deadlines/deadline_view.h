// DeadlineView: one deadline with its forecast, as lists and notifications show it. A plain value.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "deadlines.pb.h"
#include "lib/base/time.h"
#include "lib/base/time_zone.h"

namespace dkron::runner {

struct DeadlineView {
  // A longer critical path has "..." in place of its middle.
  static constexpr std::size_t kPathLimit = 12;
  // The most urgent first.
  enum class Status : std::uint8_t { Missed, AtRisk, OnTrack, Upcoming, Late, Met, NotNeeded };

  std::string job;
  std::string root;
  TimeZone zone;
  Instant scheduled_at;
  Instant finish_by;
  Status status = Status::OnTrack;
  Instant expected_end{};  // Zero: unknown, or never without help.
  Instant finished_at{};
  bool needs_help = false;  // Unless somebody intervenes, the job does not run for this time.
  std::string culprit{};    // The job that `cause` is about, if any.
  std::string cause{};
  std::vector<std::string> critical_path{};
  std::int64_t root_run = 0;  // 0: the time was not launched.
  bool has_pipeline_run = false;
  bool is_stopped = false;    // Removing the cause is not enough to make it run.
  bool awaits_needs = false;  // Its root starts by itself once they are met.
  bool was_culprit_held = false;
  bool is_lost_in_gap = false;  // The clocks skip the time, so it cannot be backfilled.
  std::string needed_job{};     // The job that `cause` names besides the culprit, if any.

  bool is_in_danger() const { return status <= Status::AtRisk; }
};

std::string_view to_string(DeadlineView::Status status);

// Such as "step pdf failed". It has no times, and does not name the job itself. Empty if none.
std::string describe_cause(const DeadlineView& view);
// The command that does the work of a stopped time.
std::string repair_command(const DeadlineView& view);
// What to do about a time that is lost in the gap, without a final period.
std::string advise_on_lost_time(const DeadlineView& view);
// Replaces the names of the other jobs that are not shown, and what happened to them.
void hide_jobs(const std::function<bool(const std::string&)>& is_shown, DeadlineView* view);

// One notification for deadlines of one job that are all at risk, or all missed; oldest first.
store::UpdateDeadlinesCommand::Report make_report(const std::vector<DeadlineView>& views);

}  // namespace dkron::runner
