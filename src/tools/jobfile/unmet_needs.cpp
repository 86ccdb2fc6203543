#include "tools/jobfile/unmet_needs.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <optional>
#include <set>
#include <utility>

#include "tools/jobfile/canonical.h"

namespace dkron::jobfile {
namespace {

using ScheduleKind = cron::Schedule::Kind;

// More than a year of daily times.
constexpr int kComparedTimes = 400;
constexpr std::size_t kNeededAncestorsLimit = 256;

// Nullopt if some of them are unknown.
std::optional<std::vector<model::Job>> list_roots(const std::string& name,
                                                  const model::FindDefinition& find) {
  std::vector<model::Job> roots;
  std::set<std::string> seen{name};
  for (std::vector<std::string> open{name}; !open.empty();) {
    std::optional<model::Job> job = find(open.back());
    open.pop_back();
    if (!job || seen.size() > kNeededAncestorsLimit) return std::nullopt;
    for (std::string& parent : job->all_parents()) {
      if (seen.insert(parent).second) open.push_back(std::move(parent));
    }
    if (!job->is_child()) roots.push_back(std::move(*job));
  }
  return roots;
}

bool has_known_times(const model::Job& job, const cron::Schedule& schedule) {
  return schedule.kind() != ScheduleKind::Every &&
         (job.days != nullptr || !job.moves_closed_times());
}

bool uses_leader_zone(const model::Job& job, const cron::Schedule& schedule) {
  return schedule.kind() == ScheduleKind::Fields && job.timezone.empty() &&
         model::schedule_text(job).find("TZ=") == std::string::npos;
}

// The job's first time at or after `from`; zero if there is none.
Instant find_time_from(const model::Job& job, const cron::Schedule& schedule, Instant from) {
  const Instant start = std::max(from, job.starts_at);
  const bool is_once = schedule.kind() == ScheduleKind::After;
  const Instant time = is_once ? schedule.instant() : schedule.next_after(start - nanoseconds(1));
  return time < start || (!job.expires_at.is_zero() && time > job.expires_at) ? Instant() : time;
}

// Whether some time of `job` may come at most `within` after one of `root`.
bool may_follow(const model::Job& job, const model::Job& root, Duration within, Instant now) {
  const auto own = model::parse_schedule(job, TimeZone::utc());
  const auto other = model::parse_schedule(root, TimeZone::utc());
  if (!own || !other) return true;
  if (other->kind() == ScheduleKind::Manually) return false;
  if (!has_known_times(job, *own) || !has_known_times(root, *other) ||
      uses_leader_zone(job, *own) != uses_leader_zone(root, *other))
    return true;
  Instant time = find_time_from(job, *own, now);
  if (time.is_zero()) return true;  // Another warning says that the job never runs.
  for (int count = 0; count < kComparedTimes && !time.is_zero(); ++count) {
    const Instant needed = find_time_from(root, *other, time - within);
    if (needed.is_zero()) return false;
    if (needed <= time) return true;
    time = find_time_from(job, *own, needed);
  }
  return false;
}

}  // namespace

std::vector<std::string> find_unmet_needs(const model::Job& job, const model::FindDefinition& find,
                                          Instant now) {
  std::vector<std::string> warnings;
  for (const model::Need& need : job.needs) {
    const auto roots = list_roots(need.job, find);
    if (!roots || roots->empty() || std::ranges::any_of(*roots, [&](const model::Job& root) {
          return may_follow(job, root, need.within, now);
        }))
      continue;
    const bool is_manual = std::ranges::all_of(
        *roots, [](const model::Job& root) { return root.schedule.ends_with("@manually"); });
    warnings.push_back(
        is_manual ? fmt::format("it can never run: it needs a scheduled time of job {}, which is "
                                "only run manually; give that job a schedule, or use parent_job",
                                need.job)
                  : fmt::format("it can never run: job {} has no scheduled time within {} before "
                                "any of its times; make `within` longer, or change a schedule",
                                need.job, short_duration(format_duration(need.within))));
  }
  return warnings;
}

}  // namespace dkron::jobfile
