// Jobs and their parents, by name. A parent need not be in the graph. Used by one thread at a time.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "domain/model/jobs/ancestry.h"

namespace dkron::jobfile {

class JobGraph {
 public:
  struct Order {
    std::vector<std::string> names;
    std::vector<std::string> in_cycles;  // And the descendants of those.
  };

  // `needed` counts only for the order.
  void add(const std::string& name, std::vector<std::string> parents,
           std::vector<std::string> needed = {});
  bool contains(const std::string& name) const { return parents_.contains(name); }

  // Unrelated jobs stay in the order in which they were added.
  Order parents_first() const;
  // A job counts as its own ancestor. False if an ancestor is not in the graph, or if there are
  // more than a server accepts.
  bool lack_common_ancestor(const std::vector<std::string>& jobs) const;

 private:
  std::vector<std::string> names_;
  std::map<std::string, std::vector<std::string>> parents_;
  std::map<std::string, std::vector<std::string>> needed_;  // Only of jobs without parents.
  mutable model::Ancestry ancestry_;
};

}  // namespace dkron::jobfile
