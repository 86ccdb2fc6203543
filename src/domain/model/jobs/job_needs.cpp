#include "domain/model/jobs/job_needs.h"

#include <algorithm>

#include "lib/base/try.h"

namespace dkron::model {
namespace {

Result<void> validate_max_wait(Duration wait) {
  if (wait == Duration(0) || (wait >= seconds(1) && wait <= kMaxWaitLimit)) return {};
  return invalid("max_wait must be between 1s and 168h");
}

Result<void> validate_need(const Need& need, const Job& job) {
  if (!validate_name(need.job))
    return invalid("needs: each entry must have the name of a job in its field job");
  if (need.job == job.name) return invalid("needs: a job cannot need itself");
  if (std::ranges::count(job.needs, need.job, &Need::job) > 1)
    return invalid("needs: job " + need.job + " is listed more than once");
  if (need.within < seconds(1) || need.within > kNeedWindowLimit)
    return invalid("needs: set within for job " + need.job + " to between 1s and 8784h");
  return validate_max_wait(need.max_wait);
}

}  // namespace

Result<void> validate_needs(const Job& job, bool has_times) {
  if (job.needs.empty()) {
    if (job.max_wait == Duration(0)) return {};
    return invalid("max_wait limits the wait for needs; also set needs, or remove it");
  }
  if (!has_times) {
    return invalid(job.is_child()
                       ? "needs belongs on the first job of a pipeline, which has the schedule"
                       : "needs applies to scheduled times, so the job must have a schedule");
  }
  if (job.needs.size() > kNeedsLimit)
    return invalid("needs can have at most " + std::to_string(kNeedsLimit) + " entries");
  for (const Need& need : job.needs) DK_TRY(validate_need(need, job));
  return validate_max_wait(job.max_wait);
}

std::vector<std::string> needed_jobs(const Job& job) {
  std::vector<std::string> names;
  names.reserve(job.needs.size());
  for (const Need& need : job.needs) names.push_back(need.job);
  return names;
}

std::vector<std::string> prerequisites_of(const Job& job) {
  std::vector<std::string> names = job.all_parents();
  for (const Need& need : job.needs) names.push_back(need.job);
  return names;
}

}  // namespace dkron::model
