// What exactly went wrong, for code that must tell apart errors with the same ErrorCode.
//
// Code never decides by the text of a message. A detail crosses HTTP and gRPC by its name, and is
// stored by its number, so neither may change. Pure functions, thread-safe.
#pragma once

#include <cstdint>
#include <string_view>

#include "lib/base/error.h"

namespace dkron {

// Declared in error.h, which nearly every file includes, so that a new value recompiles little.
enum class ErrorDetail : std::uint8_t {
  None = 0,
  NoTargetNodes = 1,
  TokenNotFound = 2,
  ClusterVersionTooLow = 3,
  FailedCondition = 4,  // See state::Condition.
  NotLeader = 5,        // The request was meant for the leader, and is not forwarded.
  NoLeader = 6,
  Fenced = 7,
  DispatchExpired = 8,  // See rpc::kDispatchExpired.
  NoManagedCredentials = 9,
  UnknownServer = 10,     // It is not in the Raft configuration.
  StepMayBeRunning = 11,  // A resume needs include_may_have_run.
  InvalidTime = 12,
  // These outlast a change of the ErrorCode.
  CredentialsRefused = 13,  // They are missing or wrong.
  PermissionDenied = 14,
  OutcomeUnknown = 15,
  Unreachable = 16,  // The request got no response.
  UnknownContext = 17,
  TooManyTimes = 18,  // For one backfill.
  // Of a request that this process has sent.
  NoSuchObject = 19,  // In S3.
  UnknownAuthority = 20,
  CertificateNotCurrent = 21,  // It has expired, or is not yet valid.
  ConnectionClosed = 22,
  // A replay needs a confirmation, or a one-off job has finished and must not be created again.
  AlreadySucceeded = 23,
  ConflictingRun = 24,  // The job's concurrency policy refuses a manual run.
};

// "no_leader".
std::string_view to_string(ErrorDetail detail);

// The detail of another node's error, or of a stored one. Dkron 4 sends no `name`, and releases up
// to 1.2.0 stored none; only then is the message read. A name from a later release counts as None.
ErrorDetail read_error_detail(std::string_view name, std::string_view message = {});

}  // namespace dkron
