// What a data directory says about its node, as far as the defaults depend on it. Blocks on the
// disk. Reading changes nothing, and works while the node is running.
#pragma once

#include "domain/config/config.h"
#include "lib/base/error.h"

namespace dkron::agent {

config::StoredNode read_stored_node(const config::Config& config);

// False if the store cannot be read. It misses tokens that are still only in the Raft log.
bool has_stored_tokens(const Path& data_dir);

// Records that a new server got the default executors, so that its next start gets them too. Must
// be called before the run journal is created.
Result<void> remember_default_executors(const config::Config& config);

}  // namespace dkron::agent
