// libraft's diagnostics in our log, at the trace level. It marks none as an error or a warning.
#pragma once

#include "storage/raft/libraft.h"

namespace dkron::raft {

// Lives as long as the process; has no state. Any thread.
struct raft_tracer* log_tracer();
// Null unless that level is enabled, because libraft formats each message for any tracer.
struct raft_tracer* log_tracer_if_enabled();

}  // namespace dkron::raft
