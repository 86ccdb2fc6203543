#include "scenarios.h"

#include <algorithm>

#include "lib/base/assert.h"

namespace dkron::checker {

const JobShape& Scenario::job(const std::string& job_name) const {
  const auto found = std::ranges::find(jobs, job_name, &JobShape::name);
  DK_ASSERT(found != jobs.end());
  return *found;
}

std::vector<std::string> Scenario::nodes_of(const std::string& job_name) const {
  std::vector<std::string> nodes;
  for (int number = 1; number <= job(job_name).nodes; ++number)
    nodes.push_back(job_name + std::to_string(number));
  return nodes;
}

std::vector<std::string> Scenario::parts_of(const std::string& job_name) const {
  const JobShape& shape = job(job_name);
  if (shape.nodes > 1) return nodes_of(job_name);
  if (!shape.has("'any'")) return {job_name};
  std::vector<std::string> parts;
  for (const char parent : shape.parents) parts.push_back(job_name + "/" + parent);
  return parts;
}

std::vector<std::string> Scenario::all_parts() const {
  std::vector<std::string> parts;
  for (const JobShape& shape : jobs) parts.append_range(parts_of(shape.name));
  return parts;
}

std::string Scenario::jobs_above(const std::string& part) const {
  const std::string parents = part.contains('/') ? part.substr(2) : job(part.substr(0, 1)).parents;
  std::string above = parents;
  for (const char parent : parents) above += jobs_above(std::string(1, parent));
  return above;
}

const std::vector<Scenario>& scenarios() {
  static const std::vector<JobShape> kHandled{
      {"a"}, {"b", "a"}, {"h", "b", "on_parent: 'failure'"}, {"z", "b", "on_parent: 'finally'"}};
  static const std::vector<JobShape> kChain{{"a"}, {"b", "a"}, {"c", "b"}};
  static const std::vector<Scenario> kScenarios{
      {.name = "plain", .jobs = {{"a"}}, .has_other_run = true},
      {"handlers", kHandled},
      {"cleaned", kHandled, {"succeed a", "fail b", "succeed h"}},
      {"chain", kChain},
      {"backfilled", {{"a"}, {"b", "a"}}, {"succeed a", "succeed b"}},
      {"any", {{"a"}, {"b", "a"}, {"c", "a"}, {"d", "bc", "parents_needed: 'any'"}}, {"succeed a"}},
      {"nodes", {{"a"}, {"b", "a", "", 2}}, {"succeed a"}},
      {"plain-nodes", {{"a", "", "", 2}}},
      {.name = "limit",
       .jobs = {{"a", "", "max_active_runs: 1"}, {"b", "a"}},
       .has_other_run = true},
      {.name = "inputs", .jobs = {{"a"}}, .is_manual = true},
      {.name = "inputs-steps", .jobs = {{"a"}, {"b", "a"}}, .is_manual = true},
  };
  return kScenarios;
}

std::vector<KnownFault> known_faults(state::ClusterVersion version) {
  if (version == state::kMaxClusterVersion) return {};
  return {
      {"plain", "reopened", 2},      {"plain", "same-id", 2},      {"chain", "values", 2},
      {"backfilled", "undone", 3},   {"any", "undone", 2},         {"nodes", "repeat", 1},
      {"plain-nodes", "repeat", 1},  {"limit", "mark-refused", 3}, {"inputs", "undone", 1},
      {"inputs-steps", "undone", 1},
  };
}

}  // namespace dkron::checker
