#include "agent/health/job_findings.h"

#include <algorithm>
#include <iterator>
#include <ranges>

namespace dkron::agent {
namespace {

constexpr std::size_t kExamples = 10;

void add_jobs(cluster::KnownCode code, const std::set<std::string>& jobs, const char* noun,
              const char* problem, cluster::Findings* found) {
  if (jobs.empty()) return;
  found->push_back(cluster::make_finding(code, "",
                                         std::to_string(jobs.size()) + " " + noun +
                                             (jobs.size() == 1 ? " has " : "s have ") + problem));
  std::copy_n(jobs.begin(), std::min(jobs.size(), kExamples),
              std::back_inserter(found->back().jobs));
}

cluster::Finding describe_uncertain(const std::map<std::string, std::uint32_t>& jobs) {
  std::uint64_t times = 0;
  for (const auto& [name, count] : jobs) times += count;
  cluster::Finding finding = cluster::make_finding(
      "times_undecided", "",
      std::to_string(times) + (times == 1 ? " scheduled time of " : " scheduled times of ") +
          std::to_string(jobs.size()) + (jobs.size() == 1 ? " job" : " jobs") +
          " may or may not have run");
  finding.jobs.assign_range(jobs | std::views::keys | std::views::take(kExamples));
  return finding;
}

}  // namespace

void JobFindings::load(const state::JobIndex& index) {
  *this = {};
  index.visit_notable(Instant(), [this](const state::JobSummary& job) { update(job); });
}

void JobFindings::update(const state::JobSummary& job) {
  erase(job.name);
  if (job.has_failed_pipeline && !job.disabled) failed_roots_.insert(job.name);
  if (job.is_deadline_at_risk) at_risk_.insert(job.name);
  if (job.has_missed_deadline) missed_.insert(job.name);
  if (job.owes) owing_.insert(job.name);
  if (job.owed.uncertain > 0) uncertain_[job.name] = job.owed.uncertain;
}

void JobFindings::erase(const std::string& job) {
  for (auto* jobs : {&failed_roots_, &at_risk_, &missed_, &owing_}) jobs->erase(job);
  uncertain_.erase(job);
}

cluster::Findings JobFindings::findings() const {
  cluster::Findings found;
  add_jobs("pipelines_failed", failed_roots_, "pipeline", "a run that did not succeed", &found);
  add_jobs("deadlines_at_risk", at_risk_, "job", "a deadline at risk", &found);
  add_jobs("deadlines_missed", missed_, "job", "missed a deadline, and the work is still not done",
           &found);
  if (!uncertain_.empty()) found.push_back(describe_uncertain(uncertain_));
  return found;
}

cluster::Findings JobFindings::owed_findings() const {
  cluster::Findings found;
  add_jobs("work_owed", owing_, "job", "scheduled times that failed or did not run", &found);
  return found;
}

}  // namespace dkron::agent
