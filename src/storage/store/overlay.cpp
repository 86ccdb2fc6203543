#include "storage/store/overlay.h"

#include "storage/store/generations.h"

namespace dkron::store {
namespace {

unsigned char first_letter(std::string_view key) {
  const std::string_view plain = without_generation(key);
  return plain.empty() ? 0 : static_cast<unsigned char>(plain.front());
}

}  // namespace

bool Overlay::may_change(std::string_view key) const {
  return changed_letters_[first_letter(key)];
}

Result<std::optional<std::string>> Overlay::get(std::string_view key) const {
  const auto it = may_change(key) ? changes_.find(key) : changes_.end();
  if (it != changes_.end()) return it->second;
  return base_.get(key);
}

Result<void> Overlay::scan(std::string_view from, std::string_view to, const Visitor& visit) const {
  if (to <= from) return {};
  auto above = changes_.lower_bound(from);
  const auto end = changes_.lower_bound(to);
  // Visits the changes before `key`; false when the visitor has enough.
  const auto visit_above = [&](const auto& is_before) {
    for (; above != end && is_before(above->first); ++above) {
      if (above->second && !visit(above->first, *above->second)) return false;
    }
    return true;
  };
  bool goes_on = true;
  auto scanned = base_.scan(from, to, [&](std::string_view key, std::string_view value) {
    goes_on = visit_above([key](const std::string& changed) { return changed < key; });
    if (!goes_on) return false;
    const bool is_changed = above != end && above->first == key;
    goes_on = is_changed ? visit_above([key](const std::string& changed) { return changed == key; })
                         : visit(key, value);
    return goes_on;
  });
  if (!scanned || !goes_on) return scanned;
  visit_above([](const std::string&) { return true; });
  return {};
}

void Overlay::put(std::string_view key, std::string_view value) {
  change(key, std::string(value));
}

void Overlay::roll_back_to_save_point() {
  if (save_points_.empty()) return;
  for (; undo_.size() > save_points_.back(); undo_.pop_back()) {
    auto& [row, before] = undo_.back();
    if (before) {
      row->second = std::move(*before);
    } else {
      changes_.erase(row);
    }
  }
  save_points_.pop_back();
}

void Overlay::clear() {
  changes_.clear();
  changed_letters_.reset();
  expected_reads_.clear();
  undo_.clear();
  save_points_.clear();
}

void Overlay::change(std::string_view key, Change value) {
  const auto it = changes_.lower_bound(key);
  const bool is_known = it != changes_.end() && it->first == key;
  const bool must_undo = !save_points_.empty();
  if (is_known) {
    Change before = std::exchange(it->second, std::move(value));
    if (must_undo) undo_.emplace_back(it, std::move(before));
  } else {
    changed_letters_[first_letter(key)] = true;
    const auto added = changes_.emplace_hint(it, key, std::move(value));
    if (must_undo) undo_.emplace_back(added, std::nullopt);
  }
}

}  // namespace dkron::store
