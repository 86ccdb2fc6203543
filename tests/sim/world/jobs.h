// The jobs of a world. A seed draws plain pipelines, and its parts add steps and settings to them.
#pragma once

#include <string>
#include <vector>

#include "lib/base/random.h"
#include "world/properties/history.h"

namespace dkron::sim::world {

using Jobs = std::vector<Job>;

inline constexpr const char* kPoolName = "database";

Jobs draw_jobs(Random& random);

void add_retries(Jobs* jobs, Random& random);
void add_concurrency(Jobs* jobs, Random& random);
void add_active_limits(Jobs* jobs, Random& random);
void add_pool(Jobs* jobs, Random& random);
void add_steps_after_each_parent(Jobs* jobs, Random& random);
void add_steps_on_all_agents(Jobs* jobs, Random& random);
void add_cleanups(Jobs* jobs, Random& random);
void add_poller(Jobs* jobs, Random& random);
void add_triggered_job(Jobs* jobs, Random& random);

// The body of POST /v1/jobs.
std::string to_json(const Job& job, const History& history);

}  // namespace dkron::sim::world
