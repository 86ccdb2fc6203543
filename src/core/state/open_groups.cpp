#include "core/state/open_groups.h"

#include "core/state/typed_rows.h"
#include "lib/base/assert.h"

namespace dkron::state {

void OpenGroups::set_deferring(bool is_deferring) {
  // Most runs end with their first result. The next copy can then reuse the memory.
  while (!copies_.empty() && copies_.begin()->second.phase == Phase::Erased)
    copies_.erase(copies_.begin());
  if (is_deferring && is_deferring_) return;
  is_deferring_ = false;
  for (const auto& [key, copy] : copies_) {
    if (copy.phase == Phase::Changed) put(copy.row);
  }
  copies_.clear();
  is_deferring_ = is_deferring;
}

Result<store::OpenGroup*> OpenGroups::edit(std::uint64_t uid, std::int64_t group) {
  if (!is_deferring_) copies_.clear();
  auto found = copies_.find({uid, group});
  if (found == copies_.end()) {
    found = copies_.try_emplace({uid, group}).first;
    const auto exists = read_into(batch_, store::keys::group(uid, group), &found->second.row);
    if (!exists.value_or(false)) {
      copies_.erase(found);
      DK_TRY(exists);
      return nullptr;
    }
  }
  return found->second.phase == Phase::Erased ? nullptr : &found->second.row;
}

void OpenGroups::put(const store::OpenGroup& group) {
  if (is_deferring_) return mark(group, Phase::Changed);
  batch_.put(store::keys::group(group.uid(), group.group()), to_row_bytes(group));
}

void OpenGroups::erase(const store::OpenGroup& group) {
  batch_.erase(store::keys::group(group.uid(), group.group()));
  if (is_deferring_) mark(group, Phase::Erased);
}

void OpenGroups::mark(const store::OpenGroup& group, Phase phase) {
  Copy& copy = copies_.at({group.uid(), group.group()});
  DK_ASSERT(&copy.row == &group && copy.phase != Phase::Erased);
  copy.phase = phase;
}

}  // namespace dkron::state
