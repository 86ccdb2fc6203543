// Making transactions: several commands as one, or one under the conditions of a client.
//
// Pure functions, thread-safe. What a transaction means stands in proto/store.proto.
#pragma once

#include <string>

#include "core/state/control.h"
#include "storage/raft/node.h"
#include "store.pb.h"

namespace dkron::state {

void add_step(const raft::Command& command, store::TransactionCommand* transaction);

// `command`, which writes the job of that name, with the author, the condition and the request ID
// of the options.
raft::Command with_options(raft::Command command, const std::string& job,
                           const WriteOptions& options);

}  // namespace dkron::state
