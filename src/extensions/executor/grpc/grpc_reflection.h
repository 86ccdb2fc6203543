// The client of the gRPC reflection service, in versions v1 and v1alpha.
#pragma once

#include "extensions/executor/grpc/grpc_channel.h"
#include "extensions/executor/grpc/grpc_schema.h"

namespace dkron::executor {

// The lookup blocks, and must not outlive `call` or `channel`. It sends `metadata`, because servers
// often require credentials for reflection too.
GrpcSchema::Lookup make_reflection_lookup(const BlockingCall& call, GrpcChannel& channel,
                                          GrpcMetadata metadata);

}  // namespace dkron::executor
