#include "tools/simulate/idle_jobs.h"

#include <map>
#include <optional>
#include <string>

namespace dkron::simulate {
namespace {

using Cause = Idleness::Cause;
using ReportsByName = std::map<std::string, const JobReport*>;

constexpr const char* kBlockedText = "every run was skipped, missed or still queued";

bool has_expired(const model::Job& job, Instant time) {
  return !job.expires_at.is_zero() && time > job.expires_at;
}

Idleness explain_scheduled(const Scenario& scenario, const model::Job& job,
                           const cron::Schedule& schedule) {
  if (schedule.kind() == cron::Schedule::Kind::Manually)
    return {Cause::Intentional, "it runs only manually"};
  if (schedule.never_fires()) return {Cause::Never, "its schedule matches no date"};
  if (job.next.is_zero()) {
    return {Cause::Never, job.days != nullptr && schedule.kind() == cron::Schedule::Kind::Fields
                              ? "its schedule and calendars have no future day in common"
                              : "its schedule has no future time"};
  }
  if (has_expired(job, job.next))
    return {Cause::Never, "its expires_at is " + format_rfc3339(job.expires_at)};
  if (job.next < job.starts_at) return {Cause::Never, "its only time is before its starts_at"};
  if (job.next < scenario.to) return {Cause::Blocked, kBlockedText};
  return {Cause::Later, "its first time is " + format_rfc3339(job.next)};
}

// A child that needs all parents has the most lasting cause of any of them. One that needs any
// parent has the least lasting cause, and only if none of them ran.
std::optional<Idleness> inherit_cause(const model::Job& job, const ReportsByName& reports) {
  const bool needs_any = job.parents_needed == "any";
  std::optional<Idleness> inherited;
  for (const std::string& name : job.all_parents()) {
    const std::optional<Idleness>& parent = reports.at(name)->idleness;
    if (!parent && needs_any) return std::nullopt;
    if (parent && (!inherited || (parent->cause < inherited->cause) == needs_any))
      inherited = {parent->cause, "its parent " + name + " has no run"};
  }
  return inherited;
}

// Of the roots above a job, one that has run, or else the one with the least lasting cause.
const JobReport* find_likeliest_root(const model::Job& job, const ReportsByName& roots) {
  const JobReport* best = nullptr;
  for (const std::string& name : job.all_parents()) {
    const JobReport* root = roots.at(name);
    if (!root->idleness) return root;
    if (best == nullptr || root->idleness->cause < best->idleness->cause) best = root;
  }
  return best;
}

Idleness explain_child(const Scenario& scenario, const model::Job& job, const Counts& counts,
                       const ReportsByName& reports, const JobReport& root) {
  if (job.on_parent == "failure")
    return {Cause::Intentional, "it runs only after a failure of its parent"};
  if (has_expired(job, scenario.from))
    return {Cause::Never, "its expires_at is " + format_rfc3339(job.expires_at)};
  if (job.starts_at >= scenario.to)
    return {Cause::Later, "its starts_at is " + format_rfc3339(job.starts_at)};
  const bool is_finally = job.on_parent == "finally";
  if (is_finally && root.idleness)
    return {root.idleness->cause, "the root of its pipeline has no run"};
  if (const auto inherited = inherit_cause(job, reports); inherited && !is_finally)
    return *inherited;
  if (counts.overlaps + counts.skipped > 0) return {Cause::Blocked, kBlockedText};
  if (is_finally) return {Cause::Blocked, "no pipeline run reaches it within the range"};
  return {Cause::Blocked, "it is queued, or no run of its parents succeeded within the range"};
}

}  // namespace

void explain_idle_jobs(const Scenario& scenario, const std::vector<ClusterJob>& jobs,
                       Report* report) {
  ReportsByName reports;
  ReportsByName roots;
  for (const ClusterJob& one : jobs) {
    JobReport& found = report->jobs[one.number];
    reports.emplace(one.job.name, &found);
    const JobReport* root = one.schedule ? &found : find_likeliest_root(one.job, roots);
    roots.emplace(one.job.name, root);
    if (found.counts.runs > 0) continue;
    if (one.job.disabled) {
      found.idleness = {Cause::Intentional, "it is disabled"};
    } else if (is_held_at(one.job, scenario.to - nanoseconds(1))) {
      found.idleness = {Cause::Intentional, "it is on hold"};
    } else if (one.schedule) {
      found.idleness = explain_scheduled(scenario, one.job, *one.schedule);
    } else {
      found.idleness = explain_child(scenario, one.job, found.counts, reports, *root);
    }
  }
}

}  // namespace dkron::simulate
