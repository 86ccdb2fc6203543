// Who asked for a command. The leader appends the name to the payload as a protobuf field that no
// command declares, so apply rules of every version ignore it. Pure functions.
#pragma once

#include <string>
#include <string_view>

#include "storage/raft/node.h"

namespace dkron::state {

// Commands of Origin::Cluster are returned unchanged.
raft::Command with_author(raft::Command command, std::string_view by);
// Empty if it is not known.
std::string author_of(const raft::CommandView& command);

}  // namespace dkron::state
