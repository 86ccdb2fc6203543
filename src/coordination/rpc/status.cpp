#include "coordination/rpc/status.h"

#include <grpcpp/support/status.h>

#include <algorithm>

#include "domain/model/unicode.h"
#include "lib/base/error_detail.h"

namespace dkron::rpc {
namespace {

constexpr ErrorCode kCodes[] = {ErrorCode::InvalidArgument, ErrorCode::NotFound,
                                ErrorCode::Conflict,        ErrorCode::TooLarge,
                                ErrorCode::Unavailable,     ErrorCode::OutcomeUnknown,
                                ErrorCode::Overloaded,      ErrorCode::Timeout,
                                ErrorCode::Canceled,        ErrorCode::Io,
                                ErrorCode::Corrupt,         ErrorCode::Internal,
                                ErrorCode::Unsupported,     ErrorCode::Unauthenticated,
                                ErrorCode::Forbidden,       ErrorCode::RateLimited};

// Leaders of the original repeat a run that ends with UNAVAILABLE, RESOURCE_EXHAUSTED,
// DEADLINE_EXCEEDED, ABORTED or INTERNAL, so only what was surely not done may have those.
grpc::StatusCode status_code(const Error& error) {
  switch (error.code) {
    case ErrorCode::Unavailable:
      if (error.detail == ErrorDetail::NotLeader) break;
      return grpc::StatusCode::UNAVAILABLE;
    case ErrorCode::Unauthenticated: return grpc::StatusCode::UNAUTHENTICATED;
    case ErrorCode::Forbidden: return grpc::StatusCode::PERMISSION_DENIED;
    case ErrorCode::RateLimited:
    case ErrorCode::Overloaded: return grpc::StatusCode::RESOURCE_EXHAUSTED;
    case ErrorCode::Canceled: return grpc::StatusCode::CANCELLED;
    case ErrorCode::Unsupported: return grpc::StatusCode::UNIMPLEMENTED;
    default: break;
  }
  return grpc::StatusCode::UNKNOWN;
}

ErrorCode code_of_other(grpc::StatusCode code, bool has_reached_peer) {
  switch (code) {
    case grpc::StatusCode::UNAVAILABLE:
      return has_reached_peer ? ErrorCode::OutcomeUnknown : ErrorCode::Unavailable;
    case grpc::StatusCode::DEADLINE_EXCEEDED:
    case grpc::StatusCode::CANCELLED: return ErrorCode::OutcomeUnknown;
    case grpc::StatusCode::INVALID_ARGUMENT: return ErrorCode::InvalidArgument;
    case grpc::StatusCode::FAILED_PRECONDITION: return ErrorCode::Conflict;
    case grpc::StatusCode::RESOURCE_EXHAUSTED: return ErrorCode::Overloaded;
    case grpc::StatusCode::UNIMPLEMENTED: return ErrorCode::Unsupported;
    case grpc::StatusCode::UNAUTHENTICATED: return ErrorCode::Unauthenticated;
    case grpc::StatusCode::PERMISSION_DENIED: return ErrorCode::Forbidden;
    default: return ErrorCode::Internal;
  }
}

// gRPC reports some broken streams as UNKNOWN or INTERNAL, like an error of the handler.
bool is_broken_stream(const Error& error) {
  return error.code == ErrorCode::Internal &&
         (error.message == "Stream removed" || error.message.starts_with("Received RST_STREAM"));
}

}  // namespace

ErrorCode parse_error_code(std::string_view word) {
  for (const ErrorCode code : kCodes) {
    if (to_string(code) == word) return code;
  }
  return ErrorCode::Internal;
}

std::string fit_error_text(std::string_view text) {
  // Percent-encoding triples the size of other bytes.
  const bool is_plain =
      std::ranges::all_of(text, [](char c) { return c >= ' ' && c <= '~' && c != '%'; });
  const std::size_t half_bytes = is_plain ? 1'200 : 400;
  if (text.size() <= 2 * half_bytes) return std::string(text);
  return std::string(model::whole_characters(text.substr(0, half_bytes))) + "..." +
         std::string(model::tail_at_character(text, half_bytes));
}

grpc::Status to_status(const Error& error, std::string_view text) {
  return {status_code(error), fit_error_text(text.empty() ? error.message : text)};
}

Error to_error(const grpc::Status& status, const Failure& failure) {
  Error error;
  error.message = failure.text.empty() ? status.error_message() : failure.text;
  error.code = failure.code_word.empty()
                   ? code_of_other(status.error_code(), failure.has_reached_peer)
                   : parse_error_code(failure.code_word);
  error.detail = read_error_detail(failure.detail_name, error.message);
  if (is_broken_stream(error)) error.code = ErrorCode::OutcomeUnknown;
  if (error.message.empty() && error.code == ErrorCode::Unsupported)
    error.message = "the node does not support this request";
  return error;
}

}  // namespace dkron::rpc
