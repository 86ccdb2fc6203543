#include "core/runner/deadlines/deadline_view.h"

#include "lib/base/assert.h"
#include "lib/base/text/lists.h"

namespace dkron::runner {
namespace {

constexpr std::string_view kHiddenJob = "(hidden)";

std::string local_text(const DeadlineView& view, Instant time) {
  return format_rfc3339(time.floor_seconds(), view.zone.to_civil(time).utc_offset_seconds);
}

}  // namespace

std::string repair_command(const DeadlineView& view) {
  if (view.is_lost_in_gap) return "dkron job run " + view.root;
  const std::string run = std::to_string(view.root_run);
  if (view.has_pipeline_run) return "dkron pipeline resume " + view.root + " " + run;
  if (view.root_run != 0 && view.root == view.job)
    return "dkron job replay " + view.job + " " + run;
  const std::string time = format_rfc3339(view.scheduled_at);
  return "dkron job backfill " + view.root + " --from " + time + " --to " + time +
         (view.root == view.job ? "" : " --include-dependents");
}

std::string advise_on_lost_time(const DeadlineView& view) {
  return "Run `" + repair_command(view) + "` at or after " + local_text(view, view.scheduled_at) +
         ". To have such times run automatically, set dst_policy to run_once_after_gap on job " +
         view.root + " before the clocks change";
}

std::string_view to_string(DeadlineView::Status status) {
  using Status = DeadlineView::Status;
  switch (status) {
    case Status::Missed: return "missed";
    case Status::AtRisk: return "at_risk";
    case Status::OnTrack: return "on_track";
    case Status::Upcoming: return "upcoming";
    case Status::Late: return "late";
    case Status::Met: return "met";
    case Status::NotNeeded: break;
  }
  return "not_needed";
}

std::string describe_cause(const DeadlineView& view) {
  if (view.culprit.empty()) return view.cause;
  return (view.culprit == view.job ? "it " : "step " + view.culprit + " ") + view.cause;
}

void hide_jobs(const std::function<bool(const std::string&)>& is_shown, DeadlineView* view) {
  if (!view->culprit.empty() && !is_shown(view->culprit)) {
    view->culprit.clear();
    view->was_culprit_held = false;
    view->cause = view->needs_help ? "a step above blocks it" : "a step above delays it";
    view->needed_job.clear();
  }
  if (!view->needed_job.empty() && !is_shown(view->needed_job)) {
    view->needed_job.clear();
    view->cause = "has a need that is not met";
  }
  if (!is_shown(view->root)) view->root = kHiddenJob;
  for (std::string& job : view->critical_path) {
    if (job != "..." && !is_shown(job)) job = kHiddenJob;
  }
}

store::UpdateDeadlinesCommand::Report make_report(const std::vector<DeadlineView>& views) {
  DK_ASSERT(!views.empty());
  const DeadlineView& view = views.back();
  store::UpdateDeadlinesCommand::Report report;
  report.set_is_missed(view.status != DeadlineView::Status::AtRisk);
  report.set_count(static_cast<std::uint32_t>(views.size()));
  report.set_scheduled_at(view.scheduled_at.unix_nanos());
  report.set_reason(describe_cause(view));
  report.set_page("/jobs/" + view.job + "/show");
  std::string text = "Job " + view.job + (report.is_missed() ? " missed" : " may miss") +
                     " its deadline of " + local_text(view, view.finish_by) + ": " +
                     report.reason() + ".\nScheduled time: " + local_text(view, view.scheduled_at);
  if (!view.finished_at.is_zero()) {
    text += "\nFinished: " + local_text(view, view.finished_at);
  } else if (!view.expected_end.is_zero()) {
    text += "\nExpected end: " + local_text(view, view.expected_end);
  } else {
    text += view.needs_help ? "\nExpected end: not until somebody intervenes"
                            : "\nExpected end: unknown, without a recent success to compare with";
  }
  if (view.root != view.job && !view.critical_path.empty())
    text += "\nCritical path: " + joined(view.critical_path, " -> ");
  if (view.root == kHiddenJob) {
    if (view.is_stopped)
      text += "\nIf the work is still to be done, ask the owner of its pipeline.";
  } else if (view.is_lost_in_gap) {
    text += "\n" + advise_on_lost_time(view) + ".";
  } else if (view.awaits_needs) {
    text += "\nTo see what it needs: dkron job explain " + view.root;
  } else if (view.is_stopped) {
    text += "\nIf the work is still to be done: ";
    if (view.was_culprit_held) text += "dkron job release " + view.culprit + ", and then ";
    text += repair_command(view);
  }
  if (views.size() > 1) {
    text += "\nIn total, " + std::to_string(views.size()) + " of its deadlines " +
            (report.is_missed() ? "were missed" : "are at risk") + ", starting with " +
            local_text(view, views.front().finish_by) + ".";
  }
  report.set_text(std::move(text));
  return report;
}

}  // namespace dkron::runner
