// libraft's configurations as ours.
#pragma once

#include <vector>

#include "storage/raft/libraft.h"
#include "storage/raft/node.h"

namespace dkron::raft {

std::vector<Server> servers_of(const struct raft_configuration& configuration);

}  // namespace dkron::raft
