// Reads pools, and the attempts that hold or wait for their slots. Blocking and thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/state/start/policy.h"
#include "core/state/typed_rows.h"
#include "lib/base/clock.h"
#include "store.pb.h"

namespace dkron::state {

inline constexpr std::string_view kPoolRows = "i/";
inline constexpr std::size_t kPoolsLimit = 1'000;
inline constexpr Duration kDefaultMaxWait = hours(1);

inline std::string pool_key(std::string_view name) {
  return std::string(kPoolRows).append(name);
}
inline Duration max_wait_of(const store::Pool& pool) {
  return pool.max_wait_ns() == 0 ? kDefaultMaxWait : Duration(pool.max_wait_ns());
}
inline Result<std::optional<store::Pool>> find_pool(const store::Reader& reader,
                                                    std::string_view name) {
  return find_message<store::Pool>(reader, pool_key(name));
}
inline Result<std::vector<store::Pool>> list_pools(const store::Reader& reader) {
  return list_messages<store::Pool>(reader, kPoolRows);
}
// Checks the name and the limits. Reads nothing.
Result<void> validate_pool(const store::Pool& pool);

struct PoolUsage {
  std::size_t running = 0;
  std::size_t waiting = 0;
  Instant oldest_wait{};                // Zero if nothing waits.
  Duration max_wait = kDefaultMaxWait;  // Set only by the leader.
  bool is_paused = false;               // The same.
};
struct SlotUsage {
  std::map<std::string, PoolUsage> pools;    // "" stands for the jobs without a pool.
  std::map<std::string, std::size_t> nodes;  // Running attempts.
};
// Scans all runs in progress.
Result<SlotUsage> read_slot_usage(const store::Reader& reader);

// Asks may_start() about an attempt that waits for a slot.
Result<Verdict> may_take_slot(const store::Reader& reader, const store::JobDefinition& definition,
                              const store::JobState& state, const store::OpenGroup& run,
                              const store::Target& target, Instant now);

// Visits the waiting attempts of one job, or of all jobs if `uid` is 0, ordered by uid and group.
Result<void> visit_waiting(
    const store::Reader& reader, std::uint64_t uid,
    const std::function<void(const store::OpenGroup&, const store::Target&)>& visit);

}  // namespace dkron::state
