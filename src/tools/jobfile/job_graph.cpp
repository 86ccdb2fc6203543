#include "tools/jobfile/job_graph.h"

#include <set>
#include <utility>

#include "domain/model/jobs/job_order.h"

namespace dkron::jobfile {

void JobGraph::add(const std::string& name, std::vector<std::string> parents) {
  if (parents_.emplace(name, std::move(parents)).second) names_.push_back(name);
}

JobGraph::Order JobGraph::parents_first() const {
  model::JobOrder numbers;
  for (const std::string& name : names_) numbers.add(name, parents_.at(name));
  const model::JobOrder::Arrangement arranged = numbers.arrange();
  Order order;
  for (const auto job : arranged.jobs) order.names.push_back(names_[job]);
  for (const auto job : arranged.in_cycles) order.in_cycles.push_back(names_[job]);
  return order;
}

bool JobGraph::lack_common_ancestor(const std::vector<std::string>& jobs) const {
  if (jobs.size() < 2) return false;
  std::map<std::string, std::size_t> descendants;  // Among `jobs`.
  for (const std::string& job : jobs) {
    std::set<std::string> seen{job};
    for (std::vector<std::string> open{job}; !open.empty();) {
      const auto found = parents_.find(open.back());
      open.pop_back();
      if (found == parents_.end() || ++descendants[found->first] == jobs.size()) return false;
      for (const std::string& parent : found->second) {
        if (seen.insert(parent).second) open.push_back(parent);
      }
    }
  }
  return true;
}

}  // namespace dkron::jobfile
