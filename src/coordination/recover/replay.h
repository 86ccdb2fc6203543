// Entries of a log that no server uses any more, applied to a state.
#pragma once

#include <cstdint>

#include "core/state/machine.h"
#include "lib/base/error.h"
#include "storage/raft/log/offline_log.h"

namespace dkron::recover {

// Those that the machine has not seen, up to `last`; gives how many held commands.
Result<std::uint64_t> replay(state::Machine& machine, const raft::LogContents& log,
                             std::uint64_t last);

}  // namespace dkron::recover
