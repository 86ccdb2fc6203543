#include "tools/simulate/job_groups.h"

#include <algorithm>
#include <map>
#include <numeric>
#include <string>
#include <string_view>

#include "domain/model/jobs/job_needs.h"
#include "domain/model/jobs/job_order.h"

namespace dkron::simulate {
namespace {

// Union-find: each set is named by its lowest job.
class ConnectedJobs {
 public:
  explicit ConnectedJobs(std::size_t count) : links_(count) {
    std::iota(links_.begin(), links_.end(), 0U);
  }
  JobNumber set_of(JobNumber job) {
    while (links_[job] != job) job = links_[job] = links_[links_[job]];
    return job;
  }
  void connect(JobNumber one, JobNumber other) {
    const JobNumber a = set_of(one);
    const JobNumber b = set_of(other);
    links_[std::max(a, b)] = std::min(a, b);
  }

 private:
  std::vector<JobNumber> links_;
};

Result<void> check_job(const Scenario& scenario, const model::JobOrder& order,
                       const SimulatedJob& simulated) {
  const model::Job& job = simulated.job;
  if (auto valid = model::validate(job, scenario.server_zone); !valid) return valid;
  if (order.find(job.name).size() > 1) return invalid("it is defined more than once");
  if (simulated.duration < kShortestRun || simulated.duration > kLongestRun)
    return invalid("the duration of a run must be between 1ms and 366 days");
  for (const std::string& parent : job.all_parents()) {
    if (order.find(parent).empty())
      return invalid("its parent " + parent + " is not among the jobs; add its definition");
  }
  for (const model::Need& need : job.needs) {
    if (order.find(need.job).empty())
      return invalid("it needs job " + need.job +
                     ", which is not among the jobs; add its definition");
  }
  if (!job.pool.empty() && !scenario.pools.contains(job.pool))
    return invalid("its pool is not defined; add --pool " + job.pool +
                   ",max-running=N, or an entry with \"kind: pool\" to the files");
  for (const auto* names : {&job.only_on, &job.not_on}) {
    for (const std::string& name : *names) {
      if (!scenario.calendars.contains(name))
        return invalid("its calendar " + name + " is not defined; add its definition");
    }
  }
  return {};
}

}  // namespace

Result<std::vector<JobGroup>> split_into_groups(const Scenario& scenario) {
  if (scenario.jobs.size() > kJobsLimit)
    return invalid("there are more than 100000 jobs; simulate them in parts");
  if (scenario.nodes.size() > kNodesLimit) return invalid("there are more than 10000 nodes");
  model::JobOrder order;
  for (const SimulatedJob& one : scenario.jobs)
    order.add(one.job.name, model::prerequisites_of(one.job));
  const model::JobOrder::Arrangement arranged = order.arrange();

  ConnectedJobs connected(scenario.jobs.size());
  std::map<std::string_view, JobNumber> first_with_key;
  std::map<std::string_view, JobNumber> first_in_pool;
  for (JobNumber number = 0; number < order.size(); ++number) {
    const model::Job& job = scenario.jobs[number].job;
    if (auto checked = check_job(scenario, order, scenario.jobs[number]); !checked)
      return invalid("job " + job.name + ": " + checked.error().message);
    for (const std::string_view parent : order.parents(number))
      connected.connect(number, order.find(parent).front());
    if (!scenario.nodes.empty()) connected.connect(number, 0);
    if (!job.pool.empty())
      connected.connect(number, first_in_pool.emplace(job.pool, number).first->second);
    if (!job.concurrency_key.empty())
      connected.connect(number, first_with_key.emplace(job.concurrency_key, number).first->second);
  }
  if (!arranged.in_cycles.empty()) {
    return invalid("job " + std::string(order.name(arranged.in_cycles.front())) +
                   ": its ancestors form a cycle");
  }

  std::vector<JobGroup> groups(scenario.jobs.size());
  for (const JobNumber job : arranged.jobs) groups[connected.set_of(job)].push_back(job);
  std::erase_if(groups, [](const JobGroup& group) { return group.empty(); });
  return groups;
}

}  // namespace dkron::simulate
