// NodeWaits: the jobs whose scheduled times are waiting for a node (`wait_for_node`).
//
// Nothing is recorded while a time waits, so a new leader finds it due and waits for the rest of
// the period. Main loop's thread.
#pragma once

#include <cstdint>
#include <optional>
#include <unordered_map>
#include <vector>

#include "scheduler/plan.h"

namespace dkron::runner {

class NodeWaits {
 public:
  static constexpr Duration kPollInterval = milliseconds(500);

  // Replaces scheduler::plan() for a job with wait_for_node. Nullopt: the oldest due time waits.
  std::optional<std::vector<scheduler::Step>> plan(const model::Job& job,
                                                   scheduler::PlanInput input, bool has_node);
  void forget(std::uint64_t uid) { without_node_at_.erase(uid); }
  void clear() { without_node_at_.clear(); }

 private:
  // When each job was last seen without a node. Its times up to then have waited.
  std::unordered_map<std::uint64_t, Instant> without_node_at_;
};

}  // namespace dkron::runner
