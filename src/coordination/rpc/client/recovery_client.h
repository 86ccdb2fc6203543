// The RecoveryClient that Client::recovery() returns. Main loop's thread.
#pragma once

#include <memory>

#include "coordination/rpc/client/client_call.h"
#include "coordination/rpc/recovery_calls.h"

namespace dkron::rpc {

std::unique_ptr<RecoveryClient> make_recovery_client(std::shared_ptr<ClientCore> core);

}  // namespace dkron::rpc
