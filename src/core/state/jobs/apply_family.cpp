// Jobs that run behind others: who is whose parent.
#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "core/state/jobs/rules.h"
#include "core/state/machine.h"
#include "core/state/pipelines/pipeline_rows.h"
#include "domain/model/rows.h"
#include "storage/store/keys.h"

namespace dkron::state {

namespace keys = store::keys;

namespace {

// A missing parent is not an error: it may have been deleted by an older version.
Result<void> write_dependents(Txn& txn, const Txn::Dependents& dependents) {
  for (const auto& [parent, edits] : dependents) {
    DK_ASSIGN(auto found, txn.find_job(parent));
    if (!found) continue;
    std::set<std::string_view> edited(edits.added.begin(), edits.added.end());
    edited.insert(edits.removed.begin(), edits.removed.end());
    const auto is_edited = [&edited](const std::string& name) { return edited.contains(name); };
    auto& names = *found->state.mutable_dependent_jobs();
    names.erase(std::remove_if(names.begin(), names.end(), is_edited), names.end());
    names.Add(edits.added.begin(), edits.added.end());
    txn.put_state(found->definition, &found->state);
  }
  return {};
}

Result<void> edit_dependents(Txn& txn, const std::string& parent, const std::string& child,
                             bool add) {
  Txn::Dependents at_once;
  bool is_deferred = txn.deferred_dependents().has_value();
  if (is_deferred && !add) {
    // The rows are the same either way, but the published changes are not.
    DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
    is_deferred = version >= kPipelineGraphVersion;
  }
  if (!is_deferred) DK_TRY(add_deferred_dependents(txn));
  Txn::ChildEdits& edits = (is_deferred ? *txn.deferred_dependents() : at_once)[parent];
  if (!add) std::erase(edits.added, child);
  (add ? edits.added : edits.removed).push_back(child);
  return write_dependents(txn, at_once);
}

}  // namespace

Result<Outcome> check_parents(Txn& txn, const store::JobDefinition& definition) {
  using model::Ancestry;
  const Ancestry::Names parents = model::parents_of(definition);
  if (parents.empty()) return Outcome{};
  const auto find = [&txn](const std::string& job) -> Result<std::optional<Ancestry::Names>> {
    DK_ASSIGN(const auto row, txn.find<store::JobDefinition>(keys::definition(job)));
    if (!row) return std::nullopt;
    return model::parents_of(*row);
  };
  if (!txn.ancestry()) txn.ancestry().emplace();
  DK_ASSIGN(const auto found, txn.ancestry()->check(definition.name(), parents, find));
  if (found.lacks_parent) return refuse(ErrorCode::NotFound, "specified parent job not found");
  if (!found.cycle.empty()) {
    const std::string message = fmt::format("parent job cycle: {}", fmt::join(found.cycle, " -> "));
    return refuse(ErrorCode::InvalidArgument, message.substr(0, 1'000));
  }
  if (!needs_all(definition) || found.has_common_ancestor) return Outcome{};
  return refuse(ErrorCode::InvalidArgument,
                "the parents have no common ancestor, so their runs cannot be matched with each "
                "other. Give them a common ancestor, or set parents_needed to \"any\"");
}

Result<void> move_to_parents(Txn& txn, const std::string& child,
                             const std::vector<std::string>& before,
                             const std::vector<std::string>& after) {
  if (before == after) return {};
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
  return write_dependents(txn, std::exchange(*txn.deferred_dependents(), {}));
}

}  // namespace dkron::state
