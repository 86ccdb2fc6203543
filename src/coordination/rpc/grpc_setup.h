// Settings of gRPC that hold for the whole process: its own log lines come in our log at debug
// level (its errors are told again by the failed call), and its locks are not checked for cycles.
#pragma once

namespace dkron::rpc {

// Once per process, before anything of gRPC is used; further calls do nothing. Thread-safe.
void set_up_grpc();

}  // namespace dkron::rpc
