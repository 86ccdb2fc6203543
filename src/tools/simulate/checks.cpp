#include "tools/simulate/checks.h"

#include <algorithm>
#include <array>

#include "lib/base/text/go_text.h"

namespace dkron::simulate {

struct Check::JobCondition {
  std::string_view name;
  std::string_view description;
  bool (*holds)(const JobReport& job);
};

Result<Check> Check::parse(std::string_view text) {
  static constexpr std::array<JobCondition, 9> kConditions{{
      {"overlap", "runs are skipped by overlap",
       [](const JobReport& job) { return job.counts.overlaps > 0; }},
      {"missed", "scheduled times are missed",
       [](const JobReport& job) { return job.counts.missed > 0; }},
      {"cancelled", "runs are canceled",
       [](const JobReport& job) { return job.counts.cancelled > 0; }},
      {"dropped", "runs are dropped while they wait for a slot",
       [](const JobReport& job) { return job.counts.dropped > 0; }},
      {"owed", "scheduled times become owed",
       [](const JobReport& job) { return job.counts.owed > 0; }},
      {"deadline", "deadlines are missed",
       [](const JobReport& job) { return job.missed_deadlines.count > 0; }},
      {"dst", "a clock change skips or repeats a run",
       [](const JobReport& job) {
         return !std::ranges::all_of(job.clock_changes, &ClockChange::is_chosen);
       }},
      {"never", "jobs never fire",
       [](const JobReport& job) {
         return job.idleness && job.idleness->cause == Idleness::Cause::Never;
       }},
      {"idle", "jobs have no run in the range",
       [](const JobReport& job) {
         return job.idleness && job.idleness->cause != Idleness::Cause::Intentional;
       }},
  }};
  Check check;
  if (const auto found = std::ranges::find(kConditions, text, &JobCondition::name);
      found != kConditions.end()) {
    check.condition_ = &*found;
    return check;
  }
  constexpr std::string_view kPeak = "peak=";
  if (text.starts_with(kPeak)) {
    check.peak_limit_ = go::parse_int(text.substr(kPeak.size())).value_or(-1);
    if (check.peak_limit_ >= 0) return check;
  }
  return invalid(
      "unknown condition " + go::quote(text) +
      "; use overlap, missed, cancelled, dropped, owed, deadline, dst, never, idle or peak=N");
}

std::optional<std::string> Check::find_failure(const Scenario& scenario,
                                               const Report& report) const {
  if (condition_ == nullptr) {
    if (report.peak.runs <= peak_limit_) return std::nullopt;
    return "peak=" + std::to_string(peak_limit_) + ": the peak concurrency is " +
           std::to_string(report.peak.runs) + " at " + format_rfc3339(report.peak.at);
  }
  constexpr std::size_t kNamedJobs = 5;
  std::string names;
  std::size_t count = 0;
  for (std::size_t i = 0; i < report.jobs.size(); ++i) {
    if (!condition_->holds(report.jobs[i]) || ++count > kNamedJobs) continue;
    if (count > 1) names += ", ";
    names += scenario.jobs[i].job.name;
  }
  if (count == 0) return std::nullopt;
  if (count > kNamedJobs) names += " and " + std::to_string(count - kNamedJobs) + " more";
  return std::string(condition_->name) + ": " + std::string(condition_->description) + ": " + names;
}

}  // namespace dkron::simulate
