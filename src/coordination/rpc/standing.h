// Standing and RecoveryOrder as messages between servers. Pure functions.
#pragma once

#include "cluster.pb.h"
#include "coordination/rpc/recovery_calls.h"

namespace dkron::rpc {

v1::ServerStanding to_message(const Standing& standing);
Standing to_standing(const v1::ServerStanding& message);

v1::RecoverRequest to_message(const RecoveryOrder& order);
RecoveryOrder to_order(const v1::RecoverRequest& message);

}  // namespace dkron::rpc
