// One run of a grpc job: it loads the schema, makes the call once, and judges the result. It
// blocks.
#pragma once

#include "extensions/executor/grpc/grpc_channel.h"
#include "extensions/executor/grpc/grpc_plan.h"

namespace dkron::executor {

Result<void> call_grpc_method(BlockingCall& call, GrpcChannel& channel, const GrpcPlan& plan);

}  // namespace dkron::executor
