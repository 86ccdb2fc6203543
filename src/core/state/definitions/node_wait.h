// How long the runs of a stored job wait for a node, as Job::node_window() and Job::node_wait()
// tell for a parsed one. Thread-safe.
#pragma once

#include <cstdint>

#include "lib/base/error.h"
#include "lib/base/time.h"
#include "storage/store/store.h"
#include "store.pb.h"

namespace dkron::state {

Duration node_window_of(const store::JobDefinition& job);
Duration node_wait_of(const store::JobDefinition& job);
// For a step of this root. It reads the disk.
Result<bool> may_wait_for_node(const store::Reader& reader, const store::JobDefinition& step,
                               std::uint64_t root_uid);

}  // namespace dkron::state
