// What the error that ends a dispatch says about its attempt. Pure functions.
#pragma once

#include "coordination/cluster/peer_table.h"
#include "lib/base/error.h"

namespace dkron::leader {

// Only these errors prove that the node has neither started nor refused the attempt.
inline bool has_not_come(ErrorCode code) {
  return code == ErrorCode::Unavailable || code == ErrorCode::Overloaded;
}

// A Dkron 4 agent refuses with any error. Other nodes use only the codes below, so all other codes
// come from the network.
inline bool is_refusal(ErrorCode code, const cluster::Peer* peer) {
  if (has_not_come(code) || code == ErrorCode::OutcomeUnknown) return false;
  if (peer == nullptr || !peer->has_journal()) return true;
  return code == ErrorCode::InvalidArgument || code == ErrorCode::Conflict ||
         code == ErrorCode::Unsupported;
}

}  // namespace dkron::leader
