// The wire form of a dispatched run, shared by AgentRun and the dispatch stream. Pure functions.
#pragma once

#include "coordination/rpc/calls.h"
#include "dispatch.pb.h"
#include "lib/base/error.h"

namespace dkron::rpc {

inline constexpr const char* kDispatchPath = "/dkron.v1.Dispatch/Runs";

void set_run_request(const RunRequest& request, ::types::v1::AgentRunRequest* message);
// InvalidArgument if the job or the execution is missing.
Result<RunRequest> read_run_request(const ::types::v1::AgentRunRequest& message);

void set_status(const Result<void>& status, v1::DispatchStatus* message);
Result<void> read_status(const v1::DispatchStatus& message);

}  // namespace dkron::rpc
