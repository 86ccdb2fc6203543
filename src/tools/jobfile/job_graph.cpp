#include "tools/jobfile/job_graph.h"

#include <utility>

#include "domain/model/jobs/job_order.h"

namespace dkron::jobfile {

void JobGraph::add(const std::string& name, std::vector<std::string> parents,
                   std::vector<std::string> needed) {
  if (!needed.empty()) needed_.emplace(name, std::move(needed));
  if (parents_.emplace(name, std::move(parents)).second) names_.push_back(name);
  ancestry_.forget(name);
}

JobGraph::Order JobGraph::parents_first() const {
  model::JobOrder numbers;
  for (const std::string& name : names_)
    numbers.add(name, (needed_.contains(name) ? needed_ : parents_).at(name));
  const model::JobOrder::Arrangement arranged = numbers.arrange();
  Order order;
  for (const auto job : arranged.jobs) order.names.push_back(names_[job]);
  for (const auto job : arranged.in_cycles) order.in_cycles.push_back(names_[job]);
  return order;
}

bool JobGraph::lack_common_ancestor(const std::vector<std::string>& jobs) const {
  if (jobs.size() < 2) return false;
  const auto find = [this](const std::string& job) {
    const auto known = parents_.find(job);
    return known == parents_.end() ? std::nullopt : std::optional(known->second);
  };
  const model::Ancestry::Findings found = ancestry_.check("", jobs, find).value();
  return !found.has_common_ancestor && !found.lacks_parent && !found.lacks_ancestor &&
         found.cycle.empty();
}

}  // namespace dkron::jobfile
