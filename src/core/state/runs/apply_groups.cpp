// The rows of runs in progress, while starts and results are applied.
//
// One row holds all targets of a run. Parsing and writing it for each result would take quadratic
// time for a job on a thousand nodes, so consecutive starts and results share one parsed copy. The
// copy is written before any other command and at the end of the entry, which leaves the same bytes
// in the store. A start or result that is refused must not have changed its copy.
#include <string>
#include <utility>

#include "core/state/applier.h"
#include "storage/store/keys.h"

namespace dkron::state {

Result<store::OpenGroup*> Applier::edit_group(std::uint64_t uid, std::int64_t group) {
  if (!defers_groups_) groups_.clear();
  auto found = groups_.find({uid, group});
  if (found == groups_.end()) {
    auto row = find<store::OpenGroup>(store::keys::group(uid, group));
    if (!row) return fail(row.error());
    if (!*row) return nullptr;
    found = groups_.emplace(std::pair(uid, group), ParsedGroup{std::move(**row)}).first;
  }
  return found->second.is_erased ? nullptr : &found->second.row;
}

void Applier::put_group(const store::OpenGroup& group) {
  if (!defers_groups_) return put(store::keys::group(group.uid(), group.group()), group);
  groups_.at({group.uid(), group.group()}).is_changed = true;
}

void Applier::erase_group(const store::OpenGroup& group) {
  batch_.erase(store::keys::group(group.uid(), group.group()));
  if (defers_groups_) groups_.at({group.uid(), group.group()}).is_erased = true;
}

void Applier::write_deferred() {
  for (const auto& [key, group] : groups_) {
    if (group.is_changed && !group.is_erased)
      put(store::keys::group(key.first, key.second), group.row);
  }
  groups_.clear();
}

}  // namespace dkron::state
