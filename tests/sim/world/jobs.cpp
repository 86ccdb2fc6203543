#include "world/jobs.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstddef>

#include "lib/base/text/json_writer.h"
#include "sim_time.h"

namespace dkron::sim::world {
namespace {

using Names = std::vector<std::string>;

Names roots_of(const Jobs& jobs) {
  Names names;
  for (const Job& job : jobs) {
    if (job.is_root()) names.push_back(job.name);
  }
  return names;
}

// The jobs of the pipeline that further steps can follow.
Names regular_steps_of(const Jobs& jobs, const std::string& root) {
  Names names;
  for (const Job& job : jobs) {
    if (job.root == root && job.when == Job::When::Success && !job.follows_each_parent)
      names.push_back(job.name);
  }
  return names;
}

// It runs where its root does.
Job& append_step(Jobs* jobs, const std::string& root, const Names& parents) {
  Job step{root + std::to_string(std::ranges::count(*jobs, root, &Job::root)), root, parents};
  step.nodes = std::ranges::find(*jobs, root, &Job::name)->nodes;
  return jobs->emplace_back(std::move(step));
}

void append_pipeline(Jobs* jobs, Random& random, const std::string& name, std::size_t steps,
                     Duration period) {
  constexpr std::array kNodes{Job::Nodes::Any, Job::Nodes::Any, Job::Nodes::AnyAgent,
                              Job::Nodes::FirstAgent};
  constexpr std::array kPolicies{"", "latest", "all", "all", "skip"};
  Job& root = jobs->emplace_back(Job{name, name});
  root.nodes = kNodes.at(random.below(kNodes.size()));
  root.period = period;
  if (period > Duration(0)) root.missed_policy = kPolicies.at(random.below(kPolicies.size()));
  root.missed_window = seconds(happens(random, 500) ? 600 : 10 + random.below(50));
  for (; steps > 0; --steps) {
    const Names above = regular_steps_of(*jobs, name);
    Names parents{above.back()};
    if (above.size() > 1 && happens(random, 400)) parents = {pick(random, above)};
    if (parents.front() != above.back() && happens(random, 400)) parents.push_back(above.back());
    Job& step = append_step(jobs, name, parents);
    if (step.nodes == Job::Nodes::Any && happens(random, 300)) step.nodes = Job::Nodes::AnyAgent;
  }
}

Duration draw_period(Random& random) {
  constexpr std::array kSeconds{4, 5, 6, 10};
  return seconds(kSeconds.at(random.below(kSeconds.size())));
}

Values tags_of(const Job& job) {
  switch (job.nodes) {
    case Job::Nodes::Any: return {{"pool", "main:1"}};
    case Job::Nodes::AnyAgent: return {{"kind", "agent:1"}};
    case Job::Nodes::FirstAgent: return {{"host", "node1:1"}};
    case Job::Nodes::AllAgents: break;
  }
  return {{"kind", "agent"}};
}

void write_root_fields(JsonWriter& json, const Job& job, const History& history) {
  const auto last_minute = (history.end - history.begin) / minutes(1) - 1;
  json.field("schedule",
             job.period == Duration(0)
                 ? "@manually"
                 : fmt::format("*/{} 0-{} 0 * * *", job.period / seconds(1), last_minute));
  json.field("timezone", "UTC").field_if_set("max_active_runs", job.max_active_runs);
  if (job.period > Duration(0)) json.field("must_succeed", job.owes_each_time ? "each" : "latest");
  json.key("inputs").begin_object().field(kOrderInput, Values{{"default", kNoOrder}}).end();
  if (job.missed_policy.empty()) return;
  json.key("missed_runs").begin_object().field("policy", job.missed_policy);
  if (job.missed_policy != "skip") json.field("window", job.missed_window);
  json.end();
}

}  // namespace

Jobs draw_jobs(Random& random) {
  Jobs jobs;
  append_pipeline(&jobs, random, "export", 2 + random.below(2), draw_period(random));
  append_pipeline(&jobs, random, "import", random.below(2), draw_period(random));
  return jobs;
}

void add_poller(Jobs* jobs, Random& random) {
  const std::size_t root = jobs->size();
  append_pipeline(jobs, random, "poll", random.below(2), draw_period(random));
  jobs->at(root).owes_each_time = false;
}

void add_triggered_job(Jobs* jobs, Random& random) {
  append_pipeline(jobs, random, "ship", random.below(3), Duration(0));
}

void add_steps_after_each_parent(Jobs* jobs, Random& random) {
  const std::string root = pick(random, roots_of(*jobs));
  const Names parents{append_step(jobs, root, {root}).name, append_step(jobs, root, {root}).name};
  append_step(jobs, root, parents).follows_each_parent = true;
}

void add_steps_on_all_agents(Jobs* jobs, Random& random) {
  const std::string root = pick(random, roots_of(*jobs));
  Job& step = append_step(jobs, root, {pick(random, regular_steps_of(*jobs, root))});
  step.nodes = Job::Nodes::AllAgents;
  if (happens(random, 500)) append_step(jobs, root, {step.name});
}

void add_cleanups(Jobs* jobs, Random& random) {
  for (const std::string& root : roots_of(*jobs)) {
    const Names above = regular_steps_of(*jobs, root);
    if (happens(random, 400))
      append_step(jobs, root, {pick(random, above)}).when = Job::When::Failure;
    if (happens(random, 700)) append_step(jobs, root, {above.back()}).when = Job::When::Finally;
  }
}

// A retry can move to another node, and the history could not tell which part it is then.
void add_retries(Jobs* jobs, Random& random) {
  for (Job& job : *jobs) {
    if (job.nodes == Job::Nodes::AllAgents || !happens(random, 600)) continue;
    job.retries = 1 + static_cast<std::uint32_t>(random.below(2));
    job.retries_lost = happens(random, 250);
  }
}

void add_concurrency(Jobs* jobs, Random& random) {
  for (Job& job : *jobs) {
    if (!happens(random, 400)) continue;
    job.concurrency = happens(random, 600) ? "queue" : "forbid";
    if (happens(random, 400)) job.key = "shared";
  }
}

void add_active_limits(Jobs* jobs, Random& random) {
  for (Job& job : *jobs) {
    if (job.is_root() && std::ranges::count(*jobs, job.name, &Job::root) > 1)
      job.max_active_runs = 1 + static_cast<std::uint32_t>(random.below(2));
  }
}

void add_pool(Jobs* jobs, Random& random) {
  for (Job& job : *jobs) {
    if (job.nodes != Job::Nodes::AllAgents && happens(random, 500)) job.pool = kPoolName;
  }
}

std::string to_json(const Job& job, const History& history) {
  constexpr std::array kConditions{"success", "failure", "finally"};
  auto json = JsonWriter::object();
  json.field("name", job.name).field("executor", "shell");
  json.field("executor_config", Values{{"command", "work"}}).field("tags", tags_of(job));
  json.field("concurrency", job.concurrency).field_if_set("concurrency_key", job.key);
  json.field_if_set("pool", job.pool).field("keep_executions", 1000);
  if (job.retries > 0) {
    json.field("retries", job.retries).field("retry", Values{{"delay", "2s"}});
    json.field("retry_on", job.retries_lost ? Names{"1", "lost"} : Names{"1"});
  }
  if (job.is_root()) {
    write_root_fields(json, job, history);
  } else {
    json.field("parents", job.parents);
    json.field("parents_needed", job.follows_each_parent ? "any" : "all");
    json.field("on_parent", kConditions.at(static_cast<std::size_t>(job.when)));
  }
  return json.take();
}

}  // namespace dkron::sim::world
