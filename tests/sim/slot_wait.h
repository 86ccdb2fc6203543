// For how long a run may wait for a slot, by "Waiting runs" in docs/reference/waiting-rules.md.
#pragma once

#include <algorithm>

#include "starts/node_wait.h"

namespace dkron::sim {

struct SlotWait {
  Duration length{0};      // Since it began, or since the scheduler was last resumed.
  Duration leader_age{0};  // A wait for a node starts again after a failover.
  Duration max_wait{0};    // Of its pool.
  bool has_node = true;
};

// `root` is the root of the run's pipeline, or else its own job.
inline bool waits_too_long(const SlotWait& wait, const model::Job& root, Duration tolerance) {
  if (wait.length <= wait.max_wait + tolerance) return false;
  if (wait.has_node || !promises_node_wait(root)) return true;
  return std::min(wait.length, wait.leader_age) > promised_node_wait(root) + tolerance;
}

}  // namespace dkron::sim
