#include "core/runner/slots/slot_table.h"

namespace dkron::runner {

void SlotTable::take(const SlotKey& key, std::uint32_t attempt, const std::string& pool,
                     bool is_backfill) {
  auto next = slots_.lower_bound(key);
  if (next != slots_.end() && next->first == key) next = erase(next);
  slots_.emplace_hint(next, key, Slot{attempt, pool, is_backfill});
  if (is_backfill) ++backfills_[pool];
  ++pools_[pool];
  ++nodes_[std::get<2>(key)];
}

std::optional<std::string> SlotTable::release(const SlotKey& key, std::uint32_t attempt) {
  const auto slot = slots_.find(key);
  if (slot == slots_.end() || slot->second.attempt != attempt) return std::nullopt;
  std::string pool = slot->second.pool;
  erase(slot);
  return pool;
}

void SlotTable::release_job(std::uint64_t uid) {
  auto slot = slots_.lower_bound({uid, INT64_MIN, ""});
  while (slot != slots_.end() && std::get<0>(slot->first) == uid) slot = erase(slot);
}

std::size_t SlotTable::count_in(const Counts& counts, const std::string& name) {
  const auto found = counts.find(name);
  return found == counts.end() ? 0 : found->second;
}

SlotTable::Slots::iterator SlotTable::erase(Slots::iterator slot) {
  const std::string& node = std::get<2>(slot->first);
  if (--nodes_[node] == 0) nodes_.erase(node);
  if (--pools_[slot->second.pool] == 0) pools_.erase(slot->second.pool);
  if (slot->second.is_backfill && --backfills_[slot->second.pool] == 0)
    backfills_.erase(slot->second.pool);
  return slots_.erase(slot);
}

}  // namespace dkron::runner
