#include <map>
#include <string>
#include <utility>

#include "api/restore.h"

namespace dkron::api {
namespace {

struct Family {
  std::vector<model::Job> definitions;  // Under one name, in the order of the file.
  std::vector<std::string> parents;     // Those in the file.
  std::vector<std::string> children;
  std::size_t awaited = 0;  // Parents that are not taken yet.
  bool is_met = false;
  bool is_taken = false;
};
using Families = std::map<std::string, Family>;

// Of all that hang together with `name`, those without parents.
std::vector<std::string> find_roots(Families* families, const std::string& name) {
  std::vector<std::string> roots;
  std::vector<std::string> next{name};
  (*families)[name].is_met = true;
  while (!next.empty()) {
    const std::string one = next.back();
    next.pop_back();
    const Family& family = (*families)[one];
    if (family.parents.empty()) roots.push_back(one);
    for (const auto* relatives : {&family.parents, &family.children}) {
      for (const std::string& relative : *relatives) {
        if (!std::exchange((*families)[relative].is_met, true)) next.push_back(relative);
      }
    }
  }
  return roots;
}

// Depth first, without recursion: chains may be as long as the file. Who has several parents comes
// behind the last of them.
JobTree take_tree(Families* families, const std::string& name) {
  JobTree tree;
  const std::vector<std::string> roots = find_roots(families, name);
  std::vector<std::string> next(roots.rbegin(), roots.rend());
  while (!next.empty()) {
    Family& family = (*families)[next.back()];
    next.pop_back();
    if (family.awaited > 0 && --family.awaited > 0) continue;
    family.is_taken = true;
    for (model::Job& job : family.definitions) tree.push_back(std::move(job));
    next.insert(next.end(), family.children.rbegin(), family.children.rend());
  }
  return tree;
}

}  // namespace

Result<std::vector<JobTree>> make_trees(std::vector<model::Job> jobs) {
  Families families;
  std::vector<std::string> names;
  for (model::Job& job : jobs) {
    Family& family = families[job.name];
    if (family.definitions.empty()) names.push_back(job.name);
    family.definitions.push_back(std::move(job));
  }
  for (const std::string& name : names) {
    Family& family = families[name];
    for (const std::string& parent : family.definitions.back().all_parents()) {
      const auto found = families.find(parent);
      if (found == families.end()) continue;
      found->second.children.push_back(name);
      family.parents.push_back(parent);
      ++family.awaited;
    }
  }
  std::vector<JobTree> trees;
  for (const std::string& name : names) {
    const Family& family = families[name];
    if (family.parents.empty() && !family.is_met) trees.push_back(take_tree(&families, name));
  }
  for (const std::string& name : names) {
    if (families[name].is_taken) continue;
    return fail(ErrorCode::InvalidArgument,
                "job " + name + " is its own ancestor: its parents form a cycle");
  }
  return trees;
}

}  // namespace dkron::api
