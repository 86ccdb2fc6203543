// The requests of Core that libraft holds until it calls back.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "storage/raft/consensus/core.h"

namespace dkron::raft {

struct Core::EntryRequest {
  struct raft_apply request = {};
  Core* core = nullptr;
  std::vector<Slice> slices;
  std::optional<std::vector<Outcome>> outcomes;  // Set by apply().
};

struct Core::BarrierRequest {
  struct raft_barrier request = {};
  Core* core = nullptr;
  std::vector<std::function<void(Result<void>)>> callbacks;
};

}  // namespace dkron::raft
