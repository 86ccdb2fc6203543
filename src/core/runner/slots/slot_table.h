// SlotTable: the open attempts, counted by pool and by node.
//
// It is never stored. Each leader builds it from the open runs, so a slot cannot outlive its run.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <unordered_map>

namespace dkron::runner {

using SlotKey = std::tuple<std::uint64_t, std::int64_t, std::string>;  // Job, group and node.

class SlotTable {
 public:
  // The attempt number of a slot whose start is not committed yet.
  static constexpr std::uint32_t kReserved = 0;

  void take(const SlotKey& key, std::uint32_t attempt, const std::string& pool,
            bool is_backfill = false);
  // Returns the slot's pool. Does nothing if another attempt holds the slot.
  std::optional<std::string> release(const SlotKey& key, std::uint32_t attempt);
  void release_job(std::uint64_t uid);

  bool is_taken(const SlotKey& key) const { return slots_.contains(key); }
  std::size_t in_pool(const std::string& pool) const { return count_in(pools_, pool); }
  bool has_backfill(const std::string& pool) const { return count_in(backfills_, pool) > 0; }
  std::size_t on_node(const std::string& node) const { return count_in(nodes_, node); }

 private:
  struct Slot {
    std::uint32_t attempt = 0;
    std::string pool;
    bool is_backfill = false;
  };
  using Slots = std::map<SlotKey, Slot>;
  using Counts = std::unordered_map<std::string, std::size_t>;

  static std::size_t count_in(const Counts& counts, const std::string& name);
  Slots::iterator erase(Slots::iterator slot);

  Slots slots_;
  Counts pools_;
  Counts nodes_;
  Counts backfills_;  // By pool.
};

}  // namespace dkron::runner
