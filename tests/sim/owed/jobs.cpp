#include "owed/jobs.h"

#include <array>
#include <set>
#include <utility>

#include "sim_time.h"

namespace dkron::sim {
namespace {

JobFamily plain_family(const std::string& name, std::uint64_t period_minutes) {
  model::Job job;
  job.name = name;
  job.executor = "shell";
  job.concurrency = "allow";
  job.schedule = "0 */" + std::to_string(period_minutes) + " * * * *";
  return {{job}, minutes(period_minutes)};
}

void draw_run_options(Random& random, model::Job* job) {
  constexpr std::array kPolicies{"allow", "allow", "forbid", "forbid", "queue", "replace"};
  job->concurrency = kPolicies.at(random.below(kPolicies.size()));
  if (happens(random, 200)) job->retries = 1;
  if (happens(random, 150)) job->disable_after_failures = 3;
  if (happens(random, 150)) job->pool = kOwedPool;
}

void draw_family_step(Random& random, bool is_finally, JobFamily* family) {
  model::Job step;
  step.name = family->root().name + "_" + std::to_string(family->jobs.size());
  step.executor = "shell";
  std::set<std::string> parents;
  for (auto count = 1 + random.below(2); count > 0; --count)
    parents.insert(family->jobs[random.below(family->jobs.size())].name);
  step.parents.assign(parents.begin(), parents.end());
  step.parents_needed = "all";
  if (is_finally) step.on_parent = "finally";
  draw_run_options(random, &step);
  family->jobs.push_back(std::move(step));
}

JobFamily draw_family(Random& random, const std::string& name, std::uint64_t steps) {
  JobFamily family = plain_family(name, 3 + random.below(4));
  model::Job& root = family.jobs.front();
  root.must_succeed = "each";
  root.missed_runs = {static_cast<model::MissedPolicy>(random.below(3)),
                      minutes(1 + random.below(20))};
  draw_run_options(random, &root);
  if ((root.concurrency == "forbid" || root.concurrency == "queue") && happens(random, 400))
    root.concurrency_key = "shared";
  if (steps > 0) root.max_active_runs = static_cast<std::uint32_t>(random.below(3));
  for (; steps > 0; --steps) draw_family_step(random, steps == 1 && happens(random, 300), &family);
  return family;
}

}  // namespace

std::vector<JobFamily> draw_job_families(Random& random) {
  std::vector<JobFamily> families{plain_family(kPollerJob, 2), draw_family(random, "import", 0),
                                  draw_family(random, "export", 1 + random.below(4)),
                                  draw_family(random, "billing", 1 + random.below(2))};
  families.emplace_back(draw_family(random, "cleanup", random.below(3))).jobs.front().must_succeed =
      "latest";
  model::Job& report = families.emplace_back(plain_family("report", 10)).jobs.front();
  report.must_succeed = "each";
  report.needs = {{"import", minutes(10)}};
  report.max_wait = minutes(2);
  return families;
}

}  // namespace dkron::sim
