// Jobs that run behind others: who is whose parent.
#include <algorithm>
#include <deque>
#include <iterator>
#include <map>
#include <set>
#include <utility>

#include "core/state/jobs/rules.h"
#include "core/state/machine.h"
#include "core/state/pipelines/pipeline_rows.h"
#include "domain/model/rows.h"
#include "storage/store/keys.h"

namespace dkron::state {

namespace keys = store::keys;

namespace {

// Of one job. More are taken for a cycle.
constexpr std::size_t kAncestorsLimit = 1'000;

// A missing parent is not an error: it may have been deleted by an older version.
Result<void> edit_dependents(Txn& txn, const std::string& parent, const std::string& child,
                             bool add) {
  if (txn.deferred_dependents() && add) {
    (*txn.deferred_dependents())[parent].push_back(child);
    return {};
  }
  DK_TRY(add_deferred_dependents(txn));
  DK_ASSIGN(auto found, txn.find_job(parent));
  if (!found) return {};
  auto& names = *found->state.mutable_dependent_jobs();
  names.erase(std::remove(names.begin(), names.end(), child), names.end());
  if (add) *names.Add() = child;
  txn.put_state(found->definition, &found->state);
  return {};
}

}  // namespace

// Follows the parents of `definition` as they would be. Each ancestor remembers the child by which
// it was reached, so that a cycle can be told, and who of the parents goes back to it.
Result<Outcome> check_parents(Txn& txn, const store::JobDefinition& definition) {
  struct Ancestor {
    std::string child;
    std::set<std::string> parents;
  };
  std::map<std::string, Ancestor> ancestors;
  const std::vector<std::string> parents = model::parents_of(definition);
  for (const std::string& parent : parents) {
    auto row = txn.find<store::JobDefinition>(keys::definition(parent));
    if (!row) return fail(row.error());
    if (!*row) return refuse(ErrorCode::NotFound, "specified parent job not found");
    std::set<std::string> seen{parent};
    std::deque<std::string> open{parent};
    ancestors.try_emplace(parent, Ancestor{definition.name(), {}});
    for (; !open.empty(); open.pop_front()) {
      const std::string name = open.front();
      ancestors[name].parents.insert(parent);
      row = txn.find<store::JobDefinition>(keys::definition(name));
      if (!row) return fail(row.error());
      if (!*row) continue;
      for (const std::string& next : model::parents_of(**row)) {
        if (next == definition.name() || ancestors.size() > kAncestorsLimit) {
          std::string path = " -> " + next;
          for (std::string child = name; child != definition.name(); child = ancestors[child].child)
            path.insert(0, " -> " + child);
          path = "parent job cycle: " + definition.name() + path;
          return refuse(ErrorCode::InvalidArgument, path.substr(0, 1'000));
        }
        ancestors.try_emplace(next, Ancestor{name, {}});
        if (seen.insert(next).second) open.push_back(next);
      }
    }
  }
  const bool have_a_root =
      std::any_of(ancestors.begin(), ancestors.end(), [&parents](const auto& ancestor) {
        return ancestor.second.parents.size() == parents.size();
      });
  if (!needs_all(definition) || have_a_root) return Outcome{};
  return refuse(ErrorCode::InvalidArgument,
                "the parents have no common ancestor, so their runs cannot be matched with each "
                "other. Give them a common ancestor, or set parents_needed to \"any\"");
}

Result<void> move_to_parents(Txn& txn, const std::string& child,
                             const std::vector<std::string>& before,
                             const std::vector<std::string>& after) {
  const auto is_in = [](const std::vector<std::string>& names, const std::string& name) {
    return std::find(names.begin(), names.end(), name) != names.end();
  };
  for (const std::string& parent : before) {
    if (is_in(after, parent)) continue;
    DK_TRY(edit_dependents(txn, parent, child, false));
  }
  for (const std::string& parent : after) {
    if (is_in(before, parent)) continue;
    DK_TRY(edit_dependents(txn, parent, child, true));
  }
  return {};
}

Result<void> add_deferred_dependents(Txn& txn) {
  if (!txn.deferred_dependents()) return {};
  for (const auto& [parent, children] : std::exchange(*txn.deferred_dependents(), {})) {
    DK_ASSIGN(auto found, txn.find_job(parent));
    if (!found) continue;
    const std::set<std::string> added(children.begin(), children.end());
    auto& names = *found->state.mutable_dependent_jobs();
    names.erase(std::remove_if(names.begin(), names.end(),
                               [&added](const std::string& name) { return added.contains(name); }),
                names.end());
    names.Add(children.begin(), children.end());
    txn.put_state(found->definition, &found->state);
  }
  return {};
}

}  // namespace dkron::state
