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
  if (version < state::kMaxClusterVersion) {
    return {
        {"plain chain", "reopened after a disaster", 2},
        {"plain chain", "same-id after a disaster", 2},
        {"backfilled", "undone after a disaster", 2},
        {"cleaned", "cleanup after a disaster", 3},
        {"chain", "values", 2},
        {"any inputs inputs-steps", "undone", 1},
        {"any nodes plain-nodes", "repeat", 1},
        {"limit", "mark-refused", 3},
    };
  }
  return {
      // What is listed, and how surely, depends on whether the nodes or the servers report first.
      {"plain handlers backfilled nodes plain-nodes inputs-steps", "report-order after a disaster",
       2},
      {"chain any limit", "report-order after a disaster", 3},
      {"", "report-order after a disaster", 4},
      // A backfill's time stays listed although a node or another repair has done it. A step loses
      // its parts and done nodes, and a manual run its identity, if only journals know of them.
      {"backfilled any", "repeat after a disaster", 2},
      {"cleaned chain plain-nodes limit inputs inputs-steps", "repeat after a disaster", 3},
      {"", "repeat after a disaster", 4},
      // A backfill that a recovery ends is not owed if the time is listed for another run. Nor are
      // the parts, nodes and later steps that journals and reports do not name.
      {"any inputs inputs-steps", "undone after a disaster", 2},
      {"handlers chain nodes plain-nodes limit", "undone after a disaster", 3},
      {"", "undone after a disaster", 4},
      // A backfill of the root alone passes on no values, and journals have no inputs.
      {"inputs-steps", "values after a disaster", 2},
      {"handlers chain inputs", "values after a disaster", 3},
      {"", "values after a disaster", 4},
      // A report lists a run on several nodes, or a manual one, that journals seemed to settle.
      {"plain-nodes inputs-steps", "reopened after a disaster", 3},
      {"", "reopened after a disaster", 4},
      // When two runs of a time overlap, the one that ends last decides, even over a mark or a late
      // success.
      {"", "repeat", 4},
      {"", "undone", 4},
      // A node's late success meets a repeat that fails.
      {"", "stuck after a disaster", 4},
  };
}

}  // namespace dkron::checker
